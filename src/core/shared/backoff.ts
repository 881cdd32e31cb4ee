/**
 * Milliseconds before the next attempt, with full jitter: nodes that lost a peer together do not reconnect
 * together.
 */
export function backoffMs(attempt: number, baseMs: number, maxMs: number, fraction: number): number {
  const ceiling = Math.min(maxMs, baseMs * 2 ** Math.min(attempt, 30));
  return Math.ceil(ceiling * fraction);
}
