import { setImmediate } from "node:timers";
import type { HealthPort } from "../../cluster/health.js";
import type { PubSubAdapter, PubSubEvent, PubSubHost } from "../../cluster/pubsub-adapter.js";
import { traced, traces } from "../../metrics/tracing.js";
import { stackOf } from "../../shared/errors.js";
import { Fifo } from "../../shared/fifo.js";
import type { Logger } from "../../shared/logger.js";
import { SENT } from "../../shared/receipt.js";
import { onRejection } from "../../shared/result.js";
import { ThrottledLogger } from "../../shared/throttled-logger.js";
import type { BroadcastEvent } from "./broadcast.js";
import { Broadcast } from "./broadcast.js";
import { DISCONNECT_EVENT, ReservedNames } from "./reserved-names.js";

/** A subscriber of a topic on this node. */
export interface Subscriber {
  /**
   * `from` is the sender that a broadcast excludes.
   * MUST NOT throw, and MUST NOT call the application. Use {@link PubSub.afterDispatch} for that.
   */
  receive(broadcast: Broadcast, from?: object): void;
}

/** Maximum duration and number of deferred calls in one turn of the event loop. */
const DEFERRED_MS = 10;
const DEFERRED_PER_TURN = 1_000;

/** A topic with subscribers. */
interface Interest {
  readonly subscribers: Set<Subscriber>;
  /** Pending until the other nodes know that this node needs the topic. */
  announced: Promise<void> | undefined;
}

/** What PubSub needs of the history of its node. */
export interface PubSubHistory {
  /** Whether any event of a topic goes through the history. */
  has(topic: string): boolean;
  /** Whether an event goes through the history. */
  keeps(topic: string, event: string): boolean;
  broadcast(topic: string, event: string, payload: object): Promise<void>;
  /** Delivers the events of the history in a topic on this node, until the returned function is called. */
  follow(topic: string): () => void;
}

/** Learns of the broadcasts that close connections, whether or not their topics have subscribers. */
export interface DisconnectWatcher {
  /** This node is about to send one. */
  announce(id: string): void;
  /** One is delivered on this node. */
  note(id: string): void;
}

export type PubSubContext = Pick<PubSubHost, "nodeName" | "clock" | "random" | "logger">;

/**
 * Topics and their subscribers: the registry of this node, and the adapter for other nodes. Messages are delivered at
 * most once, in the order of their publisher.
 */
export class PubSub<History extends PubSubHistory = PubSubHistory> {
  readonly nodeName: string;
  /** `publish` and `publishLocally` check their names. The other methods also serve the nodes, so their callers must check. */
  readonly names = new ReservedNames();
  readonly #adapter: PubSubAdapter;
  readonly #context: PubSubContext;
  /** For lines of this registry; the adapter has its own logger. */
  readonly #logger: Logger;
  readonly #topics = new Map<string, Interest>();
  readonly #watchers = new Map<object, (event: PubSubEvent) => void>();
  /** Running dispatches. More than one only if a receiver breaks its contract. */
  #dispatching = 0;
  /** Calls to the application that dispatches have deferred. They run in order, never during a dispatch. */
  readonly #deferred = new Fifo<() => unknown>();
  /** Whether deferred calls run, or continue in the next turn. */
  #isRunningDeferred = false;
  #undecodable = 0;
  #dispatched = 0;
  /** Undefined: no channel keeps events. */
  history: History | undefined = undefined;
  /** Delivers the broadcasts of a topic's room on this node, until the returned function is called. Undefined: no channel has state. */
  followRoom: ((topic: string) => () => void) | undefined = undefined;
  disconnects: DisconnectWatcher | undefined = undefined;
  /** False while a node may be linked that would drop a broadcast which names its room. */
  mayNameRooms = (): boolean => true;
  /** Approximate payload bytes delivered to subscribers of this node. */
  fanOutBytes = 0;

  constructor(adapter: PubSubAdapter, context: PubSubContext) {
    this.#adapter = adapter;
    this.#context = context;
    this.#logger = new ThrottledLogger(context.logger, context.clock);
    this.nodeName = context.nodeName;
  }

