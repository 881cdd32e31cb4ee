/** How long a node writes before it takes a break. */
const WRITING_MS = 500;

/** The break lasts as long as this many writes, which is enough for another node to read the room and write it. */
const BREAK_WRITES = 8;
const BREAK_MS_MAX = 100;

/**
 * Keeps a busy writer from starving the other side of a split, whose claims do not reach it. Each of its commits makes the other side's
 * working copy stale. Times are of a monotonic clock.
 *
 * Without breaks, an action on the other side waits for seconds: see `test/rooms/faults.test.ts`.
 */
export class WriteBreaks {
  #writingSinceMs = 0;
  #lastEndedAtMs = Number.NEGATIVE_INFINITY;
  #breakMs = 0;

  /** How long to wait before the next write. */
  breakBefore(nowMs: number): number {
    const isBreakDue = nowMs - this.#writingSinceMs >= WRITING_MS;
    return isBreakDue ? Math.max(this.#lastEndedAtMs + this.#breakMs - nowMs, 0) : 0;
  }

  wrote(beganAtMs: number, endedAtMs: number): void {
    const hadBreak = beganAtMs - this.#lastEndedAtMs >= this.#breakMs;
    if (hadBreak) this.#writingSinceMs = beganAtMs;

    this.#lastEndedAtMs = endedAtMs;
    this.#breakMs = Math.min((endedAtMs - beganAtMs) * BREAK_WRITES, BREAK_MS_MAX);
  }
}
