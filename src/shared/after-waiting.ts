import type { Cancel, Clock } from "./clock.js";

/** The wait is counted in steps of this length. */
const STEP_MS = 100;

/** A step that ends later than this has been held up by this process, so the rest of its time does not count. */
const LATE_MS_MAX = 25;

/**
 * Like `clock.after`, for the timeout of a request. It leaves out the time in which this process was blocked or got no CPU: the answer may
 * be waiting to be read, or may need several turns. `PauseDetector` cannot serve, because a slow process has many short pauses.
 */
export function afterWaiting(clock: Clock, delayMs: number, callback: () => void): Cancel {
  let cancel: Cancel;

  function wait(leftMs: number): void {
    const stepMs = Math.min(leftMs, STEP_MS);
    const beganAtMs = clock.monotonic();

    cancel = clock.after(stepMs, () => {
      const countedMs = Math.min(Math.max(clock.monotonic() - beganAtMs, stepMs), stepMs + LATE_MS_MAX);
      if (countedMs >= leftMs) callback();
      else wait(leftMs - countedMs);
    });
  }

  wait(delayMs);
  return () => cancel();
}
