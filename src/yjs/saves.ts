/** The option `save` of a document: an edit sets a timer, which starts a task. */

import type { Room, Task } from "../rooms/room-types.js";
import type { DocumentState, StoredChannel } from "./document-state.js";
import { docOf } from "./protocol.js";
import { withMemory } from "./save-memory.js";
import type { DocumentOptions } from "./with-document.js";

/** The time from the first unsaved edit until `save` is called. */
const SAVE_AFTER_MS = 2_000;

/**
 * After this time, an edit starts a new save, because the previous one may have hung or been given up. `givenUp` would report the second
 * case, but a channel has only one such callback, and the application may need it.
 */
const SAVE_MS_MAX = 60_000;

const names = { timer: "doc_save_due", task: "doc_save", lastTask: "doc_last_save" } as const;

const untilSaved = { retryMs: Number.POSITIVE_INFINITY };

/** Adds the timer and the tasks even without `save`, because a room may have them from an earlier deploy. */
export function withSaves(channel: StoredChannel, { save, idleMs }: DocumentOptions): StoredChannel {
  const saveCopy = ({ topic, state, signal }: Task<DocumentState, object>): Promise<unknown> =>
    withMemory(state.heapBytes ?? 0, async () => {
      signal.throwIfAborted();
      await save?.(topic, docOf(state));
    });

  const saving = channel
    .timer(names.timer, untilSaved, (room) => room.start(names.task))
    .task(names.lastTask, untilSaved, saveCopy)
    .task(names.task, untilSaved, async (task) => {
      await saveCopy(task);

      await task.update((room) => {
        room.state.isSaving = false;
        if (save === undefined) return;

        room.state.unsavedEdits -= task.state.unsavedEdits;
        if (room.state.unsavedEdits > 0) scheduleSave(room);
      });
    });
  if (save === undefined || idleMs === undefined) return saving;

  // A room with a timer or a task is not idle. So these edits are older than the option `save`, or their save was given up.
  return saving.idle((room) => {
    if (room.state.unsavedEdits > 0) room.start(names.lastTask);
  });
}

/** Does nothing while a save is under way, so that saves do not pile up. */
export function scheduleSave(room: Room<DocumentState, object>): void {
  const { isSaving, savingSinceMs = 0 } = room.state;
  if (isSaving && room.now < savingSinceMs + SAVE_MS_MAX) return;

  room.state.isSaving = true;
  room.state.savingSinceMs = room.now;
  room.after(SAVE_AFTER_MS, names.timer);
}
