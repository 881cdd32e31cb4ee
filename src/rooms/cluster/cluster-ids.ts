/** Far more than a cluster has nodes. */
const IDS_MAX = 1_000;

/**
 * The marks under which this cluster can appear in its store. Nodes with the same secret have the same mark. Linked nodes are one cluster
 * although their marks differ, as while a secret is rotated, and they stay one in a split.
 */
export class ClusterIds {
  readonly own: string;
  /** The mark in the cluster's lease. A new node must learn it, also if the node with that mark has gone. */
  ofLease: string | undefined = undefined;
  /** The one that was heard longest ago first. */
  readonly #heard = new Set<string>();

  constructor(own: string) {
    this.own = own;
  }

  get announced(): string[] {
    return [this.own, this.ofLease ?? this.own];
  }

  has(id: string): boolean {
    return id === this.own || this.#heard.has(id);
  }

  hear(clusterIds: readonly string[]): void {
    for (const id of clusterIds) {
      this.#heard.delete(id);
      this.#heard.add(id);
    }

    for (const oldest of this.#heard) {
      if (this.#heard.size <= IDS_MAX) return;
      this.#heard.delete(oldest);
    }
  }
}
