import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { Route } from "./host.js";

/** The time without an `await` from which a callback delays all clients of the node noticeably. */
const BLOCKING_MS = 25;

/** Reading the wait for a core takes a system call, so callbacks that start within this time share one reading. */
const READING_MS = 5;

/** Finds the callbacks that block the node. The time in which the process has waited for a core is not theirs. */
export class BlockingWatch {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #coreWaitMs: () => number;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #waitedMs = 0;

  /** `coreWaitMs`: how long the process has waited for a core so far. */
  constructor(clock: Clock, logger: Logger, coreWaitMs: () => number = () => 0) {
    this.#clock = clock;
    this.#logger = logger;
    this.#coreWaitMs = coreWaitMs;
  }

  /** Call it before a callback. Returns the monotonic time. */
  start(): number {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#readAtMs >= READING_MS) {
      this.#readAtMs = nowMs;
      this.#waitedMs = this.#coreWaitMs();
    }
    return nowMs;
  }

  /** Counts a callback that has just returned, if it has blocked the node. Logs it if that adds up. */
  check(route: Route, event: string, startedMs: number): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - startedMs < BLOCKING_MS) return;

    const tookMs = nowMs - startedMs - (this.#coreWaitMs() - this.#waitedMs);
    if (tookMs < BLOCKING_MS) return;

    const blocked = route.metrics.blockedBy(event);
    const isWorthLogging = blocked.add(tookMs, nowMs);
    if (!isWorthLogging) return;

    this.#logger.warn("handler blocks the node", {
      // The logger limits the rate of lines by their `reason`, so this field keeps one handler from hiding another.
      reason: `${blocked.event} of ${route.pattern} runs too long without an await`,
      route: route.pattern,
      event: blocked.event,
      longestMs: Math.round(blocked.longestMs),
      fix: "move its work to a worker thread: see docs/busy-handlers.md",
    });
  }
}
