import type { Proposal } from "../commit/next-commit.js";
import type { RoomRecord } from "../record.js";
import type { RoomHost } from "../room-host.js";
import { sizeOf } from "../state/state-size.js";
import type { RoomStore } from "../store.js";
import type { RoomStorage } from "./room-storage.js";
import { FORMAT_AGE_MS_MAX } from "./store-format.js";

/**
 * A state of up to this size stays in its record. Above it, snapshots write far fewer bytes for about the same CPU time. The limit is
 * higher for a store in this process, where writes are free and snapshots take memory.
 */
const SMALL_STATE_BYTES = { outside: 2_500, inProcess: 16_000 };

export function isLarge({ status, state }: RoomRecord, { heapBytes }: RoomStore): boolean {
  const smallBytes = heapBytes === undefined ? SMALL_STATE_BYTES.outside : SMALL_STATE_BYTES.inProcess;
  return status === "open" && sizeOf(state).jsonBytes > smallBytes;
}

/** Whether a room's snapshots are of no use after a commit. They can have data that the application has deleted. */
export function dropsSnapshots(base: RoomRecord, record: RoomRecord, store: RoomStore): boolean {
  if (base.derivation !== undefined) return record.derivation === undefined;

  // A writer may have stored a snapshot, and died before its record.
  return isLarge(base, store) && !isLarge(record, store);
}

/** The next record of a large room: in format 2 if the store allows that and it is cheaper, and otherwise as it is. */
export async function inStoreFormat(
  base: RoomRecord,
  { record, changes }: Proposal,
  storage: RoomStorage,
  { context, format, store }: Pick<RoomHost, "context" | "format" | "store">,
): Promise<RoomRecord> {
  // Snapshots would take further memory. A room that has one keeps to its two slots.
  if (base.derivation === undefined && context.memory.isFull(store)) return record;

  await format.refresh(FORMAT_AGE_MS_MAX);
  if (!format.writesChanges) return record;

  const derived = await storage.asChanges(base, record, changes);
  // A switch to format 1 finds rooms by their snapshots. It has missed this room if the node was frozen before it stored one.
  await format.refresh(FORMAT_AGE_MS_MAX);
  return format.writesChanges ? derived : record;
}
