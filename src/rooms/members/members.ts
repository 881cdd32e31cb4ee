/**
 * The members of a room. The record holds each as a job: the timer of its leave, which is never due while the member is connected. A
 * node of 0.3.0 drops the fields of a record that it does not know, but keeps such jobs as they are.
 */

import { type Job, NEVER_MS, type RoomHead, type StoredMember } from "../record.js";
import { deepFreeze } from "../state/plain-json.js";

/** Its key is the id of the member. */
export interface MemberJob extends Job {
  readonly member: StoredMember;
}

/** A member as the application sees it. */
export interface VisibleMember {
  readonly id: string;
  readonly user?: string;
  readonly assigns: object;
  readonly isConnected: boolean;
}

export function isMemberJob(job: Job): job is MemberJob {
  return job.member !== undefined;
}

/** In the order of their entry. */
export function membersOf(record: RoomHead | undefined): MemberJob[] {
  return record?.jobs.filter(isMemberJob) ?? [];
}

export function connectedMember(id: string, member: StoredMember): MemberJob {
  return { name: "phx_member", key: id, dueAtMs: NEVER_MS, attempts: 0, member };
}

export function isConnectedAt({ member }: MemberJob, process: string): boolean {
  return member.processes.includes(process);
}

export function withConnection(job: MemberJob, process: string): MemberJob {
  if (isConnectedAt(job, process)) return job;
  return connectedMember(job.key, { ...job.member, processes: [...job.member.processes, process] });
}

/** `leaveAtMs` counts if the member has no connection left. */
export function withoutConnection(job: MemberJob, process: string, leaveAtMs: number): MemberJob {
  if (!isConnectedAt(job, process)) return job;

  const processes = job.member.processes.filter((other) => other !== process);
  const dueAtMs = processes.length === 0 ? leaveAtMs : job.dueAtMs;
  return { ...job, dueAtMs, member: { ...job.member, processes } };
}

const visibles = new WeakMap<StoredMember, VisibleMember>();

/** Frozen, and the same object for each call, so that a callback can compare members with `===`. */
export function visibleOf({ key: id, member }: MemberJob): VisibleMember {
  const known = visibles.get(member);
  if (known !== undefined) return known;

  const { user, assigns, processes } = member;
  const visible = { id, ...(user !== undefined && { user }), assigns, isConnected: processes.length > 0 };
  visibles.set(member, deepFreeze(visible));
  return visible;
}

/** The memory of the members of a record. */
export function heapBytesOfMembers(record: RoomHead | undefined): number {
  return HEAP_BYTES_PER_BYTE * bytesOfMembers(membersOf(record));
}

const HEAP_BYTES_PER_BYTE = 4;

/** What members take of their record. */
export function bytesOfMembers(members: Iterable<MemberJob>): number {
  let bytes = 0;
  for (const { member } of members) bytes += MEMBER_BYTES + member.bytes;
  return bytes;
}

/** Of a member with two processes, beside its user and assigns. */
const MEMBER_BYTES = 180;
