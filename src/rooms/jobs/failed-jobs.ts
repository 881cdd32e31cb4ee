/** Failed timers and tasks stay in the record for a week, so that an operator can retry them. */

import type { FailedJob, Job } from "../record.js";

const KEPT_MS = 7 * 24 * 3_600_000;

export function failedJob({ name, key, attempts, lastError }: Job, failedAtMs: number): FailedJob {
  return { name, key, attempts, lastError, failedAtMs };
}

export function isFailed(job: Job | FailedJob): job is FailedJob {
  return !("dueAtMs" in job);
}

/** The next commit drops such a job. */
export function isExpired({ failedAtMs }: FailedJob, nowMs: number): boolean {
  return failedAtMs + KEPT_MS <= nowMs;
}

/** When the last of these jobs expires. 0 if there are none. */
export function keptUntilMs(jobs: Iterable<FailedJob>): number {
  let untilMs = 0;
  for (const { failedAtMs } of jobs) untilMs = Math.max(untilMs, failedAtMs + KEPT_MS);
  return untilMs;
}
