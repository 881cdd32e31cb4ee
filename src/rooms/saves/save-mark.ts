/** What a record says about its saves. A room is unsaved for as long as it has the job of its save. See decision 35. */

import { type RoomDefinition, SAVE_TASK, type SaveDefinition } from "../../channels/room-definition.js";
import type { Job, RoomHead, RoomRecord, SaveMark } from "../record.js";

/** The task that saves a Yjs document. Existing stores have jobs with this name. */
export const DOCUMENT_SAVE_TASK = "doc_save";

/**
 * With these keys, the task doesn't save, but checks whether a restored room equals what it loads. If it doesn't, the first check fails
 * until an operator chooses, and the second one drops the room.
 */
export const checkKeys = { hold: "phx_restored", reload: "phx_reload" } as const;

/** The `restoredAtMs` of a room that comes from a backup. It is before every restore, so the room is in doubt. */
export const FROM_BACKUP = -1;

export function isCheckKey(key: string): boolean {
  return key === checkKeys.hold || key === checkKeys.reload;
}

export function isCheck({ name, key }: Job): boolean {
  return name === SAVE_TASK && isCheckKey(key);
}

/** Whether the application's tables may be newer than this record, because the store was restored after it was written. */
export function isInDoubt(record: Pick<RoomHead, "saves" | "committedAtMs">, restoredAtMs: number): boolean {
  return (record.saves?.restoredAtMs ?? record.committedAtMs) < restoredAtMs;
}

/** A revision for a change at this time. It follows the clock, so it also rises after the store has forgotten the room. */
export function nextRevision(last: SaveMark | undefined, nowMs: number): number {
  return Math.max((last?.revision ?? 0) + 1, nowMs * 1_000);
}

/**
 * When an open room needs a job for its save although its last writer has added none: that was an operator, or code without this save.
 * Undefined if it needs none.
 */
export function unplannedSaveAtMs(
  record: RoomRecord,
  { delayMs, document }: SaveDefinition,
): number | undefined {
  const { saves, state, committedAtMs } = record;
  if (saves?.dueAtMs !== undefined) return saves.dueAtMs;

  const isPlanned = saves !== undefined && saves.restoredAtMs !== FROM_BACKUP;
  return isPlanned || document?.editsIn(state) === 0 ? undefined : committedAtMs + delayMs;
}

interface SavingNode {
  readonly definition: RoomDefinition;
  readonly restoredAtMs: number | undefined;
}

/** When a commit must plan a save or a check. A node without a save only clears the due time that an operator has set. */
export function saveWorkAtMs(
  record: RoomRecord,
  { definition, restoredAtMs }: SavingNode,
): number | undefined {
  if (definition.save === undefined || record.status !== "open") return record.saves?.dueAtMs;

  const isRestored = restoredAtMs !== undefined && isInDoubt(record, restoredAtMs);
  return isRestored ? record.committedAtMs : unplannedSaveAtMs(record, definition.save);
}
