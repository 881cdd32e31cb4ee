import { setTimeout as pause } from "node:timers/promises";

const pollMs = 5;
const pollMsMax = 100;

/**
 * Waits until `condition` returns a truthy value and returns it. Errors of the condition are ignored until
 * `timeoutMs`. Then the last one is the cause of the failure.
 */
export async function until<T>(
  condition: () => T | Promise<T>,
  what: string,
  timeoutMs = 15_000,
): Promise<Exclude<T, undefined | null | false | 0 | "">> {
  const began = performance.now();
  let lastError: unknown;
  for (;;) {
    const checkedMs = performance.now();
    try {
      const value = await condition();
      // TypeScript cannot narrow a type parameter.
      if (value) return value as Exclude<T, undefined | null | false | 0 | "">;
      lastError = undefined;
    } catch (error) {
      lastError = error;
    }
    const now = performance.now();
    if (now - began > timeoutMs) {
      throw new Error(`timeout after ${timeoutMs} ms: ${what}`, { cause: lastError });
    }
    // Slow conditions are checked less often, such as requests to a browser or a fleet.
    await pause(Math.min(pollMsMax, pollMs + 3 * (now - checkedMs)));
  }
}

/** A promise with the function that resolves it. */
export function deferred(): { readonly promise: Promise<void>; readonly resolve: () => void } {
  let resolve = (): void => {};
  const promise = new Promise<void>((settle) => {
    resolve = settle;
  });
  return { promise, resolve };
}
