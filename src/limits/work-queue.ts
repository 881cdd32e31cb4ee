import { setImmediate } from "node:timers";
import type { Clock } from "../shared/clock.js";
import { Fifo } from "../shared/fifo.js";

/** A message of a connected client waits for up to two turns, and each has such a slice of handshakes, of joins and of closes. */
const SLICE_MS = 2;

/**
 * Returns whether the present turn of the event loop has used its slice. Work then waits for the next one, so that messages are handled in
 * between.
 */
export function turnWatch(clock: Clock): () => boolean {
  let sinceMs: number | undefined;
  return () => {
    const nowMs = clock.monotonic();
    if (sinceMs !== undefined) return nowMs - sinceMs >= SLICE_MS;

    sinceMs = nowMs;
    setImmediate(() => {
      sinceMs = undefined;
    });
    return false;
  };
}

export type WorkQueue = ReturnType<typeof createWorkQueue>;

/** Runs work for one slice in each turn of the event loop. Further work runs in the next turns. */
export function createWorkQueue(clock: Clock) {
  const isTurnOver = turnWatch(clock);
  const waiting = new Fifo<() => void>();
  let isScheduled = false;

  const proceed = (): void => {
    while (waiting.length > 0 && !isTurnOver()) waiting.shift()?.();
    if (waiting.length === 0 || isScheduled) return;

    isScheduled = true;
    setImmediate(() => {
      isScheduled = false;
      proceed();
    });
  };

  return {
    /** `work` MUST NOT throw. */
    run: (work: () => void): void => {
      waiting.push(work);
      proceed();
    },
  };
}
