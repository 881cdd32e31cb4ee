import { onTestFinished, vi } from "vitest";

const TICK_MS = 5;

/**
 * Makes timers and clocks run faster until the test ends, for tests with real sockets that wait for a timer of the product. Call it
 * before anything starts. Time advances only between turns of the event loop, so a blocked event loop causes no timeouts.
 */
export function speedUpTime(factor: number): void {
  driveTime(() => factor);
}

/**
 * Like `speedUpTime`, but time runs faster only during the work that is passed to the returned function. For tests with a real server,
 * whose answers need the product's full timeouts at other times.
 */
export function controlTime(): (factor: number, work: () => Promise<unknown>) => Promise<void> {
  let currentFactor = 1;
  driveTime(() => currentFactor);

  return async (factor, work) => {
    currentFactor = factor;
    try {
      await work();
    } finally {
      currentFactor = 1;
    }
  };
}

function driveTime(factor: () => number): void {
  const ticker = setInterval(() => vi.advanceTimersByTime(factor() * TICK_MS), TICK_MS);
  vi.useFakeTimers({
    toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"],
  });

  onTestFinished(() => {
    vi.useRealTimers();
    clearInterval(ticker);
  });
}
