/** How an update of a client or of the server gets into the room. */

import { RoomChange } from "../rooms/commit/room-change.js";
import type { Room } from "../rooms/room-types.js";
import { error, type Reply } from "../shared/result.js";
import type { CheckedUpdate } from "./check-update.js";
import { decodeDocument } from "./decode-document.js";
import { documentBytesMax, heapBytesOf } from "./decoded-size.js";
import { append, compact, type DocumentState, type StoredUpdates } from "./document-state.js";
import { containsBase, type EditBase } from "./edit-base.js";
import { schedulePurge } from "./purges.js";

/** Nodes of different releases call each other's actions by these names. */
export const actions = { append: "doc_append", open: "doc_open" } as const;

/** The payload of `actions.append`. */
export type Edit = CheckedUpdate & {
  readonly mustCompact: boolean;
  /** Missing in the edit of a client, which sends whatever the room lacks. */
  readonly base?: EditBase;
};

const tooLarge = error({ reason: "document too large" });
const replaced = error({ reason: "document replaced" });

export async function storeUpdate(
  checked: CheckedUpdate,
  callAppend: (edit: Edit) => Promise<Reply>,
): Promise<Reply> {
  if (checked.heapBytes === Number.POSITIVE_INFINITY) return tooLarge;

  const reply = await callAppend({ ...checked, mustCompact: false });
  if (!isTooLarge(reply)) return reply;

  // Only the room knows its limit. Without a compaction, a full document could not even shrink.
  const secondReply = await callAppend({ ...checked, mustCompact: true });
  return isTooLarge(secondReply) ? tooLarge : secondReply;
}

function isTooLarge({ response }: Reply): boolean {
  return Object(response).reason === "state too large";
}

/** Returns a refusal if the document was replaced, or would take too much memory. The action must return it, which undoes the changes. */
export function appendEdit(
  room: Room<DocumentState, object>,
  { update, deletedLength, heapBytes, mustCompact, base }: Edit,
): Reply | undefined {
  const { state } = room;
  if (base !== undefined && !containsBase(state, base)) return replaced;

  const estimate = state.heapBytes ?? heapBytesOf(decodeDocument(state));
  const stateBefore = rememberUpdates(state);
  state.heapBytes = estimate + heapBytes;
  append(state, update, deletedLength);
  state.unsavedEdits++;

  const needsMeasuring = state.heapBytes > documentBytesMax && !isCompact(state);
  if (mustCompact || needsMeasuring) compact(state);

  // A document that was loaded above the limit can still shrink.
  // Its earlier size is measured, because a stored estimate is too low if release 0.6 has edited the room.
  if (state.heapBytes > documentBytesMax && state.heapBytes > heapBytesOf(decodeDocument(stateBefore()))) {
    RoomChange.loggerOf(room).warn("room refused a change", {
      topic: room.topic,
      limit: "memory of a decoded document",
      max: documentBytesMax,
      fix: "give the nodes more memory, or copy the content into a new document",
    });
    return tooLarge;
  }

  if (deletedLength > 0) schedulePurge(room);
  return undefined;
}

/** Copies nothing until it's asked. Both lists only grow at their ends, or are replaced. */
function rememberUpdates({ merged, updates }: StoredUpdates): () => StoredUpdates {
  const lengths = { merged: merged.length, updates: updates.length };
  return () => ({ merged: merged.slice(0, lengths.merged), updates: updates.slice(0, lengths.updates) });
}

function isCompact({ merged, updates }: DocumentState): boolean {
  return merged.length + updates.length === 1;
}
