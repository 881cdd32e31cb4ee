import { idOf, waitingJob } from "../jobs/attempts.js";
import { isExpired } from "../jobs/failed-jobs.js";
import type { FailedJob } from "../record.js";
import type { AdminHost } from "./admin-host.js";
import { commitAsOperator } from "./operator-commit.js";
import { countInRooms } from "./room-walk.js";
import type { RetryJobsOptions } from "./stored-rooms-types.js";

export async function retryJobs(
  host: AdminHost,
  pattern: string,
  options: RetryJobsOptions,
): Promise<{ retried: number }> {
  const retry = (room: string, nowMs: number): Promise<number> => retryIn(host, room, options, nowMs);
  return { retried: await countInRooms(host, pattern, "started again", retry) };
}

async function retryIn(
  host: AdminHost,
  room: string,
  only: RetryJobsOptions,
  nowMs: number,
): Promise<number> {
  const isWanted = (job: FailedJob): boolean => {
    const { name = job.name, key = job.key } = only;
    return !isExpired(job, nowMs) && name === job.name && key === job.key;
  };

  const { base } = await commitAsOperator(host, room, async (base, { version, tag }) => {
    if (base === undefined || !base.failedJobs.some(isWanted)) return undefined;

    // An import, or a record from 0.3, can have the same job both waiting and given up.
    const taken = new Set(base.jobs.map(idOf));
    const retried = base.failedJobs.filter((job) => isWanted(job) && !taken.has(idOf(job)));

    const jobs = [...retried.map((job) => waitingJob(job, nowMs)), ...base.jobs];
    const failedJobs = base.failedJobs.filter((job) => !isWanted(job));
    return { ...base, version, tag, jobs, failedJobs };
  });
  return base?.failedJobs.filter(isWanted).length ?? 0;
}
