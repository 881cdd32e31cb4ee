/**
 * Format 2, for large rooms: the record has no state, but the name of a snapshot and the changes since. A snapshot is the state of an
 * earlier record. It is stored like a room, in one of two slots.
 */

import type { Derivation, RoomHead, RoomRecord, Slot, SnapshotName } from "../record.js";

/** The requests for one snapshot cost about as much as writing this many bytes. */
export const SNAPSHOT_REQUESTS_BYTES = 32_000;

/** A snapshot expires this long after the first change to its state. The rest of five minutes is for the rewrite. */
export const SNAPSHOT_LIFE_MS = 290_000;

const BYTES_PER_CHARACTER_MAX = 3;

export const SLOTS: readonly Slot[] = [0, 1];

/** Until then, a snapshot holds nothing that the room has deleted, and doesn't expire. */
export function hasChangedSince(
  { revision }: Pick<RoomHead, "revision">,
  { version }: Pick<SnapshotName, "version">,
): boolean {
  return revision > version;
}

/** The snapshot of `base`, if it has had the room's current state so far, and `record` changes that state or stops naming it. */
export function snapshotOutdatedBy(base: RoomRecord, record: RoomRecord): SnapshotName | undefined {
  const snapshot = base.derivation?.snapshot;
  if (snapshot === undefined || hasChangedSince(base, snapshot)) return undefined;

  const staysCurrent = record.derivation?.snapshot.tag === snapshot.tag && !hasChangedSince(record, snapshot);
  return staysCurrent ? undefined : snapshot;
}

/** The derivation after one more commit. A snapshot that `base` does not name yet has the state of `base`. */
export function derive(base: RoomRecord, snapshot: SnapshotName, addedJson: string): Derivation {
  const before = base.derivation;
  if (before?.snapshot.tag !== snapshot.tag)
    return { snapshot, snapshotState: base.state, changesJson: addedJson };

  const changesJson = joinLists(before.changesJson, addedJson);
  return { snapshot: before.snapshot, snapshotState: before.snapshotState, changesJson };
}

function joinLists(firstJson: string, secondJson: string): string {
  if (firstJson === "[]") return secondJson;
  return secondJson === "[]" ? firstJson : `${firstJson.slice(0, -1)},${secondJson.slice(1)}`;
}

/** Each commit writes all changes since the snapshot again. A new snapshot is due when that has cost as much as a snapshot does. */
export function isSnapshotDue(
  { snapshot, changesJson: { length } }: Derivation,
  version: number,
  stateBytes: number,
): boolean {
  const writtenBytes = (length * (version - snapshot.version)) / 2;
  return writtenBytes > stateBytes + SNAPSHOT_REQUESTS_BYTES || isTooLong(length, stateBytes);
}

/**
 * Whether a new snapshot would save bytes if all commits had changes of this length. It serves until the changes are too long, and each
 * commit writes half of that on average.
 */
export function isSnapshotWorthwhile(length: number, stateBytes: number): boolean {
  const lengthMax = stateBytes / BYTES_PER_CHARACTER_MAX;
  const commits = lengthMax / length;
  return (stateBytes + SNAPSHOT_REQUESTS_BYTES) / commits + lengthMax / 2 < stateBytes;
}

/** Changes of this length could have more bytes than the state. */
export function isTooLong(length: number, stateBytes: number): boolean {
  return length * BYTES_PER_CHARACTER_MAX > stateBytes;
}

/**
 * The tag of a slot has three parts: how often the slot was written, the tag of the record whose state it has, and an id of this write.
 * So a writer learns all that it needs without reading the snapshot.
 */
export function nextSlotTag(replaced: string | undefined, recordTag: string, id: string): string {
  return `${slotVersionOf(replaced) + 1}-${recordTag}-${id}`;
}

export function slotVersionOf(slotTag: string | undefined): number {
  return slotTag === undefined ? 0 : Number.parseInt(slotTag, 10);
}

export function isSnapshotOf(slotTag: string, recordTag: string): boolean {
  return slotTag.startsWith(`${slotVersionOf(slotTag)}-${recordTag}-`);
}
