/** What an update takes in memory. Its bytes don't tell: a million empty maps are stored in a few, and take 600 MB. */

import * as Y from "yjs";
import { integerKeyBytes, isIntegerKey } from "../limits/integer-keys.js";
import { usableMemoryBytes } from "../system/memory.js";

const HEAP_BYTES = { struct: 250, type: 450, subdocument: 3_000, container: 200, value: 32 };

/** Tags in Yjs's encoding: those of a value, and in the low bits of an item's first byte, those of its content. */
const VALUE_TAGS = { object: 118, list: 117 };
const CONTENT_BITS = 0b1_1111;
const SUBDOCUMENT_TAG = 9;

/** Even a small node takes a text that fills its room. */
const DOCUMENT_BYTES_MIN = 64_000_000;
const MEMORY_SHARE = 1 / 8;

/** The memory that one decoded document may take. */
export const documentBytesMax = Math.max(DOCUMENT_BYTES_MIN, usableMemoryBytes() * MEMORY_SHARE);

export type MeasuredUpdate = ReturnType<typeof Y.decodeUpdate> & { readonly heapBytes: number };

/** Of the update that is being decoded. Yjs creates the decoder itself, and doesn't return it. */
let contentBytes = 0;

/** Counts values instead of building them, because one update can hold enough to fill the heap. Undefined before Yjs 13.6.10. */
const MeasuringDecoder =
  Y.UpdateDecoderV1 &&
  class extends Y.UpdateDecoderV1 {
    override readInfo(): number {
      const info = super.readInfo();
      if ((info & CONTENT_BITS) === SUBDOCUMENT_TAG) contentBytes += HEAP_BYTES.subdocument;
      if (contentBytes > documentBytesMax) throw new TooLarge();
      return info;
    }

    override readAny(): unknown {
      const { arr: bytes, pos: position } = this.restDecoder;
      const tag = bytes[position];
      contentBytes += HEAP_BYTES.value;
      if (tag !== VALUE_TAGS.object && tag !== VALUE_TAGS.list) return super.readAny();

      this.restDecoder.pos++;
      const keys: string[] = [];
      for (let left = this.readLen(); left > 0; left--) {
        if (tag === VALUE_TAGS.object) keys.push(this.readString());
        this.readAny();
      }

      const integers = keys.filter(isIntegerKey).sort((a, b) => Number(a) - Number(b));
      contentBytes += HEAP_BYTES.container + integerKeyBytes(integers);
      return {};
    }
  };

/** An update alone exceeds `documentBytesMax`. */
export class TooLarge extends Error {}

/** Decodes an update of version 1, without the content of its objects and lists. Throws `TooLarge`, and what Yjs throws. */
export function measureUpdate(update: Uint8Array): MeasuredUpdate {
  contentBytes = 0;
  const { structs, ds } = MeasuringDecoder
    ? Y.decodeUpdateV2(update, MeasuringDecoder)
    : Y.decodeUpdate(update);

  let heapBytes = contentBytes + structs.length * HEAP_BYTES.struct;
  for (const struct of structs)
    if (struct instanceof Y.Item && struct.content instanceof Y.ContentType) heapBytes += HEAP_BYTES.type;

  // A deletion can split an item.
  for (const deletions of ds.clients.values()) heapBytes += deletions.length * HEAP_BYTES.struct;

  if (heapBytes > documentBytesMax) throw new TooLarge();
  return { structs, ds, heapBytes };
}

/** Infinity if the document exceeds the limit. */
export function heapBytesOf(doc: Y.Doc): number {
  try {
    return measureUpdate(Y.encodeStateAsUpdate(doc)).heapBytes;
  } catch (cause) {
    if (cause instanceof TooLarge) return Number.POSITIVE_INFINITY;
    throw cause;
  }
}
