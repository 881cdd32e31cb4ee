import { after, type Cancel } from "./timer.js";

/**
 * Milliseconds between two ticks. Deadlines count ticks instead of time: after a page was blocked or throttled, the messages that have
 * arrived meanwhile must be handled first.
 */
const tickMs = 2_000;
/** Ticks between two heartbeats. Proxies close connections that are idle for 30 seconds. */
const heartbeatTicks = 12;
/** Ticks that the server has to answer a routine heartbeat. A large download may be ahead of the answer. */
const routineTicks = 10;
/** Ticks of silence after a join or a push until the connection is checked. */
const replyTicks = 2;
/** Ticks that the server has to answer a check. */
const checkTicks = 3;
/** A tick that takes longer than this means that the computer has slept. */
const sleptMs = 9_000;

interface WatchedConnection {
  sendHeartbeat(): void;
  /** Bytes that wait for the network. */
  unsentBytes(): number;
  /** Whether the server has a reason to be silent. It answers no heartbeat while it handles a join. */
  isServerBusy(): boolean;
  /** The server does not answer. */
  dead(): void;
}

type State =
  /** Nothing was sent since the latest message of the server. */
  | { readonly kind: "answered" }
  /** Something was sent. If the server stays silent, the connection is checked. */
  | { readonly kind: "expecting"; ticksLeft: number }
  /** A heartbeat was sent. If the server stays silent, the connection is dead. */
  | { readonly kind: "checking"; ticksLeft: number };

const answered: State = { kind: "answered" };

/** Sends heartbeats, and notices a dead connection. Any message of the server proves that the connection works. */
export class Liveness {
  readonly #connection: WatchedConnection;
  #state = answered;
  #ticks = 0;
  #unsentBytes = 0;
  #cancelTick: Cancel;

  constructor(connection: WatchedConnection) {
    this.#connection = connection;
    this.#cancelTick = this.#scheduleTick();
  }

  received(): void {
    this.#state = answered;
  }

  sent(): void {
    const state = this.#state;
    const isUnhurried = state.kind === "answered" || state.ticksLeft > replyTicks + checkTicks;
    if (isUnhurried) this.#state = { kind: "expecting", ticksLeft: replyTicks };
  }

  /** Demands an answer within seconds. Call it when the network may have changed. */
  check(): void {
    const state = this.#state;
    if (state.kind === "checking" && state.ticksLeft <= checkTicks) return;

    this.#state = { kind: "checking", ticksLeft: checkTicks };
    this.#connection.sendHeartbeat();
  }

  stop(): void {
    this.#cancelTick();
  }

  #scheduleTick(): Cancel {
    const scheduledAtMs = Date.now();
    return after(tickMs, () => {
      this.#cancelTick = this.#scheduleTick();

      // Timers stand still while the computer sleeps, but the clock does not.
      const hasSlept = Date.now() - scheduledAtMs > sleptMs;
      if (hasSlept) this.check();
      this.#tick();
    });
  }

  #tick(): void {
    this.#ticks++;
    const state = this.#state;
    if (this.#ticks % heartbeatTicks === 0) this.#sendRoutineHeartbeat();

    // An upload that makes progress delays the answer, and shows that the network works.
    const unsentBytes = this.#connection.unsentBytes();
    const isUploading = unsentBytes < this.#unsentBytes;
    this.#unsentBytes = unsentBytes;
    if (state.kind === "answered") return;
    if (isUploading) {
      this.#state = { kind: "expecting", ticksLeft: replyTicks };
      return;
    }

    state.ticksLeft--;
    if (state.ticksLeft > 0) return;
    if (state.kind === "expecting") this.check();
    else if (!this.#connection.isServerBusy()) this.#connection.dead();
  }

  /** It is also sent while messages arrive, because servers close connections from which they hear nothing. */
  #sendRoutineHeartbeat(): void {
    if (this.#state.kind === "answered") this.#state = { kind: "checking", ticksLeft: routineTicks };
    this.#connection.sendHeartbeat();
  }
}
