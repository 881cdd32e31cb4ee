/**
 * Timers and tasks that were given up stay in the record, so that an operator can retry them. Each is a job that is never due, under a
 * name for which no node has code. So a node of 0.3.0 keeps it, too.
 */

import { type Job, NEVER_MS } from "../record.js";

export const GIVEN_UP_KEPT_MS = 7 * 24 * 3_600_000;

const PREFIX = "phx_given_up:";

export interface GivenUpJob extends Job {
  readonly givenUpAtMs: number;
}

export function isGivenUp(job: Job): job is GivenUpJob {
  return job.givenUpAtMs !== undefined;
}

export function givenUpJob({ name, key, attempts, lastError }: Job, givenUpAtMs: number): GivenUpJob {
  return { name: PREFIX + name, key, attempts, lastError, dueAtMs: NEVER_MS, givenUpAtMs };
}

/** The name that the application has given to a timer or task. */
export function nameOf(job: Job): string {
  return isGivenUp(job) ? job.name.slice(PREFIX.length) : job.name;
}

/** The next commit drops such a job. */
export function isExpired(job: Job, nowMs: number): boolean {
  return isGivenUp(job) && job.givenUpAtMs + GIVEN_UP_KEPT_MS <= nowMs;
}

/** When the last of these jobs expires. 0 if none was given up. */
export function keptUntilMs(jobs: Iterable<Job>): number {
  let untilMs = 0;
  for (const job of jobs) if (isGivenUp(job)) untilMs = Math.max(untilMs, job.givenUpAtMs + GIVEN_UP_KEPT_MS);
  return untilMs;
}
