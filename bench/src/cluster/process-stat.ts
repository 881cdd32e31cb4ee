import { readFileSync } from "node:fs";
import { sum } from "../stats.js";

/** Clock ticks per second in `/proc`. The same on all current Linux systems. */
const TICKS_PER_S = 100;

interface ProcessStat {
  readonly program: string;
  readonly parentPid: number;
  /** Includes the children that have ended. */
  readonly cpuS: number;
}

/** Undefined: this machine has no such process. */
export function processStat(pid: number | undefined): ProcessStat | undefined {
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes(Object(error).code)) return undefined;
    throw error;
  }

  // The name of the program is in parentheses and can contain spaces.
  const nameEnd = stat.lastIndexOf(")");
  const fields = stat
    .slice(nameEnd + 2)
    .split(" ")
    .map(Number);
  return {
    program: stat.slice(stat.indexOf("(") + 1, nameEnd),
    parentPid: fields[1] ?? Number.NaN,
    cpuS: sum(fields.slice(11, 15)) / TICKS_PER_S,
  };
}
