import type { Clock } from "./clock.js";

/** The wall clock and the monotonic clock at one moment. */
export interface ClockReading {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

export function readClocks(clock: Clock): ClockReading {
  return { wallMs: clock.now(), monotonicMs: clock.monotonic() };
}

/**
 * How far the two clocks have moved apart, in either direction: the wall clock was set, or the monotonic clock stood still while the
 * machine was suspended. `PauseDetector` sees neither, because it reads only the monotonic clock.
 */
export function jumpMsBetween(earlier: ClockReading, later: ClockReading): number {
  const wallElapsedMs = later.wallMs - earlier.wallMs;
  const monotonicElapsedMs = later.monotonicMs - earlier.monotonicMs;
  return Math.abs(wallElapsedMs - monotonicElapsedMs);
}
