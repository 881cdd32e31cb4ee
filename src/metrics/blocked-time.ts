const PERIOD_MS = 60_000;

/** Less than this in a period may be the compiler, a garbage collection, or another process. */
const NOTABLE_MS = 250;

/** How long the calls of one handler have blocked the node. */
export class BlockedTime {
  readonly event: string;
  totalMs = 0;
  /** The longest call of the present period. A period begins with the first call after the last one has ended. */
  longestMs = 0;
  #periodMs = 0;
  #periodEndsAtMs = Number.NEGATIVE_INFINITY;
  #notableAtMs = Number.NEGATIVE_INFINITY;

  constructor(event: string) {
    this.event = event;
  }

  /** Adds a call. Returns true once in each period, when its calls add up to a notable time. */
  add(tookMs: number, nowMs: number): boolean {
    if (nowMs >= this.#periodEndsAtMs) {
      this.#periodEndsAtMs = nowMs + PERIOD_MS;
      this.#periodMs = 0;
      this.longestMs = 0;
    }

    const wasNotable = this.#periodMs >= NOTABLE_MS;
    this.totalMs += tookMs;
    this.#periodMs += tookMs;
    this.longestMs = Math.max(this.longestMs, tookMs);
    if (this.#periodMs < NOTABLE_MS) return false;

    this.#notableAtMs = nowMs;
    return !wasNotable;
  }

  /** Whether the handler has blocked the node for a notable time within the last minute. */
  isRecent(nowMs: number): boolean {
    return nowMs - this.#notableAtMs < PERIOD_MS;
  }
}
