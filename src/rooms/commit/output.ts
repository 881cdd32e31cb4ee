/** The broadcasts and the reply of a callback, as every node will read them from the store. */

import { Buffer } from "node:buffer";
import { bytesOf, toJson } from "../../channels/delivery/payload.js";
import { Reply, Stop, toReply } from "../../shared/result.js";
import { TooLarge, WEIGHT_MAX, WEIGHT_PER_BYTE_MAX } from "../../shared/sendable.js";

/** The reply of a callback without a result. */
export const DONE = new Reply("ok", undefined);

/** Stands in for an output that wasn't worth encoding. Its bytes get the change refused. */
const TOO_LARGE = { text: "{}", bytes: Number.POSITIVE_INFINITY };

/** Gives up early on a value that is far above `bytesMax`. */
export function encodeOutput(
  encode: (weightMax: number) => string,
  bytesMax: number,
): { readonly text: string; readonly bytes: number } {
  if (bytesMax < 0) return TOO_LARGE;

  try {
    const text = encode(Math.min(bytesMax * WEIGHT_PER_BYTE_MAX, WEIGHT_MAX));
    return { text, bytes: Buffer.byteLength(text) };
  } catch (error) {
    if (Object(error).cause instanceof TooLarge) return TOO_LARGE;
    throw error;
  }
}

/** The reply that a result stands for. */
export function storableReply(
  result: unknown,
  bytesMax: number,
): { readonly reply: Reply; readonly bytes: number } {
  if (result instanceof Stop) throw new TypeError("an action cannot return stop(…): call room.end()");

  const reply = toReply(result) ?? DONE;
  const { status, response } = reply;
  if (response === undefined) return { reply, bytes: 0 };
  if (bytesOf(response) !== undefined) throw new TypeError("an action must reply with JSON, not bytes");

  const { text, bytes } = encodeOutput(
    (weightMax) => toJson(response, { root: "reply", weightMax }),
    bytesMax,
  );
  return { reply: new Reply(status, JSON.parse(text)), bytes };
}
