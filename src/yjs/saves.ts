/** The option `save` of a document: an edit sets a timer, which starts a task. */

import type { Channel } from "../channels/channel-definition.js";
import type { Room, RoomTypes } from "../rooms/room-types.js";
import type { DocumentState } from "./document-state.js";
import { docOf } from "./protocol.js";
import type { DocumentOptions } from "./with-document.js";

/** The time from the first unsaved edit until `save` is called. */
const SAVE_AFTER_MS = 2_000;

const names = { timer: "doc_save_due", task: "doc_save", lastTask: "doc_last_save" } as const;

const untilSaved = { retryMs: Number.POSITIVE_INFINITY };

type Nothing = Readonly<Record<never, never>>;
type StoredChannel = Channel<
  object,
  object,
  never,
  never,
  Nothing,
  false,
  RoomTypes<DocumentState, DocumentState, Nothing>
>;

/** Adds the timer and the tasks even without `save`, because a room may have them from an earlier deploy. */
export function withSaves(channel: StoredChannel, { save, idleMs }: DocumentOptions): StoredChannel {
  const saving = channel
    .timer(names.timer, (room) => room.start(names.task))
    .task(names.lastTask, untilSaved, async ({ topic, state }) => save?.(topic, docOf(state)))
    .task(names.task, untilSaved, async (task) => {
      await save?.(task.topic, docOf(task.state));

      await task.update((room) => {
        room.state.isSaving = false;
        if (save === undefined) return;

        room.state.unsavedEdits -= task.state.unsavedEdits;
        if (room.state.unsavedEdits > 0) scheduleSave(room);
      });
    });
  if (save === undefined || idleMs === undefined) return saving;

  // A room with a timer or a task is not idle. So these edits are from before the application had `save`.
  return saving.idle((room) => {
    if (room.state.unsavedEdits > 0) room.start(names.lastTask);
  });
}

/** Does nothing while a save is under way, so that two saves never overlap. */
export function scheduleSave(room: Room<DocumentState, object>): void {
  if (room.state.isSaving) return;

  room.state.isSaving = true;
  room.after(SAVE_AFTER_MS, names.timer);
}
