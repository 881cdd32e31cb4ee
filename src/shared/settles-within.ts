import type { Clock } from "./clock.js";

/** Waits for `work`, at most `limitMs`. Resolves with whether it settled in time. Rejects if `work` does. */
export function settlesWithin(clock: Clock, limitMs: number, work: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(limitMs, () => resolve(false));
    work.then(() => resolve(true), reject).finally(cancel);
  });
}

/** The result of a request. Rejects if that takes longer than `limitMs`. */
export async function resultWithin<Result>(
  clock: Clock,
  limitMs: number,
  request: Promise<Result>,
): Promise<Result> {
  if (await settlesWithin(clock, limitMs, request)) return request;

  throw new Error(`no answer within ${limitMs} ms`);
}
