/** The CPU time of other programs. They must run on this machine, with Linux. */

import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import type pg from "pg";
import { sum } from "../stats.js";

/** The CPU time so far, in seconds, for each thread or process. They are kept apart, because one may end between two readings. */
export type CpuTimes = ReadonlyMap<string, number>;

/** The state of a listening socket in `/proc/net/tcp`. */
const LISTENING = "0A";

/** The CPU time between two readings, in seconds. */
export function cpuBetween(before: CpuTimes, after: CpuTimes): number {
  return sum([...after].map(([name, cpuS]) => cpuS - (before.get(name) ?? 0)));
}

/** Leaves out the processes that do not exist. */
export function processesCpu(pids: readonly number[]): CpuTimes {
  const times = new Map<string, number>();

  for (const pid of pids) {
    for (const thread of namesIn(`/proc/${pid}/task`)) {
      const schedstat = textOf(`/proc/${pid}/task/${thread}/schedstat`);
      // The first number is the CPU time in nanoseconds.
      if (schedstat !== "") times.set(thread, Number.parseInt(schedstat, 10) / 1e9);
    }
  }
  return times;
}

/** Empty if the database runs elsewhere. */
export async function postgresCpu(admin: pg.Client): Promise<CpuTimes> {
  const { rows } = await admin.query<{ pid: number }>("select pid from pg_stat_activity");
  const pids = rows.map(({ pid }) => pid);

  return processesCpu(pids.filter((pid) => textOf(`/proc/${pid}/comm`) === "postgres\n"));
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
