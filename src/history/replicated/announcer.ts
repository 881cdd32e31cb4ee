import { forLastRelease } from "../../shared/for-last-release.js";
import type { Cluster } from "./cluster.js";
import type { View } from "./frames.js";
import type { HistoryHost } from "./host.js";

/**
 * Tells the other nodes how this node sees the cluster. While a large cluster starts, the view changes with every link. So a change is
 * sent at the next tick, or before a consent that depends on it.
 */
export class Announcer {
  readonly #cluster: Cluster;
  readonly #host: HistoryHost;
  /** Peers that have not been told of the last change. */
  #outdated = new Set<string>();
  /** The number of missing nodes at the last change. */
  #missingCount = 0;
  /** The tick of the last ping. */
  #ping = 0;
  #isCopying = false;

  constructor(cluster: Cluster, host: HistoryHost) {
    this.#cluster = cluster;
    this.#host = host;
  }

  onChanged(): void {
    this.#outdated = new Set(this.#cluster.links);
    this.#missingCount = this.#cluster.missing.length;
  }

  /** Whether a log of this node waits for its second copy. New nodes are not ready meanwhile. */
  setCopying(isCopying: boolean): void {
    if (isCopying === this.#isCopying) return;
    this.#isCopying = isCopying;
    this.onChanged();
  }

  /** Asks all peers for an answer. Links keep the order, so the answer arrives after all that the peer had sent before. */
  ping(): void {
    if (this.#ping === this.#cluster.ticks) return;
    this.#ping = this.#cluster.ticks;
    this.onChanged();
  }

  /** Pings once after each new link, because leaders wait for the answers before they admit that peer. */
  pingAfterNewLinks(): void {
    const cluster = this.#cluster;
    for (const peer of cluster.peers) if (cluster.linkedAtTickOf(peer) >= this.#ping) this.ping();
  }

  /** Whether all peers have answered a ping from after this tick. */
  isAnsweredAfter(tick: number): boolean {
    return this.#cluster.links.every((peer) => (this.#cluster.viewOf(peer)?.pong ?? 0) > tick);
  }

  /** Sends the view to all peers that do not have the latest one. */
  flush(): void {
    if (this.#cluster.missing.length !== this.#missingCount) this.onChanged();
    for (const peer of this.#outdated) this.announce(peer);
  }

  /** Sends the view to one peer, unless it has the latest one. */
  update(peer: string): void {
    if (this.#outdated.has(peer)) this.announce(peer);
  }

  announce(peer: string): void {
    const cluster = this.#cluster;
    const view: View = {
      incarnation: cluster.incarnation,
      isLeaving: cluster.state === "leaving",
      linked: cluster.established,
      missing: cluster.missing,
      ping: this.#ping,
      pong: cluster.viewOf(peer)?.ping ?? 0,
      isCopying: this.#isCopying,
      ...forLastRelease.historyView,
    };

    this.#outdated.delete(peer);
    const isAvailable = cluster.state === "available";
    this.#host.send(peer, "", { kind: "available", isAvailable, keeps: this.#host.keeps, view });
  }
}
