import { decodeNodeFrame, encodeNodeFrame } from "../../../src/history/replicated/history-codec.js";
import type { MemoryHistory } from "../../../src/history/replicated/memory-history.js";
import type { KeptMessage } from "../../../src/history/store.js";
import type { HistoryWorld } from "./history-world.js";
import type { LinkEvent, NodeLink } from "./links.js";
import { NodeClock } from "./node-clock.js";
import type { Session } from "./session.js";
import { nothing } from "./spoil.js";

/** The only topic. */
export const topic = "room:1";

/** Two such messages fill a frame, so that a log needs several. */
const largeBytes = 35_000;

/** A process with the history store of the mesh and NATS, its links, and the sessions of its clients. */
export class SimNode {
  readonly name: string;
  readonly links = new Map<string, NodeLink>();
  readonly sessions = new Set<Session>();
  readonly subscribers = new Set<Session>();
  readonly history: MemoryHistory;
  readonly clock: NodeClock;
  state: "running" | "suspended" | "ended" = "running";
  resumesAtMs = 0;
  /** Whether it has begun to accept clients. */
  isReady = false;
  /** When the node began to stop. */
  leftAtMs: number | undefined;
  readonly #world: HistoryWorld;
  /** The peers whose link is open at this end. */
  readonly #linked = new Set<string>();
  /** The sum of all suspensions. */
  #suspendedMs = 0;

  constructor(world: HistoryWorld, name: string) {
    this.#world = world;
    this.name = name;

    const clockOffsetMs = world.between(0, 1_000_000);
    this.clock = new NodeClock(() => world.nowMs + clockOffsetMs);
    this.history = new (world.storeOf(name))(
      { nodeName: name, clock: this.clock, random: world.random },
      {
        keeps: "the same on all nodes",
        deliver: (_topic, message, position) => this.#deliver(message, position),
        missed: (_topic, position) => this.#tellMissed(position),
      },
      { ttlMs: world.ttlMs, messages: world.messagesMax, topicBytes: 100_000_000, nodeBytes: 200_000_000 },
      {
        send: (peer, frame) => this.#sendFrame(peer, frame),
        frameBytesMax: 4_000_000,
        subscribed: () => [],
        copy: () => {},
        isSearching: () => world.nodes.some((other) => other !== this && !this.#linked.has(other.name)),
      },
    );
  }

  get isRunning(): boolean {
    return this.state === "running";
  }

  get isLeaving(): boolean {
    return this.leftAtMs !== undefined;
  }

  /** Runs the timers that are due. Like an endpoint, the node is ready from the moment that its history is. */
  step(): void {
    this.clock.runDueTimers();
    if (this.isReady || (this.#world.spoil.waitsUntilReady && !this.history.isReady)) return;

    this.#world.log(() => `ready ${this.name}`);
    this.isReady = true;
  }

  /** The process stops in the middle of a turn: some of its last frames are not written yet. */
  suspend(durationMs: number): void {
    this.state = "suspended";
    this.resumesAtMs = this.#world.nowMs + durationMs;
    this.#suspendedMs += durationMs;
    for (const pipe of this.#outgoing) pipe.unwritten = this.#world.between(0, pipe.queue.length);
  }

  resume(): void {
    this.state = "running";
    for (const pipe of this.#outgoing) pipe.unwritten = 0;
  }

  receive(from: string, event: LinkEvent): void {
    this.#world.log(() => `${this.name} < ${from} ${describe(event)}`);
    if (event === "linked") {
      this.#linked.add(from);
      this.history.onLinked(from);
    } else if (event === "lost") {
      this.links.delete(from);
      this.#linked.delete(from);
      this.history.onLost(from);
    } else {
      const isValid = this.history.receive(from, event);
      this.#world.promises.check(isValid, () => `${from} sent a malformed frame`);
    }
  }

  join(session: Session, since: string | undefined): void {
    this.history.open(topic);
    this.history.catchUp(topic, since, () => {
      if (session.isClosed) return;

      const { recovered, position, messages } = this.history.replay(topic, since);
      session.send({ kind: "history", recovered: recovered || !this.#world.spoil.tellsMissed, position });
      for (const message of messages) this.#sendEvent(session, message, message.position);
      this.subscribers.add(session);
    });
  }

  publish(session: Session, id: string): void {
    const data = new Uint8Array(this.#world.chance(0.02) ? largeBytes : 1);
    const suspendedBeforeMs = this.#suspendedMs;
    this.history.publish(topic, { id: this.#world.spoil.id(id), data }, (isKept) => {
      if (!isKept) this.#world.promises.onTimeout(this.name, id, this.#suspendedMs - suspendedBeforeMs);
      session.send({ kind: isKept ? "ok" : "failed", id });
    });
  }

  leave(session: Session): void {
    this.sessions.delete(session);
    this.subscribers.delete(session);
    if (this.sessions.size === 0) this.history.close(topic);
  }

  get #outgoing() {
    return [...this.links.values()].flatMap(({ pipes }) => pipes.filter(({ from }) => from === this));
  }

  #sendFrame(peer: string, bytes: Uint8Array): void {
    const link = this.#linked.has(peer) ? this.links.get(peer) : undefined;
    const { spoil } = this.#world;
    const decoded = spoil === nothing ? undefined : decodeNodeFrame(bytes);
    if (decoded === undefined) {
      link?.send(this, bytes);
      return;
    }

    for (const frame of spoil.send(decoded.frame)) link?.send(this, encodeNodeFrame(decoded.topic, frame));
    for (const frame of spoil.forge(decoded.frame)) link?.forge(this, encodeNodeFrame(decoded.topic, frame));
  }

  #deliver(message: KeptMessage, position: string): void {
    this.#world.promises.onDelivered(position);
    for (const session of this.subscribers) this.#sendEvent(session, message, position);
  }

  #tellMissed(position: string): void {
    if (!this.#world.spoil.tellsMissed) return;
    for (const session of this.subscribers) session.send({ kind: "history", recovered: false, position });
  }

  #sendEvent(session: Session, { id }: KeptMessage, position: string): void {
    const isExcluded = this.#world.pushOf(id)?.except === session.client.name;
    if (!isExcluded) session.send({ kind: "event", id, position });
  }
}

function describe(event: LinkEvent): string {
  if (typeof event === "string") return event;
  return JSON.stringify(decodeNodeFrame(event)?.frame, (key, value) => (key === "data" ? undefined : value));
}
