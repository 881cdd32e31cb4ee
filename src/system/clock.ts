import type { Cancel, Clock } from "../shared/clock.js";

/** Maximum delay of a Node timer. Longer delays are split. */
const stepMsMax = 2_147_483_647;

/**
 * Node has a list of timers for each delay. It keeps an empty list until its time only if the last timer was unreferenced. That saves
 * building a list for the timeout of each request. Lists of longer delays would pile up.
 */
const KEPT_LIST_MS_MAX = 10_000;

function after(delayMs: number, callback: () => void): Cancel {
  const dueMs = performance.now() + delayMs;
  let timer: NodeJS.Timeout;

  const arm = (remainingMs: number) => {
    timer = setTimeout(fire, Math.min(Math.max(remainingMs, 0), stepMsMax));
  };
  const fire = () => {
    const remainingMs = dueMs - performance.now();
    // Node may fire a timer up to a millisecond early, but `Clock` must not.
    if (remainingMs > 0) arm(Math.ceil(remainingMs));
    else callback();
  };

  arm(Math.ceil(delayMs));
  return () => {
    // In a test with jsdom, a timer is a number.
    if (delayMs <= KEPT_LIST_MS_MAX) timer.unref?.();
    clearTimeout(timer);
  };
}

function every(periodMs: number, callback: () => void): Cancel {
  const timer = setInterval(callback, Math.min(periodMs, stepMsMax));
  return () => clearInterval(timer);
}

/** Vitest and Jest use `@sinonjs/fake-timers`, which puts its clock on each function that it replaces. */
function fakeTimers(): unknown {
  return Reflect.get(setInterval, "clock");
}

const clock = { now: () => Date.now(), monotonic: () => performance.now(), after, every, fakeTimers };

/** The system clock. Its timers keep the process alive until they are cancelled. */
export const systemClock: Clock = clock;
