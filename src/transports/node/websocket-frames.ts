import { Buffer } from "node:buffer";
import type { Frame, FrameBatch } from "../../channels/frame.js";

const FIN_TEXT = 0x81;
const FIN_BINARY = 0x82;
const FIN_CLOSE = 0x88;
const COMPRESSED = 0x40;

/** Returns the frame with its RFC 6455 header. The result is cached in the frame. */
export function wireOf(frame: Frame): Uint8Array {
  frame.wire ??= encodeWire(frame);
  return frame.wire;
}

/** Returns a new frame with its header. `compressed` is its content if the client shall decompress it. */
export function encodeWire(frame: Frame, compressed?: Uint8Array): Buffer {
  const content = compressed ?? frame.binary ?? frame.text ?? "";
  const length = compressed?.length ?? frame.byteLength;
  const headerLength = length < 126 ? 2 : length < 65_536 ? 4 : 10;

  const wire = Buffer.allocUnsafe(headerLength + length);
  const kind = frame.binary === undefined ? FIN_TEXT : FIN_BINARY;
  wire[0] = compressed === undefined ? kind : kind | COMPRESSED;

  if (headerLength === 2) {
    wire[1] = length;
  } else if (headerLength === 4) {
    wire[1] = 126;
    wire.writeUInt16BE(length, 2);
  } else {
    wire[1] = 127;
    wire.writeBigUInt64BE(BigInt(length), 2);
  }

  if (typeof content === "string") wire.write(content, headerLength, "utf8");
  else wire.set(content, headerLength);
  return wire;
}

/** Returns all frames of a batch with their headers. The result is cached in the batch. */
export function wireOfBatch(batch: FrameBatch): Uint8Array {
  batch.wire ??= Buffer.concat(batch.frames.map(wireOf));
  return batch.wire;
}

/** `reason` MUST fit into a close frame. */
export function closeFrame(code: number, reason: string): Buffer {
  const text = Buffer.from(reason);
  return Buffer.concat([Buffer.of(FIN_CLOSE, 2 + text.length, code >> 8, code & 0xff), text]);
}
