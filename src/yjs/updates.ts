/** How an update of a client or of the server gets into the room. */

import type { Room } from "../rooms/room-types.js";
import { error, type Reply } from "../shared/result.js";
import type { CheckedUpdate } from "./check-update.js";
import { append, compact, type DocumentState } from "./document-state.js";
import { schedulePurge } from "./purges.js";

/** Nodes of different releases call each other's actions by these names. */
export const actions = { append: "doc_append", open: "doc_open" } as const;

/** The payload of `actions.append`. */
export type Edit = CheckedUpdate & { readonly mustCompact: boolean };

export async function storeUpdate(
  checked: CheckedUpdate,
  callAppend: (edit: Edit) => Promise<Reply>,
): Promise<Reply> {
  const reply = await callAppend({ ...checked, mustCompact: false });
  if (!isTooLarge(reply)) return reply;

  // Only the room knows its limit. Without a compaction, a full document could not even shrink.
  const secondReply = await callAppend({ ...checked, mustCompact: true });
  return isTooLarge(secondReply) ? error({ reason: "document too large" }) : secondReply;
}

function isTooLarge({ response }: Reply): boolean {
  return Object(response).reason === "state too large";
}

export function appendEdit(
  room: Room<DocumentState, object>,
  { update, deletedLength, mustCompact }: Edit,
): void {
  append(room.state, update, deletedLength);
  room.state.unsavedEdits++;

  if (mustCompact) compact(room.state);
  if (deletedLength > 0) schedulePurge(room);
}
