/**
 * Detects that this process was paused: blocked by long work, stopped by a signal, or suspended with its machine. Periodic work calls
 * `tick`, and a gap between two ticks that is longer than the caller's threshold was a pause. All times are monotonic.
 *
 * A timeout that only must not expire during a pause needs no detector: it can count ticks instead of time.
 */
export class PauseDetector {
  /** Undefined: no gap is being measured until the next tick. */
  #tickedAtMs: number | undefined;
  #resumedAtMs = Number.NEGATIVE_INFINITY;

  /** Without `startedAtMs`, the time before the first tick is no pause. */
  constructor(startedAtMs?: number) {
    this.#tickedAtMs = startedAtMs;
  }

  /** When the last pause was detected. */
  get resumedAtMs(): number {
    return this.#resumedAtMs;
  }

  /** Returns the time since the last tick if that was a pause, otherwise 0. */
  tick(nowMs: number, gapMsMax: number): number {
    const pausedMs = this.check(nowMs, gapMsMax);
    this.#tickedAtMs = nowMs;
    return pausedMs;
  }

  /** Like `tick`, for code that can run after a pause and before the overdue tick. Each pause is reported once. */
  check(nowMs: number, gapMsMax: number): number {
    const gapMs = nowMs - (this.#tickedAtMs ?? nowMs);
    if (gapMs <= gapMsMax) return 0;

    this.#tickedAtMs = undefined;
    this.#resumedAtMs = nowMs;
    return gapMs;
  }
}
