import { setImmediate } from "node:timers";
import type { NodeLimits } from "../options/node-limits.js";
import type { Clock } from "../shared/clock.js";
import type { MaybePromise } from "../shared/result.js";
import { AdmissionQueue } from "./admission-queue.js";
import type { LimitReports } from "./limit-reports.js";
import { turnWatch } from "./work-queue.js";

/** Most callers wait for a few turns. Watching all their clients would cost more than serving the few that have left. */
const UNWATCHED_MS = 100;

/** Shorter than the patience of any client. Those that give up leave the queue, so a longer wait might never be reached. */
const LONG_WAIT_MS = 2_000;

/**
 * Limits how many operations run at the same time. The others wait in an `AdmissionQueue`. In each turn of the event loop
 * new operations begin for 2 ms, so that the messages of connected clients are handled in between.
 */
export class PermitQueue {
  readonly #operation: "handshake" | "join";
  readonly #limits: NodeLimits;
  readonly #permitsMax: number;
  readonly #clock: Clock;
  readonly #isTurnOver: () => boolean;
  readonly #reports: LimitReports;
  /** Settles the promises of waiting callers. */
  readonly #waiting: AdmissionQueue<(granted: boolean) => void>;
  #inUse = 0;
  #isGranting = false;
  #isStopped = false;

  constructor(operation: "handshake" | "join", limits: NodeLimits, clock: Clock, reports: LimitReports) {
    this.#operation = operation;
    this.#limits = limits;
    this.#permitsMax = limits[`${operation}sMax`];
    this.#clock = clock;
    this.#isTurnOver = turnWatch(clock);
    this.#reports = reports;
    this.#waiting = new AdmissionQueue(clock, LONG_WAIT_MS);
  }

  get inUse(): number {
    return this.#inUse;
  }

  /** Returns whether the caller has a permit. If so, it MUST call `release`. A client that is `gone` waits no longer. */
  acquire(client?: { readonly gone: AbortSignal }): MaybePromise<boolean> {
    if (this.#isStopped) return false;
    if (this.#waiting.size === 0 && this.#tryAcquire()) return true;

    if (this.#operation === "handshake" && this.#waiting.size >= this.#limits.handshakeQueueMax) {
      this.#reports.exceeded("handshakeQueueMax");
      return false;
    }

    if (this.#inUse >= this.#permitsMax) this.#reports.exceeded(`${this.#operation}sMax`);
    return this.#wait(client);
  }

  /** Waits in two stages: at first only for the permit, then also for the client to disconnect. */
  #wait(client: { readonly gone: AbortSignal } | undefined): Promise<boolean> {
    const limit = `${this.#operation}WaitMs` as const;
    const waitMs = this.#limits[limit];
    const unwatchedMs = Math.min(UNWATCHED_MS, waitMs);

    return new Promise((resolve) => {
      const settle = (isGranted: boolean): void => {
        cancelTimer();
        this.#waiting.delete(settle);
        resolve(isGranted);
      };
      const expire = (): void => {
        this.#reports.exceeded(limit);
        settle(false);
      };
      const watchClient = (): void => {
        if (client?.gone.aborted === true) {
          settle(false);
          return;
        }
        client?.gone.addEventListener("abort", () => settle(false), { once: true });
        cancelTimer = this.#clock.after(waitMs - unwatchedMs, expire);
      };

      let cancelTimer = this.#clock.after(unwatchedMs, watchClient);
      this.#waiting.add(settle);
      void this.#grant();
    });
  }

  release(): void {
    this.#inUse--;
    if (this.#waiting.size > 0) void this.#grant();
  }

  stop(): void {
    this.#isStopped = true;
    for (const settle of this.#waiting) settle(false);
  }

  #tryAcquire(): boolean {
    if (this.#inUse >= this.#permitsMax || this.#isTurnOver()) return false;
    this.#inUse++;
    return true;
  }

  /** The next operation begins when the last one waits or has ended, so that the time that it takes is known. */
  async #grant(): Promise<void> {
    if (this.#isGranting) return;

    this.#isGranting = true;
    while (this.#waiting.size > 0 && this.#inUse < this.#permitsMax) {
      await new Promise<void>(this.#isTurnOver() ? setImmediate : process.nextTick);
      const settleNext = this.#waiting.peek();
      if (settleNext !== undefined && this.#tryAcquire()) settleNext(true);
    }
    this.#isGranting = false;
  }
}
