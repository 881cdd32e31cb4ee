import { monitorEventLoopDelay, performance } from "node:perf_hooks";
import type { ProcessLoad } from "../metrics/process-load.js";

/** Shorter measurements are too inaccurate. Until then the previous value is returned. */
const windowMsMin = 500;

/** Milliseconds that the event loop was active and idle since the start. */
interface LoopTimes {
  readonly active: number;
  readonly idle: number;
}

/** Measures the load of this process. `read` is replaced in tests. */
export function systemLoad(read: () => LoopTimes = loopTimes()): ProcessLoad {
  let last = read();
  let busy = 0;
  let rssBytes = 0;

  return {
    eventLoop: () => {
      const now = read();
      const activeMs = now.active - last.active;
      const windowMs = activeMs + now.idle - last.idle;
      if (windowMs < windowMsMin) return busy;

      last = now;
      busy = activeMs / windowMs;
      return busy;
    },
    rssBytes: () => {
      try {
        rssBytes = process.memoryUsage.rss();
      } catch {
        // Linux reports it in a file, and the process may have too many open files. Return the last value.
      }
      return rssBytes;
    },
  };
}

/**
 * Returns a function that reads the times of the event loop. Bun's `eventLoopUtilization` returns zeros. There the CPU time of
 * the thread is a close approximation.
 */
export function loopTimes(): () => LoopTimes {
  const { threadCpuUsage } = process as { threadCpuUsage?: typeof process.cpuUsage }; // Newer than the types.
  if (process.versions.bun === undefined || threadCpuUsage === undefined) {
    return () => performance.eventLoopUtilization();
  }
  return () => {
    const { user, system } = threadCpuUsage();
    const active = (user + system) / 1_000;
    return { active, idle: performance.now() - active };
  };
}

// Turns take real time, so the fake timers that a test may install later must not drive their window.
const { setInterval, clearInterval } = globalThis;

const turnResolutionMs = 10;
const turnWindowMs = 30_000;

/** Measures how long the turns of the event loop take. It does not keep the process alive. */
export function watchEventLoopDelay() {
  const delays = monitorEventLoopDelay({ resolution: turnResolutionMs });
  const measured = (): number => Math.max(0, delays.max / 1e6 - turnResolutionMs);

  let beforeMs = 0;
  delays.enable();
  const timer = setInterval(() => {
    beforeMs = measured();
    delays.reset();
  }, turnWindowMs).unref();

  return {
    /** The longest turn of the last 30 to 60 s in milliseconds, accurate to 10 ms. */
    longestMs: () => Math.max(beforeMs, measured()),
    stop: () => {
      clearInterval(timer);
      delays.disable();
    },
  };
}
