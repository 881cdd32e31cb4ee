import type { MemberInfo, RoomHead, RoomMember } from "../record.js";
import type { Member } from "../room-types.js";
import { deepFreeze } from "../state/plain-json.js";

/** In the order of their entry. */
export function membersOf(record: RoomHead | undefined): readonly RoomMember[] {
  return record?.members ?? [];
}

export function connectedMember(id: string, info: MemberInfo): RoomMember {
  return { id, info, leaveAtMs: undefined, postponements: 0 };
}

export function isConnectedAt({ info }: RoomMember, process: string): boolean {
  return info.processes.includes(process);
}

export function withConnection(member: RoomMember, process: string): RoomMember {
  if (isConnectedAt(member, process)) return member;

  const { id, info } = member;
  return connectedMember(id, { ...info, processes: [...info.processes, process] });
}

/** `leaveAtMs` applies if the member has no connection left. */
export function withoutConnection(member: RoomMember, process: string, leaveAtMs: number): RoomMember {
  if (!isConnectedAt(member, process)) return member;

  const processes = member.info.processes.filter((other) => other !== process);
  const info = { ...member.info, processes };
  return processes.length === 0 ? { ...member, info, leaveAtMs } : { ...member, info };
}

const visibles = new WeakMap<MemberInfo, Member>();

/** Frozen, and the same object for each call, so that a callback can compare members with `===`. */
export function visibleOf({ id, info }: RoomMember): Member {
  const known = visibles.get(info);
  if (known !== undefined) return known;

  const { user, assigns, processes } = info;
  const visible = { id, ...(user !== undefined && { user }), assigns, isConnected: processes.length > 0 };
  visibles.set(info, deepFreeze(visible));
  return visible;
}

/** Whether a member has the user and the assigns of this result of `identityOf`. */
export function hasIdentity({ info: { user, assigns } }: RoomMember, identity: string): boolean {
  return JSON.stringify({ user, assigns }) === identity;
}

/** The memory of the members of a record. */
export function heapBytesOfMembers(record: RoomHead | undefined): number {
  return HEAP_BYTES_PER_BYTE * bytesOfMembers(membersOf(record));
}

const HEAP_BYTES_PER_BYTE = 4;

/** What members take of their record. */
export function bytesOfMembers(members: Iterable<RoomMember>): number {
  let bytes = 0;
  for (const { info } of members) bytes += MEMBER_BYTES + info.bytes;
  return bytes;
}

/** The bytes of a member with two processes, beside its user and assigns. */
const MEMBER_BYTES = 180;
