import type { Entry } from "../log/message-log.js";
import { isSamePosition, type Position } from "../position.js";

/** Consecutive entries of a log. */
export interface Segment {
  /** The position before the first entry. */
  readonly after: Position;
  readonly entries: readonly Entry[];
}

/** The entries that continue a log which ends at `position`. Undefined when the position is not part of the segment. */
export function entriesAfter({ after, entries }: Segment, position: Position): readonly Entry[] | undefined {
  if (isSamePosition(after, position)) return entries;

  const known = position.offset - after.offset;
  return entries[known - 1]?.epoch === position.epoch ? entries.slice(known) : undefined;
}

/** The position of the last entry. */
export function endOf({ after, entries }: Segment): Position {
  return { epoch: entries.at(-1)?.epoch ?? after.epoch, offset: after.offset + entries.length };
}
