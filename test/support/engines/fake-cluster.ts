import type { PubSubAdapter, PubSubHost } from "../../../src/cluster/pubsub-adapter.js";
import type { FakeClock } from "../fake-clock.js";

/** Milliseconds until a message arrives. */
const LATENCY_MS = 2;

/** Engines of several nodes with a shared fake clock and simulated partitions. */
export class FakeCluster {
  readonly clock: FakeClock;
  readonly #hosts = new Set<PubSubHost>();
  readonly #topics = new Map<PubSubHost, Set<string>>();
  /** Nodes in the other partition. */
  readonly #away = new Set<string>();
  /** Returns whether the message with this number is lost. */
  loses: (message: number) => boolean = () => false;
  /** Whether the engines report a node that starts. */
  reportsStarts = true;
  /** Number and size of the published messages. */
  published = 0;
  publishedBytes = 0;
  #passed = 0;

  constructor(clock: FakeClock) {
    this.clock = clock;
  }

  /** Starts a partition. If `report` is true, the engines report it. */
  cutOff(names: readonly string[], report = true): void {
    for (const name of names) this.#away.add(name);
    if (report) this.#reportPartition("node_down");
  }

  /** Ends the partition. */
  heal(report = true): void {
    if (report) this.#reportPartition("node_up");
    this.#away.clear();
  }

  #reportPartition(type: "node_up" | "node_down"): void {
    for (const host of this.#hosts) {
      for (const { nodeName: node } of this.#hosts) {
        if (this.#away.has(host.nodeName) === this.#away.has(node)) continue;
        host.changed(type === "node_up" ? { type, node } : { type, node, reason: "cut off" });
      }
    }
  }

  #publish(from: PubSubHost, topic: string, data: Uint8Array): void {
    this.published++;
    this.publishedBytes += data.length;
    for (const to of this.#hosts) {
      if (to === from || this.#away.has(to.nodeName) !== this.#away.has(from.nodeName)) continue;
      this.#passed++;
      if (this.loses(this.#passed) || this.#topics.get(to)?.has(topic) !== true) continue;
      const copy = data.slice();
      this.clock.after(LATENCY_MS, () => this.#hosts.has(to) && to.deliver(topic, copy));
    }
  }

  /** Adds a node and returns its engine. */
  createAdapter(): PubSubAdapter {
    let own: PubSubHost | undefined;
    const topics = new Set<string>();
    return {
      engine: "fake-cluster",
      start: async (host) => {
        own = host;
        for (const other of this.reportsStarts ? this.#hosts : []) {
          other.changed({ type: "node_up", node: host.nodeName });
          host.changed({ type: "node_up", node: other.nodeName });
        }
        this.#hosts.add(host);
        this.#topics.set(host, topics);
      },
      stop: async () => {
        if (own !== undefined) this.#hosts.delete(own);
      },
      subscribe: (topic) => void topics.add(topic),
      unsubscribe: (topic) => void topics.delete(topic),
      publish: (topic, data) => {
        if (own !== undefined) this.#publish(own, topic, data);
      },
      nodes: () => [],
      healthy: true,
      stats: () => ({}),
    };
  }
}
