/** The server holds no Yjs document between edits, so it checks what an update alone can show. That leaves out ids that are used twice. */

import * as Y from "yjs";
import { type MeasuredUpdate, measureUpdate, TooLarge } from "./decoded-size.js";
import { fromBase64 } from "./protocol.js";

/** An update that can be stored. */
export interface CheckedUpdate {
  /** In base64. */
  readonly update: string;
  /** The characters and items that it deletes. */
  readonly deletedLength: number;
  /** What it adds to a decoded document. Infinity: too much to check it. */
  readonly heapBytes: number;
}

/** Undefined unless `update` is the base64 of a Yjs update that changes something. */
export function checkUpdate(update: unknown): CheckedUpdate | undefined {
  if (typeof update !== "string") return undefined;

  const decoded = decode(update);
  if (decoded === undefined) return undefined;
  if (decoded instanceof TooLarge) return { update, deletedLength: 0, heapBytes: Number.POSITIVE_INFINITY };

  const { structs, ds, heapBytes } = decoded;
  const deletions = [...ds.clients.values()].flat();
  // Whatever begins with two zeros reads as an empty update. That includes version 2 of the encoding.
  if (structs.length === 0 && deletions.length === 0) return undefined;
  if (!structs.every(isSound) || deletions.some(({ len }) => len === 0)) return undefined;

  return { update, deletedLength: deletions.reduce((length, { len }) => length + len, 0), heapBytes };
}

function decode(update: string): MeasuredUpdate | TooLarge | undefined {
  try {
    return measureUpdate(fromBase64(update));
  } catch (cause) {
    if (cause instanceof TooLarge) return cause;

    // The client gets an error reply. Yjs says no more than "Unexpected end of array", or the like.
    return undefined;
  }
}

/** Yjs waits for what an item needs of other clients, but throws if the item refers to a later one of its own client. */
function isSound(struct: Y.AbstractStruct): boolean {
  if (struct.length === 0) return false;
  if (!(struct instanceof Y.Item)) return true;

  const { id, origin, rightOrigin, parent } = struct;
  const isLater = (other: unknown): boolean =>
    other instanceof Y.ID && other.client === id.client && other.clock >= id.clock;
  return ![origin, rightOrigin, parent].some(isLater);
}