  /** Starts the adapter. Rejects with its `SimurghError`. */
  start(health?: HealthPort): Promise<void> {
    return this.#adapter.start({
      ...this.#context,
      health,
      history: this.history,
      deliver: (topic, data, isCopy) => this.#deliver(topic, data, isCopy),
      changed: (event) => this.#changed(event),
    });
  }

  #changed(event: PubSubEvent): void {
    for (const watcher of [...this.#watchers.values()]) this.#call("watcher", () => watcher(event));
  }

  /** Calls the application. Errors are logged. */
  #call(who: "watcher" | "subscriber", work: () => unknown): void {
    try {
      const returned = work();
      if (returned !== undefined) onRejection(returned, this.#reporter(`${who} crashed`));
    } catch (cause) {
      this.#reporter(`${who} crashed`)(cause);
    }
  }

  #reporter(what: string): (cause: unknown) => void {
    return (cause) => this.#logger.error(what, { error: stackOf(cause) });
  }

  stop(): Promise<void> {
    return this.#adapter.stop();
  }

  /** Calls `watcher` when a node or the engine connects or disconnects, until the returned function is called. One for each `key`. */
  watch(watcher: (event: PubSubEvent) => void, key: object = watcher): () => void {
    this.#watchers.set(key, watcher);
    return () => this.#watchers.delete(key);
  }

  get engine(): string {
    return this.#adapter.engine;
  }

  /** Whether messages can reach other nodes. */
  get healthy(): boolean {
    return this.#adapter.healthy;
  }

  /** The shortest time between two periodic messages that the engine asks for, or 0. */
  get idlePeriodMs(): number {
    return this.#adapter.idlePeriodMs ?? 0;
  }

  nodes(): readonly string[] {
    return this.#adapter.nodes();
  }

  /** Counters of the adapter and of this registry. */
  stats(): Readonly<Record<string, number>> {
    return { ...this.#adapter.stats(), topics: this.#topics.size, undecodable_messages: this.#undecodable };
  }

  /**
   * Returns a promise if other nodes must be told first. Broadcasts that they start after it has settled reach all
   * subscribers of this node, also those that are added later.
   */
  subscribe(topic: string, subscriber: Subscriber): Promise<void> | undefined {
    const interest = this.#interest(topic);
    interest.subscribers.add(subscriber);
    return interest.announced;
  }

  unsubscribe(topic: string, subscriber: Subscriber): void {
    const interest = this.#topics.get(topic);
    if (interest === undefined) return;

    interest.subscribers.delete(subscriber);
    if (interest.subscribers.size > 0) return;

    this.#topics.delete(topic);
    onRejection(this.#adapter.unsubscribe(topic), this.#reporter("engine failed to unsubscribe"));
  }

  /**
   * Calls `listener` for each event of a topic until the returned function is called. It is called after the dispatch of
   * the event. Events that `except` has sent with `broadcastFrom` are left out.
   */
  listen(topic: string, listener: (event: BroadcastEvent) => unknown, except?: object): () => void {
    return this.listenUnparsed(topic, ({ event, payload }) => listener({ topic, event, payload }), except);
  }

  /** The same for a listener that reads the payload later. */
  listenUnparsed(topic: string, listener: (broadcast: Broadcast) => unknown, except?: object): () => void {
    let isListening = true;
    const subscriber: Subscriber = {
      receive: (broadcast, from) => {
        if (from !== undefined && from === except) return;
        this.afterDispatch(() => (isListening ? listener(broadcast) : undefined));
      },
    };

    this.subscribe(topic, subscriber);
    const unfollow = this.history?.follow(topic);
    const unfollowRoom = this.followRoom?.(topic);
    return () => {
      if (!isListening) return;
      isListening = false;
      this.unsubscribe(topic, subscriber);
      unfollow?.();
      unfollowRoom?.();
    };
  }

  #interest(topic: string): Interest {
    const known = this.#topics.get(topic);
    if (known !== undefined) return known;

    const interest: Interest = { subscribers: new Set(), announced: undefined };
    const settled = () => {
      interest.announced = undefined;
    };

    // The adapter is called first: if it refuses the topic by throwing, nothing has changed.
    interest.announced = this.#adapter.subscribe(topic)?.then(settled, (cause: unknown) => {
      settled();
      this.#reporter("engine failed to subscribe")(cause);
    });
    this.#topics.set(topic, interest);
    return interest;
  }

  /** Sends an event of the application, and keeps it if the topic has history for it. Throws for invalid input, and returns a receipt. */
  publish(topic: string, event: string, payload: object): Promise<void> {
    this.names.checkMessage(topic, event);

    if (this.history?.keeps(topic, event) === true) return this.history.broadcast(topic, event, payload);

    this.broadcast(topic, event, payload);
    return SENT;
  }

  /** Sends an event of the application to the subscribers on this node. */
  publishLocally(topic: string, event: string, payload: object): void {
    this.names.checkMessage(topic, event);
    this.localBroadcast(topic, event, payload);
  }

  /** The nodes' own messages hold none of the application's values but as JSON, and may be as large as a room. */
  #broadcastOf(topic: string, event: string, payload: object): Broadcast {
    return Broadcast.of(topic, event, payload, this.names.isInternal(topic) ? JSON.stringify : undefined);
  }

  /** Sends to all subscribers on all nodes except `from`. Throws if the payload cannot be sent. */
  broadcast(topic: string, event: string, payload: object, from?: object, room?: string): void {
    const send = (): void => this.send(this.#broadcastOf(topic, event, payload).inRoom(room), from);
    // Nodes tell each other of themselves by topics with this prefix.
    if (topic.startsWith("phx")) send();
    else traced(traces.broadcast, { topic, event }, send);
  }

  /** Like `broadcast`, without a trace. */
  send(broadcast: Broadcast, from: object | undefined): void {
    // A node whose subscription is too late for the broadcast has then heard of it before the subscription is confirmed.
    if (broadcast.event === DISCONNECT_EVENT) this.disconnects?.announce(broadcast.topic);

    // Other nodes first, as in Phoenix: if the engine refuses the message, no client receives it.
    const namesRoom = broadcast.room !== undefined && this.mayNameRooms();
    const data = namesRoom ? broadcast.encodeWithRoom() : broadcast.encode();
    const returned: unknown = this.#adapter.publish(broadcast.topic, data);
    if (returned !== undefined) onRejection(returned, this.#reporter("engine failed to publish"));
    this.dispatch(broadcast, from);
  }

  /** Sends to the subscribers on all other nodes, at most once. Errors are logged. */
  sendToOthers(topic: string, event: string, payload: object): void {
    const report = this.#reporter("engine failed to publish");

    try {
      onRejection(this.#adapter.publish(topic, this.#broadcastOf(topic, event, payload).encode()), report);
    } catch (cause) {
      report(cause);
    }
  }

  /** Sends a message of the history to the nodes that may not get it from there, at most once. Errors are logged. */
  sendCopy(topic: string, data: Uint8Array, needsIt: (node?: string) => boolean): void {
    try {
      this.#adapter.publishCopy?.(topic, data, needsIt);
    } catch (cause) {
      this.#reporter("engine failed to publish")(cause);
    }
  }

  /** Sends to all subscribers on this node. */
  localBroadcast(topic: string, event: string, payload: object): void {
    this.dispatch(this.#broadcastOf(topic, event, payload));
  }

  dispatch(broadcast: Broadcast, from?: object): void {
    if (broadcast.event === DISCONNECT_EVENT) this.disconnects?.note(broadcast.topic);

    const interest = this.#topics.get(broadcast.topic);
    if (interest === undefined) return;

    broadcast.order = ++this.#dispatched;
    this.fanOutBytes += broadcast.content.length * interest.subscribers.size;

    this.#dispatching++;
    try {
      for (const subscriber of interest.subscribers) {
        if (subscriber !== from) subscriber.receive(broadcast, from);
      }
    } finally {
      this.#dispatching--;
    }

    if (this.#deferred.length > 0) this.runDeferred();
  }

  /**
   * Calls the application after the current dispatch and after earlier deferred calls; outside of a dispatch at once.
   * So a handler that broadcasts, subscribes or unsubscribes does not change the current delivery, and all subscribers
   * receive broadcasts in the same order. As in Phoenix, an intercepted broadcast may arrive later than the next one.
   * Errors are logged.
   */
  afterDispatch(work: () => unknown): void {
    this.defer(work);
    this.runDeferred();
  }

  /** Like `afterDispatch`, but never at once. The caller MUST call `runDeferred` later. */
  defer(work: () => unknown): void {
    this.#deferred.push(work);
  }

  runDeferred(): void {
    if (this.#isRunningDeferred || this.#dispatching > 0) return;
    this.#isRunningDeferred = true;

    const { clock } = this.#context;
    const untilMs = clock.monotonic() + DEFERRED_MS;
    for (let ran = 0; ran < DEFERRED_PER_TURN && clock.monotonic() < untilMs; ran++) {
      const work = this.#deferred.shift();
      if (work === undefined) {
        this.#isRunningDeferred = false;
        return;
      }
      this.#call("subscriber", work);
    }

    // Lets the event loop continue between many calls.
    setImmediate(() => {
      this.#isRunningDeferred = false;
      this.runDeferred();
    });
  }

  #deliver(topic: string, data: Uint8Array, isCopy: (() => boolean) | undefined): void {
    if (!this.#topics.has(topic)) return;
    // The history delivers the original.
    if (this.history !== undefined && isCopy?.() && this.history.has(topic)) return;

    const broadcast = Broadcast.decode(topic, data);
    if (broadcast === undefined) {
      this.#undecodable++;
      this.#logger.warn("invalid message from another node", {
        topic,
        bytes: data.length,
        fix: "check that only this cluster publishes under its prefix",
      });
      return;
    }
    try {
      this.dispatch(broadcast);
    } catch (cause) {
      // The engine would close a link that other topics use.
      this.#reporter("delivery failed")(cause);
    }
  }
}
