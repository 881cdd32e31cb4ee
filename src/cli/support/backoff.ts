const firstMs = 100;
/** The time without a crash after which the delay is reset. */
const stableMs = 10_000;

/** Returns the delay before the next restart. It doubles with each crash up to `maxMs`. */
export function createBackoff(maxMs: number): (livedMs: number) => number {
  let nextMs = firstMs;
  return (livedMs) => {
    if (livedMs >= stableMs) nextMs = firstMs;
    const delayMs = nextMs;
    nextMs = Math.min(nextMs * 2, maxMs);
    return delayMs;
  };
}
