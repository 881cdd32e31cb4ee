import type { PubSubAdapter, PubSubHost } from "../../../src/cluster/pubsub-adapter.js";
import type { FakeClock } from "../fake-clock.js";

interface Member {
  readonly host: PubSubHost;
  readonly topics: ReadonlySet<string>;
}

/** The engines of several nodes in memory. A test can crash nodes, cut links and lose messages. */
export class FakeCluster {
  readonly clock: FakeClock;
  /** How long a message takes. With 0, it arrives before `publish` returns. */
  readonly #latencyMs: number;
  /** By node name. */
  readonly #members = new Map<string, Member>();
  /** Nodes that are cut off from all nodes outside this set. */
  readonly #away = new Set<string>();
  /** Returns whether the message with this number is lost. */
  loses: (message: number) => boolean = () => false;
  /** Whether the engines report a node that starts. */
  reportsStarts = true;
  /** Number and size of the published messages. */
  published = 0;
  publishedBytes = 0;
  #passed = 0;

  constructor(clock: FakeClock, { latencyMs = 2 } = {}) {
    this.clock = clock;
    this.#latencyMs = latencyMs;
  }

  /** Adds a node and returns its engine. */
  createAdapter(): PubSubAdapter {
    const topics = new Set<string>();
    let own: Member | undefined;

    return {
      engine: "fake-cluster",
      healthy: true,
      start: async (host) => {
        own = { host, topics };
        this.#members.set(host.nodeName, own);
        for (const other of this.reportsStarts ? this.#reachableFrom(own) : []) {
          other.host.changed({ type: "node_up", node: host.nodeName });
          host.changed({ type: "node_up", node: other.host.nodeName });
        }
      },
      stop: async () => {
        if (own !== undefined && this.#isMember(own)) this.crash(own.host.nodeName, "left");
      },
      subscribe: (topic) => void topics.add(topic),
      unsubscribe: (topic) => void topics.delete(topic),
      publish: (topic, data) => {
        if (own !== undefined && this.#isMember(own)) this.#publish(own, topic, data);
      },
      nodes: () => (own === undefined ? [] : this.#reachableFrom(own).map(({ host }) => host.nodeName)),
      stats: () => ({}),
    };
  }

  /** Removes a node. The other engines report it. */
  crash(node: string, reason = "lost"): void {
    const member = this.#members.get(node);
    if (member === undefined) return;

    this.#members.delete(node);
    for (const { host } of this.#reachableFrom(member)) host.changed({ type: "node_down", node, reason });
  }

  /** Tells a node that its engine has connected again. */
  reconnect(node: string): void {
    this.#members.get(node)?.host.changed({ type: "engine_up" });
  }

  /** Starts a partition. If `report` is true, the engines report it. */
  cutOff(names: readonly string[], report = true): void {
    for (const name of names) this.#away.add(name);
    if (!report) return;

    for (const [host, node] of this.#cutLinks()) host.changed({ type: "node_down", node, reason: "cut off" });
  }

  /** Ends the partition. */
  heal(report = true): void {
    const links = report ? this.#cutLinks() : [];
    this.#away.clear();
    for (const [host, node] of links) host.changed({ type: "node_up", node });
  }

  #cutLinks(): [from: PubSubHost, to: string][] {
    const names = [...this.#members.keys()];

    return [...this.#members.values()].flatMap(({ host }) =>
      names
        .filter((name) => this.#isCut(host.nodeName, name))
        .map((name): [PubSubHost, string] => [host, name]),
    );
  }

  #isCut(a: string, b: string): boolean {
    return this.#away.has(a) !== this.#away.has(b);
  }

  #isMember(member: Member): boolean {
    return this.#members.get(member.host.nodeName) === member;
  }

  #reachableFrom(from: Member): Member[] {
    return [...this.#members.values()].filter(
      (to) => to !== from && !this.#isCut(from.host.nodeName, to.host.nodeName),
    );
  }

  #publish(from: Member, topic: string, data: Uint8Array): void {
    this.published++;
    this.publishedBytes += data.length;

    for (const to of this.#reachableFrom(from)) {
      this.#passed++;
      if (this.loses(this.#passed) || !to.topics.has(topic)) continue;

      const copy = data.slice();
      const deliver = () => this.#isMember(to) && to.host.deliver(topic, copy);
      if (this.#latencyMs === 0) deliver();
      else this.clock.after(this.#latencyMs, deliver);
    }
  }
}
