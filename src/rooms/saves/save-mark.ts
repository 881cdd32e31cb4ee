/** What a record says about its saves. A room is unsaved for as long as it has the job of its save. See decision 35. */

import { type RoomDefinition, SAVE_TASK, type SaveDefinition } from "../../channels/room-definition.js";
import type { Job, RoomHead, SaveMark } from "../record.js";

/** The task that saves a Yjs document. Existing stores have jobs with this name. */
export const DOCUMENT_SAVE_TASK = "doc_save";

/** With this key, the task doesn't save, but checks whether the room may. It does so until that succeeds, or an operator chooses. */
export const CHECK_KEY = "phx_restored";

/** The `restoredAtMs` of a room that comes from a backup. It is before every restore, so the room is in doubt. */
export const FROM_BACKUP = -1;

type Marked = Pick<RoomHead, "saves" | "committedAtMs">;

export function isCheck({ name, key }: Pick<Job, "name" | "key">): boolean {
  return name === SAVE_TASK && key === CHECK_KEY;
}

/** Whether the application's tables may be newer than this record, because the store was restored after it was written. */
export function isInDoubt({ saves, committedAtMs }: Marked, restoredAtMs: number): boolean {
  return (saves?.restoredAtMs ?? committedAtMs) < restoredAtMs;
}

/** A revision for a change at this time. It follows the clock, so it also rises after the store has forgotten the room. */
export function nextRevision(last: SaveMark | undefined, nowMs: number): number {
  return Math.max((last?.revision ?? 0) + 1, nowMs * 1_000);
}

/**
 * When a room needs a job for its save although its last writer has added none: that was an operator, or code without this save. Undefined
 * if it needs none.
 */
export function unplannedSaveAtMs(record: Marked, { delayMs }: SaveDefinition): number | undefined {
  return record.saves === undefined ? record.committedAtMs + delayMs : record.saves.dueAtMs;
}

/** When a commit must plan a save or a check. A node without a save only clears the due time that an operator has set. */
export function saveWorkAtMs(
  record: RoomHead,
  {
    definition,
    restoredAtMs,
  }: { readonly definition: RoomDefinition; readonly restoredAtMs: number | undefined },
): number | undefined {
  if (definition.save === undefined || record.status !== "open") return record.saves?.dueAtMs;

  const isRestored = restoredAtMs !== undefined && isInDoubt(record, restoredAtMs);
  return isRestored ? record.committedAtMs : unplannedSaveAtMs(record, definition.save);
}
