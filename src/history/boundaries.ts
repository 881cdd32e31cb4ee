/** A boundary is a place in a topic's history at which a room has ended, or the next one has begun. Its clients read nothing before it. */

import type { Resumed } from "./log/replay.js";

/** A boundary is never replayed, like all messages whose id ends with `!live`. */
const SUFFIX = "!boundary!live";

/** Ends the id of a message that a channel has broadcast after its room ended. It may follow both boundaries, so it is hidden by itself. */
export const AFTER_END = "!ended";

export const BOUNDARY_EVENT = "phx_boundary";

export function boundaryId(name: string): string {
  return name + SUFFIX;
}

export function isBoundary(id: string): boolean {
  return id.endsWith(SUFFIX);
}

/** What follows the last boundary. A client that has missed a message before it has not recovered. */
export function afterBoundary(resumed: Resumed, isKept: (message: { id: string }) => boolean): Resumed {
  const index = resumed.messages.findLastIndex(({ id }) => isBoundary(id));
  const boundary = resumed.messages[index];
  if (boundary === undefined) return resumed;

  return {
    recovered: resumed.recovered && !resumed.messages.slice(0, index).some(isKept),
    messages: resumed.messages.slice(index + 1),
    position: boundary.position,
  };
}
