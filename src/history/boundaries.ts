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

export interface RoomName {
  readonly instance: string;
  readonly epoch: string;
}

/** A room at its end, with the version of its last commit. */
export interface Ending extends RoomName {
  readonly version: number;
}

/** `unique` sets it apart from another end of the same room, after a restore. */
export function formatEnding({ instance, epoch, version }: Ending, unique: string): string {
  return [instance, epoch, version, unique].join("#");
}

export function parseEnding(text: string): Ending {
  const [instance = "", epoch = "", version] = text.split("#");
  return { instance, epoch, version: Number(version) };
}

export function boundaryId(kind: BoundaryKind, ending: string): string {
  return `${kind}#${ending}${SUFFIX}`;
}

export function isBoundary(id: string): boolean {
  return id.endsWith(SUFFIX);
}

/** Undefined for any message but a boundary of these kinds. */
export function endingOfBoundary(id: string, ...kinds: readonly BoundaryKind[]): Ending | undefined {
  if (!isBoundary(id)) return undefined;

  const isWanted = kinds.length === 0 || kinds.some((kind) => id.startsWith(`${kind}#`));
  return isWanted ? parseEnding(id.slice(id.indexOf("#") + 1)) : undefined;
}

/** What precedes the end of a room. Without that boundary, all messages are later. */
export function untilEnd(resumed: Resumed, instance: string): Resumed {
  const index = resumed.messages.findLastIndex(
    ({ id }) => endingOfBoundary(id, "end")?.instance === instance,
  );
  return {
    ...resumed,
    recovered: resumed.recovered && index >= 0,
    messages: resumed.messages.slice(0, Math.max(index, 0)),
  };
}

/** What follows the last boundary. A client that has missed a message before it has not recovered. */
export function afterBoundary(resumed: Resumed, isKept: (message: { id: string }) => boolean): Resumed {
  const index = resumed.messages.findLastIndex(({ id }) => endingOfBoundary(id, "end", "next"));
  const boundary = resumed.messages[index];
  if (boundary === undefined) return resumed;

  return {
    recovered: resumed.recovered && !resumed.messages.slice(0, index).some(isKept),
    messages: resumed.messages.slice(index + 1),
    position: boundary.position,
  };
}
