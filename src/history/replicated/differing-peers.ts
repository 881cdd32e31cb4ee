import type { HistoryHost } from "./host.js";
import type { TopicCopy } from "./topic-copy.js";

/**
 * Nodes whose channels keep other events, as during a deploy that adds `.history(…)`. Such a node can have clients in a topic without
 * knowing that it has history. As a follower it gets the kept events and delivers them.
 */
export class DifferingPeers {
  readonly #host: HistoryHost;
  /** The topics that each of these nodes was asked to keep. */
  readonly #invited = new Map<string, Set<string>>();

  constructor(host: HistoryHost) {
    this.#host = host;
  }

  has(peer: string): boolean {
    return this.#invited.has(peer);
  }

  /** `keeps`: what the peer has announced, if it knows what its channels keep. */
  onAnnounced(peer: string, keeps: string | undefined): void {
    if (keeps === undefined || keeps !== this.#host.keeps) this.#invited.set(peer, new Set());
  }

  onLost(peer: string): void {
    this.#invited.delete(peer);
  }

  onTopicRemoved(topic: string): void {
    for (const topics of this.#invited.values()) topics.delete(topic);
  }

  /** Asks those with subscribers to follow a topic. A new follower delivers no earlier messages, so pushes wait for it. */
  invite(topic: TopicCopy): void {
    if (this.#invited.size === 0) return;

    for (const peer of this.#host.subscribed(topic.name)) {
      const topics = this.#invited.get(peer);
      if (topics === undefined) continue;

      topic.send(peer, { kind: "keep" });
      if (!topics.has(topic.name)) topic.hold();
      topics.add(topic.name);
    }
  }
}
