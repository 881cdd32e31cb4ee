import type { Json } from "../shared/json.js";
import type { Change } from "./state/changes.js";
import { deepFreeze } from "./state/plain-json.js";

/** The version of what stores hold. Every later release must open records and commits of this format. */
export const ROOM_FORMAT = 1;

/** The format of records that have changes in place of the state. See `snapshots.ts`. */
export const CHANGES_FORMAT = 2;

/** A push that is repeated within this time counts once. */
export const REPEAT_WINDOW_MS = 120_000;

/** How long stores keep commits. The rest is for a repeat that waits for its turn, and for clocks that differ. */
export const LOG_MS = REPEAT_WINDOW_MS + 30_000;

/** The due time of a connected member's leave. */
export const NEVER_MS = 100_000_000_000_000;

/** All that a room is after one commit. It is immutable. Without `derivation`, this is what the store holds in format 1. */
export interface RoomRecord extends RoomHead {
  readonly state: Json;
  /** Set if the store holds the record in format 2. */
  readonly derivation?: Derivation;
}

/** Field by field, because V8 is several times slower to copy all fields but some. */
export function headOf(record: RoomHead): RoomHead {
  const { format, version, tag, status, epoch, storeEpoch, revision, stateVersion } = record;
  const { jobs, outbox, committedAtMs, expiresAtMs, lastMembers } = record;
  return {
    format,
    version,
    tag,
    status,
    epoch,
    storeEpoch,
    revision,
    stateVersion,
    jobs,
    outbox,
    committedAtMs,
    expiresAtMs,
    lastMembers,
  };
}

/** A record without its state. */
export interface RoomHead {
  readonly format: typeof ROOM_FORMAT;
  /** Counts the commits. */
  readonly version: number;
  /** Identifies the commit that wrote this record. */
  readonly tag: string;
  /** A room that has ended keeps its record for `LOG_MS`, so that a repeated push still finds its reply. */
  readonly status: "open" | "ended";
  /** Changes when the room begins anew, and after its store may have lost commits. Revisions are comparable within one epoch. See `lives.ts`. */
  readonly epoch: string;
  /** The epoch of the store at the last change of `epoch`. */
  readonly storeEpoch: string;
  /** The version of the last commit that changed the state. */
  readonly revision: number;
  /** The version that the application has given to the shape of its state. */
  readonly stateVersion: number;
  readonly jobs: readonly Job[];
  /** Broadcasts that the history has not confirmed yet. Whoever writes the room next sends them again. */
  readonly outbox: readonly HistoryBroadcast[];
  /** The time of the commit. */
  readonly committedAtMs: number;
  /** When an open room ends for being idle, or an ended room is removed. Null: never. */
  readonly expiresAtMs: number | null;
  /** Only after `room.end()`, for the views of the last state. `left`: the members that have left in the same commit. */
  readonly lastMembers?: { readonly stayed: readonly Job[]; readonly left: readonly Job[] } | undefined;
}

/** Each room has two keys for snapshots. */
export type Slot = 0 | 1;

export interface SnapshotName {
  readonly slot: Slot;
  /** The tag that the store has for the slot. */
  readonly tag: string;
  /** The version of the record whose state it has. */
  readonly version: number;
}

/** What the store holds for a room in format 2. */
export interface ChangesRecord extends Omit<RoomHead, "format"> {
  readonly format: typeof CHANGES_FORMAT;
  readonly snapshot: SnapshotName;
  readonly changes: readonly Change[];
}

/** How the state of a record in format 2 comes about. */
export interface Derivation {
  readonly snapshot: SnapshotName;
  readonly snapshotState: Json;
  readonly changes: readonly Change[];
  /** Of the changes as JSON. */
  readonly length: number;
}

/** Work that a room has to do, such as a timer or a task. Its name and key identify it. */
export interface Job {
  readonly name: string;
  readonly key: string;
  /** When a node should run it. For a task that is running, this is the end of its lease. */
  readonly dueAtMs: number;
  /** Attempts that have begun. */
  readonly attempts: number;
  /** Attempts that have thrown, or whose change was refused. Undefined: none. */
  readonly failedAttempts?: number;
  /** The latest attempts of a task, in a row, during which its node has died or frozen. Undefined: none. */
  readonly lostAttempts?: number;
  /** Why the latest failed attempt has failed. Only operators read it. */
  readonly lastError?: string | undefined;
  /** Set if the job was given up. See `given-up.ts`. */
  readonly givenUpAtMs?: number;
  /** The running attempt of a task. Only this attempt may commit. */
  readonly lease?: Lease;
  /** The node that may take a task before it is due, because a stopping node has left it the task. */
  readonly heir?: string | undefined;
  /** Set if the job is the leave of a member. See `members.ts`. */
  readonly member?: StoredMember;
  /** Set for a member that was connected when it was exported. Its waiting time begins when a node runs the job. */
  readonly isImported?: boolean;
  /** Set if the job is to hand over the last tasks of a room. Its key is the tag of the commit that has ended that room. */
  readonly last?: LastTasks;
}

