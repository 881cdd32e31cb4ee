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
 * Where a position has left the log that the server has lost: at a gap, because the server still has what came before that. Of several
 * gaps, the first one hides no later message, and the last one shows no earlier message. Undefined if no gap explains the position.
 */
function branchPoint(log: MessageLog, lost: Position, isLimit: boolean): Position | undefined {
  const candidates = log.after(log.base.offset).slice(0, Math.max(0, lost.offset - log.base.offset));
  const gap = isLimit ? candidates.findLastIndex(isGap) : candidates.findIndex(isGap);
  // After a restore that nobody has announced, there is no gap. What has the limit's epoch still came before it.
  const lastOfEpoch = isLimit && gap < 0 ? candidates.findLastIndex(({ epoch }) => epoch === lost.epoch) : -1;
  const index = lastOfEpoch < 0 ? gap : lastOfEpoch + 1;
  if (index < 0) return undefined;

  return log.before(log.last.offset - log.base.offset - index);
}

/** What a client missed. It has not recovered if a gap follows its position, and still gets the messages on both sides. */
export function readAcrossGaps(
  log: MessageLog | undefined,
  since: string | undefined,
  isLimit = false,
): Resumed {
  const from = parseSince(since);
  const hasPosition = typeof from === "object";

  const isLost = hasPosition && log !== undefined && !log.contains(from);
  const branch = isLost ? branchPoint(log, from, isLimit) : undefined;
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
