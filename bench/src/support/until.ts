import { setTimeout as pause } from "node:timers/promises";

const POLL_MS = 5;

/** Waits for a condition. Rejects with `what` after the timeout. */
export async function until(
  condition: () => boolean | Promise<boolean>,
  what: string,
  timeoutMs = 60_000,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;

  while (!(await condition())) {
    if (performance.now() > deadlineMs) throw new Error(`timeout: ${what}`);
    await pause(POLL_MS);
  }
}
