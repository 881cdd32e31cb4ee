const periodMs = 100;

/** Shorter delays are normal on a busy machine, and no timeout of a node depends on them. */
export const stallMsMin = 300;

/** Taken before `node/wall-clock.ts` replaces it: a jump of the clock is no stall. */
const trueNow = Date.now;

/** Reports each time in which the event loop of this process did not turn. Returns a function that ends the watch. */
export function watchStalls(report: (fromMs: number, untilMs: number) => void): () => void {
  let dueAtMs = trueNow() + periodMs;

  const timer = setInterval(() => {
    const nowMs = trueNow();
    if (nowMs - dueAtMs >= stallMsMin) report(dueAtMs, nowMs);
    dueAtMs = nowMs + periodMs;
  }, periodMs);

  return () => clearInterval(timer);
}
