/**
 * A boundary is a place in a topic's history at which a room has ended, or the next one has begun. Its clients read nothing before it.
 *
 * A channel's message can still land after it: from a slow node, or from one that hasn't heard of the end. So such a message names its room,
 * and a boundary names the room that has ended.
 */

import type { Resumed } from "./log/replay.js";

export const BOUNDARY_EVENT = "phx_boundary";

/**
 * - `end`: the room has ended.
 * - `next`: the next room has begun, or the ended one was removed. It hides what the server has broadcast since the end.
 * - `late`: follows a message that has landed after the others, and outlives it in the history. It hides nothing but that room's messages.
 */
export type BoundaryKind = "end" | "next" | "late";

/** A boundary is never replayed, like all messages whose id ends with `!live`. */
const SUFFIX = "!boundary!live";

/** `ending` is the room's instance, `#`, and a text that makes the id unique. */
export function boundaryId(kind: BoundaryKind, ending: string): string {
  return `${kind}#${ending}${SUFFIX}`;
}

export function instanceOf(ending: string): string {
  return ending.slice(0, ending.indexOf("#"));
}

export function isBoundary(id: string): boolean {
  return id.endsWith(SUFFIX);
}

/** False for `late`, which a node also appends if it mistakes a restored room for an ended one. */
export function isBetweenRooms(id: string): boolean {
  return isBoundary(id) && !id.startsWith("late#");
}

/** The instance that a boundary names. Undefined for any other message. */
export function roomEndedBy(id: string): string | undefined {
  return isBoundary(id) ? id.split("#")[1] : undefined;
}

/** What follows the last boundary. A client that has missed a message before it has not recovered. */
export function afterBoundary(resumed: Resumed, isKept: (message: { id: string }) => boolean): Resumed {
  const index = resumed.messages.findLastIndex(({ id }) => isBetweenRooms(id));
  const boundary = resumed.messages[index];
  if (boundary === undefined) return resumed;

  return {
    recovered: resumed.recovered && !resumed.messages.slice(0, index).some(isKept),
    messages: resumed.messages.slice(index + 1),
    position: boundary.position,
  };
}
