/** The clock of the machine, which the checker shares. */
export const trueNow = Date.now;

/** Shifts the wall clock of this process, which Simurgh reads with `Date.now`. As on a real machine, monotonic time is not affected. */
export function setClockOffset(offsetMs: number): void {
  Date.now = () => trueNow() + offsetMs;
}
