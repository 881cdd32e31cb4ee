import { setTimeout } from "node:timers/promises";

/** A pause that doesn't keep the process alive, unlike the timers of `systemClock`. Rejects if the signal aborts. */
export function backgroundPause(delayMs: number, signal: AbortSignal): Promise<void> {
  return setTimeout(delayMs, undefined, { ref: false, signal });
}
