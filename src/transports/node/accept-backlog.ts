import { setImmediate } from "node:timers";
import type { Logger } from "../../shared/logger.js";

/** If the backlog was not seen empty for this long, connections may be that old when they are accepted. */
const LATE_MS = 1_500;

/** So many turns in a row show a queue. Fewer may only follow a pause. */
const TURNS_MIN = 10;

/**
 * Linux queues 4,096 connections by default. With one in each turn, turns of this length let the last one wait for 20 s, and many clients
 * give up before.
 */
const SLOW_TURN_MS = 5;

/** After this time without a queue, the next one is logged again. */
const CALM_MS = 60_000;

/**
 * Watches the queue in front of a server: that of the system, or of the embedded load balancer. A process cannot read its length. But Node
 * takes one connection from it in each turn of the event loop, so it was empty in a turn without one.
 */
export class AcceptBacklog {
  readonly #logger: Logger;
  readonly #onSlowTurn: () => void;
  #emptyAtMs = performance.now();
  /** The turns in a row that have had a connection. */
  #turns = 0;
  #firstTurnAtMs = 0;
  #isWatching = false;
  #hasAcceptedInTurn = false;
  #acceptedTotal = 0;
  #isInBalancer = false;
  #queuedAtMs = Number.NEGATIVE_INFINITY;

  /** `onSlowTurn` is called in each turn while connections wait in the system, and the turns are too long to accept only one in each. */
  constructor(logger: Logger, onSlowTurn: () => void) {
    this.#logger = logger;
    this.#onSlowTurn = onSlowTurn;
  }

  /** Whether a connection that was just accepted may have waited so long that its client has left. */
  get isLate(): boolean {
    return this.#isInBalancer || this.#hasLasted;
  }

  /**
   * Call it when the embedded load balancer passes on a connection. The queue is then in its process, and a short turn can be without a
   * connection although old ones wait.
   */
  expectBalancer(): void {
    this.#isInBalancer = true;
  }

  /** Call it for each connection. */
  accepted(): void {
    this.check();
    this.#hasAcceptedInTurn = true;
    this.#acceptedTotal++;
  }

  get acceptedTotal(): number {
    return this.#acceptedTotal;
  }

  /** Call it twice a second, from a timer. */
  check(): void {
    if (!this.#isWatching) this.#watchTurn();
  }

  get #hasLasted(): boolean {
    return performance.now() - this.#emptyAtMs > LATE_MS;
  }

  #watchTurn(): void {
    // Not the time at the end of the turn, because a handler may block after Node has looked for connections.
    const sinceMs = performance.now();
    this.#isWatching = true;
    setImmediate(() => this.#endTurn(sinceMs));
  }

  #endTurn(sinceMs: number): void {
    if (!this.#hasAcceptedInTurn) {
      this.#isWatching = false;
      this.#turns = 0;
      this.#emptyAtMs = sinceMs;
      return;
    }

    if (this.#turns === 0) this.#firstTurnAtMs = sinceMs;
    this.#turns++;
    this.#hasAcceptedInTurn = false;

    if (this.#turns >= TURNS_MIN && this.#hasLasted) this.#reportQueue();
    this.#watchTurn();
  }

  #reportQueue(): void {
    const nowMs = performance.now();
    const turnMs = (nowMs - this.#firstTurnAtMs) / this.#turns;

    if (nowMs - this.#queuedAtMs > CALM_MS) {
      const fix = "if this continues, add nodes or block the event loop less: see docs/limits.md#admission";
      this.#logger.warn("clients wait to connect", { turnMs: Math.round(turnMs), fix });
    }
    this.#queuedAtMs = nowMs;

    if (turnMs >= SLOW_TURN_MS && !this.#isInBalancer) this.#onSlowTurn();
  }
}
