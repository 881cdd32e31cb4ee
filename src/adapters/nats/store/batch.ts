import { isTombstone } from "../../../history/log/gaps.js";
import type { Position } from "../../../history/position.js";
import { roomOf, withoutRoom, withRoom } from "../../../history/room-label.js";
import type { StreamEntry } from "../../../history/stored/stream-link.js";
import type { HeadAndBody } from "./head-and-body.js";
import type { StreamMessage } from "./stream.js";

export interface NewMessage {
  readonly id: string;
  readonly data: Buffer;
}

/** Each message whose data follows a head. The label of its id stands apart, because writers compare ids without it. */
export type MessageList = readonly (readonly [id: string, bytes: number, room?: string])[];

/** Describes a batch of messages of one topic. Their data follows it. */
export interface BatchHead {
  readonly messages: MessageList;
  /** The position after the batch. All its messages have this epoch. */
  readonly last: Position;
  /** The epoch of the position before the batch. */
  readonly before: string;
  /** If the store has another epoch, it may have lost batches after this one. */
  readonly storeEpoch: string;
  readonly atMs: number;
  /** The node that has written the batch, if it also writes for others. */
  readonly writer?: string | undefined;
  /** In the batch of a tombstone: the latest ids before it, so that a retried push does not bring its message back. */
  readonly erasedIds?: readonly string[];
  /** The sequence of the batch before, or 0. */
  readonly previous: number;
  /** The sequences of the oldest batches whose messages, and whose ids, are within the limits. 0: this batch. */
  readonly replayFrom: number;
  readonly idsFrom: number;
}

/** One JetStream message of the history. */
export type Batch = StreamMessage<BatchHead>;

/** What an entry of a {@link MessageList} needs beside its id. */
const LENGTH_AND_PUNCTUATION_BYTES = 16;

export function listOf(messages: readonly NewMessage[]): MessageList {
  return messages.map(({ id, data }) => {
    const room = roomOf(id);
    return room === undefined ? [id, data.length] : [withoutRoom(id), data.length, room];
  });
}

/** Copies the data, because the body can be part of a large buffer. */
export function messagesOf(list: MessageList, body: Buffer): NewMessage[] {
  let end = 0;

  return list.map(([id, bytes, room]) => {
    end += bytes;
    return { id: withRoom(id, room), data: Buffer.from(body.subarray(end - bytes, end)) };
  });
}

/** The bytes that a message adds to a batch. */
export function sizeOf({ id, data }: NewMessage): number {
  return Buffer.byteLength(JSON.stringify(id)) + data.length + LENGTH_AND_PUNCTUATION_BYTES;
}

/** As many of the first messages as fit into a size. */
export function fitting(messages: readonly NewMessage[], bytesMax: number): readonly NewMessage[] {
  let bytes = 0;

  const firstTooMany = messages.findIndex((message) => {
    bytes += sizeOf(message);
    return bytes > bytesMax;
  });
  return firstTooMany < 0 ? messages : messages.slice(0, firstTooMany);
}

/** The first messages that can share a batch. A tombstone has its own, because JetStream removes only whole batches. */
export function nextBatchOf(messages: readonly NewMessage[], bytesMax: number): readonly NewMessage[] {
  const first = fitting(messages, bytesMax);
  const tombstoneAt = first.findIndex(isTombstone);
  return tombstoneAt < 0 ? first : first.slice(0, Math.max(tombstoneAt, 1));
}

/** The offset before the first message of a batch. */
export function startOf({ last, messages }: BatchHead): number {
  return last.offset - messages.length;
}

export function entriesOf({ head, body }: HeadAndBody<BatchHead>): StreamEntry[] {
  const { epoch } = head.last;

  return messagesOf(head.messages, body).map(({ id, data }, index) => ({
    before: index === 0 ? head.before : epoch,
    at: { epoch, offset: startOf(head) + index + 1 },
    id,
    data,
  }));
}
