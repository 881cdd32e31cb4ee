import { plainMessageOf, SimurghError } from "../../shared/errors.js";
import { idOf, waitingJob } from "../jobs/attempts.js";
import { isExpired } from "../jobs/failed-jobs.js";
import type { FailedJob } from "../record.js";
import { DamagedRoom } from "../storage/damaged-room.js";
import { type AdminHost, nowMsOf } from "./admin-host.js";
import { requirePattern, requireTopic } from "./input-checks.js";
import { commitAsOperator } from "./operator-commit.js";
import { finalTaskNames, matchingNames, PAGE_MAX } from "./room-names.js";
import { ROOMS_AT_ONCE } from "./room-pages.js";
import type { RetryJobsOptions } from "./stored-rooms-types.js";

export async function retryJobs(
  host: AdminHost,
  pattern: string,
  options: RetryJobsOptions,
): Promise<{ retried: number }> {
  let retried = 0;
  let damage: DamagedRoom | undefined;

  // A damaged room must not hold up the rooms after it.
  const postponeDamage = (cause: unknown): number => {
    if (!(cause instanceof DamagedRoom)) throw cause;
    damage = cause;
    return 0;
  };

  for await (const names of pagesOf(host, requirePattern(pattern))) {
    while (names.length > 0) {
      const nowMs = await nowMsOf(host);
      const retries = names
        .splice(0, ROOMS_AT_ONCE)
        .map((name) => retryIn(host, name, options, nowMs).catch(postponeDamage));
      for (const count of await Promise.all(retries)) retried += count;
    }
  }

  if (damage === undefined) return { retried };
  throw new SimurghError(damage.code, `started again: ${retried}, but ${plainMessageOf(damage)}`);
}

async function* pagesOf({ store }: AdminHost, pattern: string): AsyncIterable<string[]> {
  if (!pattern.endsWith("*")) {
    yield [requireTopic(pattern), ...(await finalTaskNames(store, pattern))];
    return;
  }

  let cursor: string | undefined;
  do {
    const page = await matchingNames(store, pattern, { cursor, limit: PAGE_MAX });
    yield [...page.names];
    cursor = page.cursor;
  } while (cursor !== undefined);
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
