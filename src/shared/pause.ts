import type { Clock } from "./clock.js";

/** Milliseconds between two checks of `pauseWhile`. */
const CHECK_MS = 10;

/** Resolves after a delay, or as soon as the signal is aborted. */
export function pause(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve();

  return new Promise((resolve) => {
    const end = () => {
      cancelTimer();
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const cancelTimer = clock.after(delayMs, end);
    signal?.addEventListener("abort", end);
  });
}

/** Resolves when `isWaiting` returns false, or after `limitMs`. */
export async function pauseWhile(clock: Clock, limitMs: number, isWaiting: () => boolean): Promise<void> {
  const untilMs = clock.monotonic() + limitMs;
  while (isWaiting() && clock.monotonic() < untilMs) await pause(clock, CHECK_MS);
}
