/** The option `save` of a document. It runs like `.save(…)`, but a copy of a document needs memory, and merging it is always safe. */

import { channelWith } from "../channels/channel-definition.js";
import { type RoomDefinition, withSave } from "../channels/room-definition.js";
import { DOCUMENT_SAVE_TASK } from "../rooms/saves/save-mark.js";
import type { Json } from "../shared/json.js";
import type { DocumentState, StoredChannel } from "./document-state.js";
import { docOf } from "./protocol.js";
import { withMemory } from "./save-memory.js";
import type { DocumentOptions } from "./with-document.js";

/** The time from the first unsaved edit until `save` is called. */
const SAVE_AFTER_MS = 2_000;

const untilSaved = { retryMs: Number.POSITIVE_INFINITY };

/** Knows all jobs even without `save`, because a stored room may have them. */
export function withSaves(channel: StoredChannel, { save }: DocumentOptions): StoredChannel {
  const saveCopy = async (topic: string, state: DocumentState): Promise<unknown> =>
    save?.(topic, docOf(state));

  // A room with this timer has no mark of its saves, so the commit that fires it plans one.
  const withStoredJobs = channel
    .timer("doc_save_due", () => {})
    .task("doc_last_save", untilSaved, ({ topic, state }) =>
      inTurn(state, async () => void (await saveCopy(topic, state))),
    );
  if (save === undefined) return withStoredJobs.task(DOCUMENT_SAVE_TASK, async () => {});

  const { callbacks } = withStoredJobs;
  // The channel has state.
  const room = withSave(callbacks.room as RoomDefinition, {
    task: DOCUMENT_SAVE_TASK,
    delayMs: SAVE_AFTER_MS,
    merges: true,
    run: ({ topic, state }) => saveCopy(topic, asDocument(state)),
    inTurn: (state, attempt) => inTurn(asDocument(state), attempt),
  });
  return channelWith({ ...callbacks, room }) as unknown as StoredChannel; // Only the save is new.
}

function inTurn({ heapBytes = 0 }: DocumentState, attempt: () => Promise<void>): Promise<void> {
  return withMemory(heapBytes, attempt);
}

function asDocument(state: Json): DocumentState {
  return state as unknown as DocumentState; // The room is that of a document.
}
