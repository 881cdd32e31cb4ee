/** Maximum ids that are remembered. That is far more than a cluster has nodes. */
const IDS_MAX = 1_000;

/**
 * The ids under which this cluster can appear in its store. Nodes with the same secret have the same id. Linked nodes are one cluster
 * although their ids differ, as while a secret is rotated, and they stay one in a split.
 */
export class ClusterIds {
  readonly own: string;
  /** The id in the cluster's lease. A new node must learn it, also if the node with that id has gone. */
  ofLease: string | undefined = undefined;
  /** The ids that linked nodes have announced, the least recently heard first. */
  readonly #heard = new Set<string>();

  constructor(own: string) {
    this.own = own;
  }

  get announced(): string[] {
    return [this.own, this.ofLease ?? this.own];
  }

  /** Whether a linked node has had another id. */
  get hasOthers(): boolean {
    return this.#heard.size > (this.#heard.has(this.own) ? 1 : 0);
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
