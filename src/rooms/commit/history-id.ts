import { BOUNDARY_EVENT, boundaryId, endingOfBoundary, parseEnding } from "../../history/boundaries.js";
import type { HistoryBroadcast, RoomHead } from "../record.js";

/** Each commit writes them. A node that is late by more rooms relies on their boundaries. */
const FOLLOWS_MAX = 8;

/** Where a broadcast stands among those of its room. */
export interface Place {
  /** The version of its commit. */
  readonly version: number;
  /** Its index in that commit. */
  readonly index: number;
}

/** The id of a room's broadcast in the history. It is the same on whichever node sends the broadcast, so the history keeps it once. */
export function historyIdOf({ version, index }: Place, tag: string): string {
  return `room#${tag}#${version}#${index}`;
}

/** Undefined if the message with this id does not come from a commit. */
export function placeOf(historyId: string): Place | undefined {
  const [, version, index] = /^room#[a-z0-9-]+#(\d+)#(\d+)$/.exec(historyId) ?? [];
  if (version !== undefined) return { version: Number(version), index: Number(index) };

  const ending = endingOfBoundary(historyId, "end");
  return ending && placeOfEnd(ending.version);
}

/** The boundary follows the broadcasts of a room's last commit. */
export function placeOfEnd(version: number): Place {
  return { version, index: Number.MAX_SAFE_INTEGER };
}

/** Negative if `a` comes first. */
export function comparePlaces(a: Place, b: Place): number {
  return a.version - b.version || a.index - b.index;
}

export function boundaryOf(kind: "end" | "next", ending: string): HistoryBroadcast {
  return { event: BOUNDARY_EVENT, payload: {}, historyId: boundaryId(kind, ending) };
}

/** The `follows` of the room that continues or replaces a record. */
export function followsAfter(base: Pick<RoomHead, "ending" | "follows"> | undefined): RoomHead["follows"] {
  if (base?.ending === undefined) return base?.follows;
  return [...(base.follows ?? []), parseEnding(base.ending).instance].slice(-FOLLOWS_MAX);
}
