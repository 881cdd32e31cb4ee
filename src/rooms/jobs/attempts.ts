import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Job, TaskJob, TimerJob } from "../record.js";

/** The length of a process's lease. If the process does not renew it, its tasks start again elsewhere. */
export const PROCESS_LEASE_MS = 5_000;

/** The length of a task's lease in its room. It decides only if no node has noticed the loss of the process. */
export const ROOM_LEASE_MS = 60_000;

/** When a task's lease should be renewed. */
export function renewalAtMs({ dueAtMs }: TaskJob): number {
  return dueAtMs - ROOM_LEASE_MS / 2;
}

/** How long a handed-over task is reserved for its successor. Then any node may take it. */
export const RESERVATION_MS = 5_000;

/** A task is dropped when this many attempts in a row have lost their node: the task may be what kills the nodes. */
export const LOST_ATTEMPTS_MAX = 5;

/** An attempt that runs this long has not killed its node, so the lost attempts before it are forgotten. */
export const HEALTHY_AFTER_MS = 300_000;

/** Maximum characters of a job's key, because every commit stores it. */
export const KEY_LENGTH_MAX = 200;

export class KeyTooLong extends RangeError {}

const FIRST_RETRY_MS = 1_000;
const RETRY_MS_MAX = 60_000;
const LOST_PAUSE_MS = 20_000;

/** The pause after a number of failed attempts. */
export function retryDelayMs(failedAttempts: number): number {
  return Math.min(FIRST_RETRY_MS * 2 ** (failedAttempts - 1), RETRY_MS_MAX);
}

/** The sum of the pauses between a number of failed attempts. */
export function retriedMs(failedAttempts: number): number {
  let sumMs = 0;
  for (let failed = 1; failed < failedAttempts; failed++) sumMs += retryDelayMs(failed);
  return sumMs;
}

/**
 * The pause after a number of lost attempts. One is an ordinary failure of a node, and has none. After more, the dead nodes get time to
 * restart. `fraction` is random, so that other tasks of the dead node do not follow the guilty one from node to node.
 */
export function lostPauseMs(lostAttempts: number, fraction: number): number {
  const longestMs = (lostAttempts - 1) * LOST_PAUSE_MS;
  return Math.ceil((longestMs * (1 + fraction)) / 2);
}

/** A job that waits for its next attempt. It has no lease, and no lost attempts. */
export function waitingJob(
  { name, key, attempts, failedAttempts = 0, lastError }: Omit<Job, "dueAtMs">,
  dueAtMs: number,
): Job {
  return { name, key, attempts, failedAttempts, lastError, dueAtMs };
}

/** Identifies a job within its room. */
export function idOf({ name, key }: Pick<Job, "name" | "key">): string {
  return `${name.length} ${name}${key}`;
}

/** False also for a timer that this release does not know. */
export function isTimer(job: Job, { timers }: RoomDefinition): job is TimerJob {
  return timers.has(job.name);
}
