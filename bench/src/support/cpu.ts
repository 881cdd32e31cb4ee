/** The CPU time of other programs. They must run on this machine, with Linux. */

import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import type pg from "pg";
import { sum } from "../stats.js";

/** Clock ticks per second in `/proc`. The same on all current Linux systems. */
const TICKS_PER_S = 100;

/** The state of a listening socket in `/proc/net/tcp`. */
const LISTENING = "0A";

interface ProcessStat {
  readonly program: string;
  readonly parentPid: number;
  readonly cpuS: number;
}

/** The CPU time so far, in seconds, with that of ended threads and children. NaN if this machine has no such process. */
export function processCpuS(pid: number | undefined): number {
  return statOf(pid)?.cpuS ?? Number.NaN;
}

/** The same for all processes of a PostgreSQL server. NaN if it runs on another machine. */
export async function postgresCpuS(client: pg.Client): Promise<number> {
  const { rows } = await client.query<{ pid: number }>(
    "select pid from pg_stat_activity order by pid = pg_backend_pid() desc",
  );
  const [own, ...others] = rows.map(({ pid }) => statOf(pid));
  if (own?.program !== "postgres") return Number.NaN;

  // The parent has the time of the connections that have closed.
  return sum([statOf(own.parentPid), own, ...others].map((stat) => stat?.cpuS ?? 0));
}

/** The CPU time of these processes' main threads. The scheduler counts nanoseconds, so it also suits short measurements. */
export function schedulerCpuS(pids: readonly number[]): number {
  return sum(pids.map((pid) => Number(textOf(`/proc/${pid}/schedstat`).split(" ")[0]))) / 1e9;
}

function statOf(pid: number | undefined): ProcessStat | undefined {
  const stat = textOf(`/proc/${pid}/stat`);
  if (stat === "") return undefined;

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

/** The processes that listen at a TCP port. */
export function listenersAt(port: number): number[] {
  const sockets = new Set<string>();

  for (const line of `${textOf("/proc/net/tcp")}${textOf("/proc/net/tcp6")}`.split("\n")) {
    const [, address = "", , state, , , , , , inode] = line.trim().split(/\s+/);
    const localPort = Number.parseInt(address.slice(address.indexOf(":") + 1), 16);
    if (state === LISTENING && localPort === port) sockets.add(`socket:[${inode}]`);
  }

  const pids = namesIn("/proc").map(Number).filter(Number.isInteger);
  return pids.filter((pid) =>
    namesIn(`/proc/${pid}/fd`).some((fd) => sockets.has(targetOf(`/proc/${pid}/fd/${fd}`))),
  );
}

const namesIn = (folder: string) => unlessGone(() => readdirSync(folder)) ?? [];
const textOf = (file: string) => unlessGone(() => readFileSync(file, "utf8")) ?? "";
const targetOf = (link: string) => unlessGone(() => readlinkSync(link)) ?? "";

/** A process can end at any time, and those of other users are not readable. */
function unlessGone<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
