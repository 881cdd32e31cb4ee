/** What `list` and `show` say about a room. */

import { isExpired, isGivenUp, nameOf } from "../jobs/given-up.js";
import { endedTopicOf } from "../jobs/last-task-names.js";
import { isMemberJob, type MemberJob, membersOf } from "../members/members.js";
import type { Job, RoomHead } from "../record.js";
import { sizeOf } from "../state/state-size.js";
import { type AdminHost, nowMsOf } from "./admin-host.js";
import { lastTaskNames } from "./room-names.js";
import { type FoundRoom, readPage, readRooms } from "./room-pages.js";
import type {
  JobDetails,
  MemberDetails,
  RoomDetails,
  RoomPage,
  RoomPageOptions,
  RoomSummary,
} from "./stored-rooms-types.js";

export async function listRooms(
  host: AdminHost,
  pattern: string,
  options: RoomPageOptions,
): Promise<RoomPage> {
  const nowMs = await nowMsOf(host);
  return readPage(host, pattern, options, (found) => summaryOf(found, nowMs));
}

export async function showRoom(host: AdminHost, topic: string): Promise<RoomDetails | undefined> {
  const nowMs = await nowMsOf(host);
  const jobs: Job[] = [];
  let shown: FoundRoom | undefined;

  for (const name of [topic, ...(await lastTaskNames(host.store, topic))]) {
    for (const found of await readRooms(host, name)) {
      shown ??= found;
      jobs.push(...timersAndTasksOf(found.record, nowMs));
    }
  }
  if (shown === undefined) return undefined;

  // A copy, because records are frozen, and a caller may change the state for `set`.
  return structuredClone({
    ...summaryOf(shown, nowMs),
    givenUp: jobs.filter(isGivenUp).length,
    state: shown.record.state,
    members: membersOf(shown.record).map(memberDetailsOf),
    jobs: jobs.map(jobDetailsOf),
  });
}

export function summaryOf({ name, record }: FoundRoom, nowMs: number): RoomSummary {
  const endedTopic = endedTopicOf(name);

  return {
    topic: endedTopic ?? name,
    hasEnded: endedTopic !== undefined,
    bytes: sizeOf(record.state).jsonBytes,
    stateVersion: record.stateVersion,
    revision: record.revision,
    changedAtMs: record.committedAtMs,
    givenUp: timersAndTasksOf(record, nowMs).filter(isGivenUp).length,
  };
}

export function timersAndTasksOf({ jobs }: RoomHead, nowMs: number): Job[] {
  return jobs.filter((job) => !isMemberJob(job) && job.last === undefined && !isExpired(job, nowMs));
}

export function memberDetailsOf({ key: id, member, dueAtMs, isImported }: MemberJob): MemberDetails {
  const isConnected = member.processes.length > 0 || isImported === true;
  return { id, user: member.user, assigns: member.assigns, leavesAtMs: isConnected ? null : dueAtMs };
}

export function jobDetailsOf(job: Job): JobDetails {
  const { key, attempts, lastError = null } = job;
  return { name: nameOf(job), key, ...progressOf(job), attempts, lastError };
}

function progressOf(job: Job): Pick<JobDetails, "status" | "atMs"> {
  if (isGivenUp(job)) return { status: "given up", atMs: job.givenUpAtMs };
  if (job.lease !== undefined) return { status: "running", atMs: null };
  return { status: "waiting", atMs: job.dueAtMs };
}
