/** Which messages of a topic's file still count. */

import { tombstoneIdPrefix } from "../../../history/log/gaps.js";
import type { Position } from "../../../history/position.js";
import type { StreamEntry } from "../../../history/stored/stream-link.js";
import { type HistoryLimits, idsPerMessage } from "../../../options/history-limits.js";
import type { Batch, StoredMessage } from "./lines.js";

/** A file has more than a client can ask for, so that a burst doesn't look like a loss to a node that follows the topic. */
const TOPIC_BYTES_FACTOR = 2;

const BYTES_PER_BASE64_CHARACTER = 3 / 4;

function endOf({ first, messages }: Batch): Position {
  return { epoch: first.epoch, offset: first.offset + messages.length - 1 };
}

/** The content of a file's successor. Ids outlive their messages, so that a retried push doesn't bring its message back. */
export function retain(
  base: Position,
  batches: readonly Batch[],
  limits: HistoryLimits,
  nowMs: number,
): { readonly base: Position; readonly batches: readonly Batch[] } {
  const kept: Batch[] = [];
  let idsLeft = limits.messages * idsPerMessage;
  let bytesLeft = limits.topicBytes * TOPIC_BYTES_FACTOR;

  function keep([id, data]: StoredMessage): StoredMessage {
    if (bytesLeft < 0 || data === undefined) return [id];

    bytesLeft = id.startsWith(tombstoneIdPrefix) ? -1 : bytesLeft - data.length * BYTES_PER_BASE64_CHARACTER;
    return [id, data];
  }

  for (const batch of batches.toReversed()) {
    if (idsLeft <= 0 || batch.timeMs < nowMs - limits.ttlMs)
      return { base: endOf(batch), batches: kept.reverse() };

    kept.push({ ...batch, messages: batch.messages.toReversed().map(keep).reverse() });
    idsLeft -= batch.messages.length;
  }
  return { base, batches: kept.reverse() };
}

/** The messages after an offset, or only those after the last one that has expired or was dropped. */
export function entriesAfter(
  offset: number,
  base: Position,
  batches: readonly Batch[],
  expiredBeforeMs: number,
): StreamEntry[] {
  let entries: StreamEntry[] = [];
  let before = base.epoch;

  for (const { timeMs, first, messages } of batches) {
    for (const [index, [id, data]] of messages.entries()) {
      const at = { epoch: first.epoch, offset: first.offset + index };

      if (at.offset <= offset || data === undefined || timeMs < expiredBeforeMs) entries = [];
      else entries.push({ before, at, id, data: Buffer.from(data, "base64") });
      before = first.epoch;
    }
  }
  return entries;
}
