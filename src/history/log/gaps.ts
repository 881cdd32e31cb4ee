import { formatPosition, type Position } from "../position.js";
import type { KeptMessage } from "../store.js";
import type { Entry, MessageLog } from "./message-log.js";
import { parseSince, type Resumed, readLog } from "./replay.js";

/** Begins the id of a gap. */
export const gapIdPrefix = "gap:";

/** Begins the id of a tombstone: a gap that removes all messages before it. */
export const tombstoneIdPrefix = `${gapIdPrefix}erased:`;

/** Whether an entry is no message, but marks a place where some were erased, or may have been lost. A broadcast is never empty. */
export function isGap({ id, data }: Pick<Entry, "id" | "data">): boolean {
  return data?.length === 0 && id.startsWith(gapIdPrefix);
}

export function isTombstone(entry: Pick<Entry, "id" | "data">): boolean {
  return isGap(entry) && entry.id.startsWith(tombstoneIdPrefix);
}

/** A tombstone is appended like a message, so it reaches each copy in the order of the topic, also one that was unreachable. */
export function createTombstone(random: { bytes(count: number): Uint8Array }): KeptMessage {
  return { id: tombstoneIdPrefix + random.bytes(12).join("."), data: new Uint8Array() };
}

/**
 * Where to continue for someone whose position the server has lost: at the first gap, because the server still has what came before it.
 * Undefined if no gap explains the position.
 */
function branchPoint(log: MessageLog, lost: Position): Position | undefined {
  const index = log.after(log.base.offset).findIndex(isGap);
  const gapOffset = log.base.offset + index + 1;
  if (index < 0 || gapOffset > lost.offset) return undefined;

  return log.before(log.last.offset - gapOffset + 1);
}

/** What a client missed. It has not recovered if a gap follows its position, and still gets the messages on both sides. */
export function readAcrossGaps(log: MessageLog | undefined, since: string | undefined): Resumed {
  const from = parseSince(since);
  const hasPosition = typeof from === "object";

  const isLost = hasPosition && log !== undefined && !log.contains(from);
  const branch = isLost ? branchPoint(log, from) : undefined;
  const read = readLog(log, branch === undefined ? since : formatPosition(branch));
  if (log === undefined || !read.messages.some(isGap)) return read;

  // The client ends up behind all gaps, so that it is told only once.
  const end = formatPosition(log.last);
  const messages = read.messages.filter((message) => !isGap(message));
  const last = messages.pop();

  return {
    recovered: read.recovered && !hasPosition,
    messages: last === undefined ? [] : [...messages, { ...last, position: end }],
    position: last === undefined ? end : read.position,
  };
}