export interface StoredMember {
  readonly user?: string;
  /** Those of the join with which the member has entered. */
  readonly assigns: object;
  /** Of `user` and `assigns` as JSON. */
  readonly bytes: number;
  /** The processes at which the member has a channel in the room. */
  readonly processes: readonly string[];
}

export interface LastTasks {
  readonly tasks: readonly Job[];
  /** Undefined: the state of the record that has ended the room. */
  readonly state?: Json | undefined;
  readonly stateVersion: number;
}

export interface Lease {
  readonly id: string;
  /** The process that runs the attempt. */
  readonly holder: string;
}

/** What one commit tells clients. It is the entry in the log of the room. */
export interface Commit {
  readonly format: typeof ROOM_FORMAT;
  readonly version: number;
  readonly tag: string;
  /** The tag of the commit before. Null for the first one. */
  readonly parent: string | null;
  readonly broadcasts: readonly RoomBroadcast[];
  readonly replies: readonly StoredReply[];
  /** The ids of those replies that an earlier commit has given. Their time runs from that one. */
  readonly repeated?: readonly string[] | undefined;
  /** The ids of the members that `room.remove` has removed. */
  readonly removed?: readonly string[] | undefined;
  /** By `room.end()`. */
  readonly endsRoom: boolean;
  /** By an operator. The room ends without a last state. */
  readonly erasesRoom?: boolean | undefined;
}

/** A commit without broadcasts and replies. */
export function silentCommit({ version, tag }: Pick<RoomHead, "version" | "tag">, parent?: string): Commit {
  const output = { broadcasts: [], replies: [], endsRoom: false };
  return { format: ROOM_FORMAT, version, tag, parent: parent ?? null, ...output };
}

/** The entry for a write that is no commit of a room. No lineage leads to it. */
export const EMPTY_ENTRY = JSON.stringify(silentCommit({ version: 0, tag: "" }));

export interface RoomBroadcast {
  readonly event: string;
  readonly payload: Json;
  /** Set if the event has history. The history then delivers it, with its position. */
  readonly historyId?: string;
}

export type HistoryBroadcast = Required<RoomBroadcast>;

/** The reply to an operation. A list, because a busy room stores many of them. `isRefusal`: it does not come from the application. */
export type StoredReply = readonly [id: string, status: string, response?: Json, isRefusal?: true];

/** After this time, any node sends the outbox of a room whose writer has died. */
const OUTBOX_RETRY_MS = 1_000;

/** When a room needs a node, even if no client uses it. Undefined: never. */
export function dueAtOf(record: Omit<RoomHead, "format">): number | undefined {
  const times = record.jobs.filter((job) => job.givenUpAtMs === undefined).map((job) => job.dueAtMs);
  if (record.outbox.length > 0) times.push(record.committedAtMs + OUTBOX_RETRY_MS);

  // A room with members, or with work to do, does not expire.
  if (times.length === 0) return record.expiresAtMs ?? undefined;

  const firstMs = Math.min(...times);
  return firstMs === NEVER_MS ? undefined : firstMs;
}

export function hasLastTasks({ jobs }: RoomHead): boolean {
  return jobs.some(({ last }) => last !== undefined);
}

/** Reads a record. Throws if a later release has written it in another format. */
export function parseRecord(text: string): RoomRecord | ChangesRecord {
  return toRecord(JSON.parse(text));
}

/** The same, for a text that is parsed already. */
export function toRecord(parsed: RoomRecord | ChangesRecord): RoomRecord | ChangesRecord {
  return deepFreeze(requireFormat(parsed, CHANGES_FORMAT));
}

/** Reads an entry of the log. Throws like `parseRecord`. */
export function parseCommit(text: string): Commit {
  return requireFormat(JSON.parse(text), ROOM_FORMAT);
}

function requireFormat<Stored extends { readonly format: number }>(stored: Stored, newest: number): Stored {
  if (stored.format <= newest) return stored;
  throw new Error(`the store has a room in format ${stored.format}: upgrade Simurgh on this node`);
}

/** The commits that lead to a record. */
export interface Lineage<Entry> {
  /** The oldest first. */
  readonly commits: readonly Entry[];
  /** Whether they begin right after the commit that was asked for. */
  readonly isComplete: boolean;
}

/**
 * Follows the parents from the commit `newest` back to the commit `after`, or to the first one if `after` is undefined. This leaves out
 * what else a log may contain: failed writes, and commits that the store has lost since.
 */
export function lineageOf<Entry extends Pick<Commit, "tag" | "parent">>(
  log: readonly Entry[],
  newest: string,
  after: string | undefined,
): Lineage<Entry> {
  const byTag = new Map(log.map((commit) => [commit.tag, commit]));
  const commits: Entry[] = [];

  let tag: string | undefined = newest;
  while (tag !== after && tag !== undefined) {
    const commit = byTag.get(tag);
    if (commit === undefined) break;

    commits.push(commit);
    tag = commit.parent ?? undefined;
  }

  return { commits: commits.reverse(), isComplete: tag === after };
}
