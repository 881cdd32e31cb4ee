import { openSync, readSync } from "node:fs";

/** Three numbers. The second is the time in the scheduler's run queue, in nanoseconds. */
const STATISTICS = "/proc/thread-self/schedstat";

const buffer = Buffer.alloc(80);
/** Undefined until the first call. Null: the system has no such file. */
let file: number | null | undefined;

/** The milliseconds for which this thread has been ready to run, but had no core. Only Linux tells; elsewhere it is 0. */
export function coreWaitMs(): number {
  if (file === undefined) file = openStatistics();
  if (file === null) return 0;

  const length = readSync(file, buffer, 0, buffer.length, 0);
  const [, waitNs = 0] = buffer.toString("latin1", 0, length).split(" ");
  return Number(waitNs) / 1e6;
}

function openStatistics(): number | null {
  try {
    return openSync(STATISTICS, "r");
  } catch {
    // Another system, or one that forbids it.
    return null;
  }
}
