/**
 * The format of a batch. Each message has a byte of flags, the length of its name in two bytes and that of its data in four, and then
 * both. Joined batches are a batch again. Names are ASCII.
 */

import type { BrokerMessage } from "../../shared/driver.js";

const HEAD_BYTES = 7;
const IS_COPY = 1;

export function encodedBytes({ name, data }: BrokerMessage): number {
  return HEAD_BYTES + name.length + data.length;
}

export function encodeBatch(messages: readonly BrokerMessage[]): Buffer {
  const batch = Buffer.allocUnsafe(messages.reduce((bytes, message) => bytes + encodedBytes(message), 0));
  let at = 0;

  for (const { name, data, isCopy } of messages) {
    at = batch.writeUInt8(isCopy ? IS_COPY : 0, at);
    at = batch.writeUInt16BE(name.length, at);
    at = batch.writeUInt32BE(data.length, at);
    at += batch.write(name, at, "latin1");
    batch.set(data, at);
    at += data.length;
  }
  return batch;
}

/** The data of the messages are views of the batch. Throws a `RangeError` if it is cut off. */
export function* decodeBatch(batch: Buffer): Iterable<BrokerMessage> {
  for (let at = 0; at < batch.length; ) {
    const nameAt = at + HEAD_BYTES;
    const dataAt = nameAt + batch.readUInt16BE(at + 1);
    const endAt = dataAt + batch.readUInt32BE(at + 3);
    if (endAt > batch.length) throw new RangeError("a batch of messages is damaged");

    yield {
      name: batch.toString("latin1", nameAt, dataAt),
      data: batch.subarray(dataAt, endAt),
      isCopy: (batch.readUInt8(at) & IS_COPY) !== 0,
    };
    at = endAt;
  }
}
