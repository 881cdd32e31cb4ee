/**
 * Milliseconds before the next attempt, with full jitter: nodes that lost a peer together do not reconnect
 * together.
 */
export function backoffMs(attempt: number, baseMs: number, maxMs: number, fraction: number): number {
  const ceiling = Math.min(maxMs, baseMs * 2 ** Math.min(attempt, 30));
  return Math.ceil(ceiling * fraction);
}

/** The pause before a node retries an unreachable server: up to 100 ms at first, and never more than 2 s. */
export function reconnectPauseMs(attempt: number, fraction: number): number {
  return backoffMs(attempt, 100, 2_000, fraction);
}
