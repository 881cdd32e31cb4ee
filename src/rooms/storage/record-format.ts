import type { Proposal } from "../commit/next-commit.js";
import type { RoomRecord } from "../record.js";
import type { RoomHost } from "../room-host.js";
import { sizeOf } from "../state/state-size.js";
import type { RoomStorage } from "./room-storage.js";
import { SMALL_STATE_BYTES } from "./snapshots.js";
import { FORMAT_AGE_MS_MAX } from "./store-format.js";

export function isLarge({ status, state }: RoomRecord): boolean {
  return status === "open" && sizeOf(state).jsonBytes > SMALL_STATE_BYTES;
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
