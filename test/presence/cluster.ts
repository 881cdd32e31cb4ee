import { Broadcast } from "../../src/channels/delivery/broadcast.js";
import { PubSub } from "../../src/channels/delivery/pubsub.js";
import type { Entry } from "../../src/presence/state/entry.js";
import type { Message } from "../../src/presence/state/message.js";
import type { PresenceDiff } from "../../src/presence/state/topic-index.js";
import { Tracker, type TrackerOptions, trackerDefaults } from "../../src/presence/tracker.js";
import type { Clock } from "../../src/shared/clock.js";
import { MemoryLogger } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { FakeClock } from "../support/fake-clock.js";

/** A node with a tracker, and an observer that receives only its diffs. */
export class Node {
  readonly name: string;
  readonly tracker: Tracker;
  readonly adapter = new FakeAdapter();
  readonly logger = new MemoryLogger();
  /** Topic and key of each presence by its ref. */
  readonly seen = new Map<string, string>();
  readonly diffs: PresenceDiff[] = [];
  /** Its own presences by key. */
  readonly own = new Map<string, Entry>();
  readonly messages: { readonly at: number; readonly message: Message }[] = [];
  /** A frozen node does nothing. Its timers and messages wait, and a periodic timer waits once. */
  frozen = false;
  readonly dueTimers = new Set<() => void>();
  readonly inbox: (() => void)[] = [];

  constructor(name: string, salt: number, options: TrackerOptions, time: FakeClock, aheadMs: number) {
    this.name = name;
    const run = (callback: () => void) => () =>
      void (this.frozen ? this.dueTimers.add(callback) : callback());
    const clock: Clock = {
      now: () => time.now() + aheadMs,
      monotonic: () => time.monotonic(),
      after: (delayMs, callback) => time.after(delayMs, run(callback)),
      every: (periodMs, callback) => time.every(periodMs, run(callback)),
    };
    const random = { fraction: () => 0, bytes: (length: number) => Buffer.alloc(length, salt) };
    const parts = { clock, random, logger: this.logger };
    const pubsub = new PubSub(this.adapter, { ...parts, nodeName: name });
    void pubsub.start();
    this.tracker = new Tracker("test", options, { ...parts, pubsub }, (diff) => this.observe(diff));
  }

  /** Applies a diff to the observer. Throws if the diff does not match earlier ones. */
  observe(diff: PresenceDiff): void {
    this.diffs.push(diff);
    for (const [topic, { joins, leaves }] of diff) {
      for (const { ref, key } of joins) {
        if (this.seen.has(ref)) throw new Error(`${this.name}: ${ref} joins again`);
        this.seen.set(ref, `${topic} ${key}`);
      }
      for (const { ref } of leaves) {
        if (!this.seen.delete(ref)) throw new Error(`${this.name}: ${ref} leaves without a join`);
      }
    }
  }

  /** Returns the presences of the tracker in the format of `seen`. */
  listed(): Map<string, string> {
    const listed = new Map<string, string>();
    for (const topic of ["t", "u"]) {
      for (const [key, list] of this.tracker.topics.list(topic)) {
        for (const { ref } of list) listed.set(ref, `${topic} ${key}`);
      }
    }
    return listed;
  }

  refs(): string[] {
    return [...this.seen.keys()].sort();
  }

  /** Messages that this node sent, of one type. */
  sent<T extends Message["type"]>(type: T, since = 0): Extract<Message, { type: T }>[] {
    return this.messages.flatMap(({ at, message }) =>
      // The type is checked before the cast.
      at >= since && message.type === type ? [message as Extract<Message, { type: T }>] : [],
    );
  }
}

/** Returns the delay of each copy of a message. The message is lost if there are none. */
export type Fate = (from: string, to: string) => readonly number[];

/** Trackers, a network between them, and a clock. */
export class Cluster {
  readonly nodes = new Map<string, Node>();
  readonly clock = new FakeClock();
  readonly #options: TrackerOptions;
  #starts = 0;
  fate: Fate = () => [1];

  constructor(options: Partial<TrackerOptions> = {}) {
    this.#options = { ...trackerDefaults, ...options };
  }

  get now(): number {
    return this.clock.monotonic();
  }

  /** `aheadMs`: how far the wall clock of the node is ahead of the others. */
  async start(name: string, aheadMs = 0): Promise<Node> {
    // Each start needs its own time.
    this.clock.pass(1);
    const node = new Node(name, ++this.#starts, this.#options, this.clock, aheadMs);
    node.adapter.publish = (topic, data) => this.#publish(node, topic, data);
    this.nodes.set(name, node);
    await node.tracker.start();
    return node;
  }

  node(name: string): Node {
    const node = this.nodes.get(name);
    if (node === undefined) throw new Error(`${name} does not run`);
    return node;
  }

  kill(name: string): void {
    const node = this.node(name);
    this.nodes.delete(name);
    node.frozen = true;
  }

  stop(name: string): void {
    this.node(name).tracker.stop();
    this.nodes.delete(name);
  }

  thaw(name: string): void {
    const node = this.node(name);
    node.frozen = false;
    // Timers that became due while the node was frozen run before it receives messages.
    for (const run of node.dueTimers) run();
    node.dueTimers.clear();
    for (const receive of node.inbox.splice(0)) receive();
  }

  track(name: string, key: string): void {
    const { tracker, own } = this.node(name);
    own.set(key, tracker.own.add("t", key, {}));
    tracker.settle();
  }

  untrack(name: string, key: string): void {
    const { tracker, own } = this.node(name);
    const entry = own.get(key);
    if (entry !== undefined) tracker.own.remove(entry);
    tracker.settle();
  }

  /** Reports to a node that its engine has found or lost another node. */
  report(name: string, type: "node_up" | "node_down", other: string): void {
    this.node(name).adapter.host?.changed({ type, node: other, reason: "test" });
  }

  /** Advances the clock, and runs the timers that become due. */
  pass(ms: number): void {
    this.clock.pass(ms);
  }

  #publish(from: Node, topic: string, data: Uint8Array): void {
    // Trackers publish only values of this type.
    const message = Broadcast.decode(topic, data)?.payload as unknown as Message;
    from.messages.push({ at: this.now, message });
    for (const [name, node] of this.nodes) {
      if (node === from || !node.adapter.subscribed.has(topic)) continue;
      const receive = () => node.adapter.host?.deliver(topic, data);
      for (const delay of this.fate(from.name, name)) {
        this.clock.after(delay, () => (node.frozen ? node.inbox.push(receive) : receive()));
      }
    }
  }
}

/** Starts nodes, and waits until they have exchanged their first messages. */
export async function met(names: readonly string[], options = {}): Promise<Cluster> {
  const cluster = new Cluster(options);
  for (const name of names) await cluster.start(name);
  cluster.pass(100);
  return cluster;
}
