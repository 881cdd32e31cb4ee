/**
 * The ref of a push with an id: `once:<id>`, or `late:<id>` for a retry. Phoenix only echoes it. An action's ref can have a note in front,
 * if the node has stated its terms: `#<page version>[,<after>,<from>[,<revision>,<epoch>]]:once:<id>`.
 */

import type { Ref } from "./message.js";

const ONCE = "once:";
const LATE = "late:";

/** Maximum characters of a ref with an id, without its note, because nodes store and exchange the ids. Longer refs are ordinary refs. */
const REF_LENGTH_MAX = 100;

const NOTE = /^#(\d{1,15})(?:,(\d{1,15}),(\d{1,15})(?:,(\d{1,15}),([a-z0-9.-]{1,100}))?)?:/;

/** The id of a push of `simurgh/client`: the name of the client that has made it, and a rising number. */
const NUMBERED_ID = /^([a-z0-9]{1,32})-([1-9]\d{0,14})(?:-o)?$/;

/** What a client knew of its room when it first sent a push. The push can only be in later commits. */
export interface RoomPoint {
  readonly epoch: string;
  readonly revision: number;
}

/** Where an action stands among the waiting actions that one client has made in a room. */
export interface QueuePlace {
  readonly queue: string;
  readonly number: number;
  /** The number of the action that must be handled first, or 0. */
  readonly after: number;
  /** The client has the replies to all lower numbers. */
  readonly from: number;
  /** Set if the action was sent so long ago that the room's log may have dropped its reply. */
  readonly sentAt?: RoomPoint | undefined;
}

export interface RefNote {
  /** The version of the state that the push was made for. */
  readonly pageVersion: number;
  readonly place?: QueuePlace | undefined;
}

export function refOf(id: string, isLate: boolean, note?: RefNote): string {
  const ref = (isLate ? LATE : ONCE) + id;
  if (note === undefined) return ref;

  const { pageVersion, place } = note;
  const fields = [pageVersion, place?.after, place?.from, place?.sentAt?.revision, place?.sentAt?.epoch];
  return `#${fields.filter((field) => field !== undefined)}:${ref}`;
}

export function queueAndNumberOf(id: string): Pick<QueuePlace, "queue" | "number"> | undefined {
  const [, queue, number] = NUMBERED_ID.exec(id) ?? [];
  return queue === undefined ? undefined : { queue, number: Number(number) };
}

function withoutNote(ref: string): string {
  return ref.startsWith("#") ? ref.replace(NOTE, "") : ref;
}

/** The id of a push that its client retries until it is answered; undefined for other pushes. */
export function pushIdOf(given: Ref): string | undefined {
  if (typeof given !== "string") return undefined;

  const ref = withoutNote(given);
  if (ref.length > REF_LENGTH_MAX) return undefined;
  if (ref.startsWith(ONCE)) return ref.slice(ONCE.length);
  return ref.startsWith(LATE) ? ref.slice(LATE.length) : undefined;
}

export function isLateRef(ref: Ref | undefined): boolean {
  return typeof ref === "string" && withoutNote(ref).startsWith(LATE);
}

export function noteOf(ref: Ref): RefNote | undefined {
  const match = typeof ref === "string" && ref.startsWith("#") ? NOTE.exec(ref) : null;
  if (match === null) return undefined;

  const [, pageVersion, after, from, revision, epoch] = match;
  const own = after === undefined ? undefined : queueAndNumberOf(pushIdOf(ref) ?? "");
  const sentAt = epoch === undefined ? undefined : { epoch, revision: Number(revision) };
  return {
    pageVersion: Number(pageVersion),
    place: own && { ...own, after: Number(after), from: Number(from), sentAt },
  };
}
