import { vi } from "vitest";
import { systemClock } from "../../../src/system/clock.js";
import { turn } from "../../../src/testing/connection.js";

/** Lets fake time pass, with a turn of the event loop for each timer. Sessions write at the end of a turn, and would be late with fewer. */
export async function pass(durationMs: number): Promise<void> {
  let isOver = false;
  systemClock.after(durationMs, () => {
    isOver = true;
  });

  await turn();
  while (!isOver) {
    vi.advanceTimersToNextTimer();
    await turn();
  }
}

/** Lets fake time pass until a promise has settled. */
export async function settled<Result>(promise: Promise<Result>): Promise<Result> {
  let isSettled = false;
  const mark = () => {
    isSettled = true;
  };
  promise.then(mark, mark);

  for (let waitedMs = 0; !isSettled; waitedMs += 10) {
    if (waitedMs > 30_000) throw new Error("not settled within 30 s");
    await pass(10);
  }
  return promise;
}
