/** The rate of a bucket that never refuses. */
export const unlimited = Number.POSITIVE_INFINITY;

/**
 * A token bucket that starts full. One available token is enough to take any number. The bucket then owes the rest, so
 * a message larger than the bucket can pass.
 *
 * Its only state is the time when it will be full, because each connection has several buckets.
 */
export class TokenBucket {
  readonly #perS: number;
  readonly #burst: number;
  #fullAtMs = -unlimited;

  /** `perS`: tokens added per second, or `unlimited`. `burst`: the size of the bucket. */
  constructor(perS: number, burst: number) {
    this.#perS = perS;
    this.#burst = burst;
  }

  /** Takes `tokens` and returns 0. If no token is available, takes none and returns the milliseconds until one is. */
  take(tokens: number, nowMs: number): number {
    const waitMs = this.waitMs(nowMs);
    if (waitMs > 0) return waitMs;

    // With an infinite rate the quotient is 0.
    this.#fullAtMs = Math.max(this.#fullAtMs, nowMs) + (tokens * 1_000) / this.#perS;
    return 0;
  }

  /** Takes tokens even if none is available. The debt is at most one full bucket. */
  spend(tokens: number, nowMs: number): void {
    this.#fullAtMs = Math.max(this.#fullAtMs, nowMs) + (Math.min(tokens, this.#burst) * 1_000) / this.#perS;
  }

  isFull(nowMs: number): boolean {
    return this.#fullAtMs <= nowMs;
  }

  /** Returns the milliseconds until a token is available. */
  waitMs(nowMs: number): number {
    const perS = this.#perS;
    const leftMs = this.#fullAtMs - nowMs;
    if (leftMs <= 0 || perS === unlimited) return 0;
    const missingTokens = (leftMs * perS) / 1_000 + 1 - this.#burst;
    // Ignore rounding errors, so that a client that waits for the given time is not refused again.
    return missingTokens > 0.001 ? Math.ceil((missingTokens * 1_000) / perS) : 0;
  }
}
