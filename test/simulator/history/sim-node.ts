import type { HistoryStore, KeptMessage } from "../../../src/history/store.js";
import { silentLogger } from "../../../src/system/logger.js";
import type { HistoryWorld } from "./history-world.js";
import { NodeClock } from "./node-clock.js";
import type { Session } from "./session.js";

/** The only topic. */
export const topic = "room:1";

/** Too large for a notice, so the other nodes must read the database. */
const largeBytes = 70_000;

interface Request {
  run(): void;
  fail(): void;
}

/** A process with a history in a database, its connections, and the sessions of its clients. */
export class SimNode {
  readonly name: string;
  readonly sessions = new Set<Session>();
  readonly subscribers = new Set<Session>();
  readonly history: HistoryStore;
  readonly clock: NodeClock;
  state: "running" | "suspended" | "ended" = "running";
  resumesAtMs = 0;
  isLeaving = false;
  /** On their way to the database, and back. */
  readonly requests: Request[] = [];
  readonly answers: Request[] = [];
  /** On their way from other nodes, by sender. */
  readonly notices = new Map<SimNode, Uint8Array[]>();
  receiveNotice: ((notice: Uint8Array) => void) | undefined;
  /** Until the node has noticed that its connection is lost, no request arrives. */
  isBroken = false;
  readonly #world: HistoryWorld;
  #isOpen = false;
  #offlineUntilMs = 0;
  /** The sum of all suspensions and outages of its database. */
  #troubledMs = 0;

  constructor(world: HistoryWorld, name: string) {
    this.#world = world;
    this.name = name;

    const clockOffsetMs = world.between(0, 1_000_000);
    this.clock = new NodeClock(() => world.nowMs + clockOffsetMs);
    this.history = world.database.historyFor(
      {
        clock: this.clock,
        random: world.random,
        logger: silentLogger,
        listener: {
          deliver: (_topic, message, position) => this.#deliver(message, position),
          missed: (_topic, position) => this.#tellMissed(position),
        },
        limits: { ttlMs: world.ttlMs, messages: world.messagesMax, topicBytes: 1e8, nodeBytes: 2e8 },
        publish: (_channel, notice) => world.publish(this, notice),
        subscribe: (_channel, receive) => {
          this.receiveNotice = receive;
          const end = () => {
            this.receiveNotice = undefined;
          };
          return { ready: undefined, end };
        },
      },
      (run) => this.#request(run),
    );
  }

  get isRunning(): boolean {
    return this.state === "running";
  }

  suspend(durationMs: number): void {
    this.state = "suspended";
    this.resumesAtMs = Math.max(this.resumesAtMs, this.#world.nowMs + durationMs);
    this.#troubledMs += durationMs;
  }

  /** The database has run some of the requests that are under way. All fail. */
  loseDatabase(durationMs: number): void {
    for (const { run } of this.requests.splice(0, this.#world.between(0, this.requests.length))) run();

    const unanswered = [...this.answers.splice(0), ...this.requests.splice(0)];
    const failAll = () => {
      for (const { fail } of [...unanswered, ...this.requests.splice(0)]) fail();
    };
    this.answers.push({ run: failAll, fail: failAll });
    this.isBroken = true;
    this.#offlineUntilMs = this.#world.nowMs + durationMs;
    this.#troubledMs += durationMs;
  }

  /** Reads the next answer of the database. */
  readAnswer(): void {
    this.answers.shift()?.run();
    if (this.answers.length === 0) this.isBroken = false;
  }

  join(session: Session, since: string | undefined): void {
    const { spoil } = this.#world;
    if (!this.#isOpen) this.history.open(topic);
    this.#isOpen = true;

    void this.history.resume(topic, spoil.waitsForResume ? since : undefined).then(() => {
      if (session.isClosed) return;

      const { recovered, position, messages } = this.history.replay(topic, since);
      session.send({ kind: "history", recovered: recovered || !spoil.tellsMissed, position });
      for (const message of messages) this.#sendEvent(session, message, message.position);
      this.subscribers.add(session);
    });
  }

  publish(session: Session, id: string): void {
    const world = this.#world;
    const data = new Uint8Array(world.chance(0.02) ? largeBytes : 1);
    const troubledBeforeMs = this.#troubledMs - Math.max(0, this.#offlineUntilMs - world.nowMs);
    if (!world.spoil.waitsForStore) session.send({ kind: "ok", id });

    const onFailed = () => {
      if (this.state === "ended") return;
      world.failures.push(() => world.promises.onTimeout(this.name, id, this.#troubledMs - troubledBeforeMs));
      session.send({ kind: "failed", id });
    };
    this.history
      .append(topic, { id: world.spoil.id(id), data })
      .then(() => session.send({ kind: "ok", id }), onFailed);
  }

  leave(session: Session): void {
    this.sessions.delete(session);
    this.subscribers.delete(session);
    if (this.sessions.size > 0 || !this.#isOpen) return;

    this.#isOpen = false;
    this.history.close(topic);
  }

  #request<Result>(run: () => Result): Promise<Result> {
    return new Promise((resolve, reject) => {
      const fail = () => reject(new Error("connection lost"));
      const runAndAnswer = () => {
        const result = run();
        const isPoll = Array.isArray(result) && result.length > 0;
        if (this.#world.spoil.polls || !isPoll) this.answers.push({ run: () => resolve(result), fail });
      };

      if (!this.isBroken && this.#world.nowMs < this.#offlineUntilMs) fail();
      else this.requests.push({ run: runAndAnswer, fail });
    });
  }

  #deliver(message: KeptMessage, position: string): void {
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
