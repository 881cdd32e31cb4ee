/** The option `save` of a document. It runs like `.save(…)`, but a copy of a document needs memory, and merging it is always safe. */

import { channelWith } from "../channels/channel-definition.js";
import { type RoomDefinition, withSave } from "../channels/room-definition.js";
import { DOCUMENT_SAVE_TASK } from "../rooms/saves/save-mark.js";
import { isStateObject, valueIn } from "../rooms/state/overlay.js";
import { decodeDocument } from "./decode-document.js";
import type { DocumentState, StoredChannel } from "./document-state.js";
import { withMemory } from "./save-memory.js";
import type { DocumentOptions } from "./with-document.js";

/** The time from the first unsaved edit until `save` is called. */
const SAVE_AFTER_MS = 2_000;

const untilSaved = { retryMs: Number.POSITIVE_INFINITY };

/** Knows all jobs even without `save`, because a stored room may have them. */
export function withSaves(channel: StoredChannel, { save }: DocumentOptions): StoredChannel {
  const saveCopy = async (topic: string, state: DocumentState): Promise<void> =>
    void (await save?.(topic, decodeDocument(state)));

  // A node of 0.7 plans no save while `isSaving` is set, so whoever takes over its timer or task must clear that.
  const withStoredJobs = channel
    .timer("doc_save_due", endSaving)
    .task("doc_last_save", untilSaved, ({ topic, state }) =>
      withMemory(state.heapBytes ?? 0, () => saveCopy(topic, state)),
    );
  if (save === undefined) return withStoredJobs.task(DOCUMENT_SAVE_TASK, (task) => task.update(endSaving));

  const { callbacks } = withStoredJobs;
  // The channel has state.
  const room = withSave(callbacks.room as RoomDefinition, {
    task: DOCUMENT_SAVE_TASK,
    delayMs: SAVE_AFTER_MS,
    run: ({ topic, state }) => saveCopy(topic, asDocument(state)),
    document: {
      editsIn: (state) => (isStateObject(state) ? Number(valueIn(state, "unsavedEdits") ?? 1) : 0),

      async inTurn(task, attempt) {
        const { heapBytes = 0, isSaving } = asDocument(task.state);
        await withMemory(heapBytes, attempt);
        if (isSaving) await task.update(({ state }) => endSaving({ state: asDocument(state) }));
      },
    },
  });
  return channelWith({ ...callbacks, room }) as unknown as StoredChannel; // Only the save is new.
}

function endSaving({ state }: { readonly state: DocumentState }): void {
  state.isSaving = false;
}

function asDocument(state: unknown): DocumentState {
  return state as DocumentState; // The room is that of a document.
}
