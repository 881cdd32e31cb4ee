/** What an update takes in memory. Its bytes don't tell: a million empty maps are stored in a few, and take 600 MB. */

import * as Y from "yjs";
import { integerKeyBytes, isIntegerKey } from "../limits/integer-keys.js";
import { usableMemoryBytes } from "../system/memory.js";

/** A deleted item counts for less than it takes, because no edit can remove it. */
const HEAP_BYTES = { struct: 250, deleted: 100, type: 450, subdocument: 3_000, container: 200, value: 32 };

/** Tags in Yjs's encoding: those of a value, and in the low bits of an item's first byte, those of its content. */
const VALUE_TAGS = { object: 118, list: 117 };
const CONTENT_BITS = 0b1_1111;
const SUBDOCUMENT_TAG = 9;

/** A small node gives a larger share, so that it can take an ordinary document that fills its room. */
const smallNodeBytes = Math.min(96_000_000, usableMemoryBytes() / 4);

/** The memory that one decoded document may take. */
export const documentBytesMax = Math.max(usableMemoryBytes() / 8, smallNodeBytes);

export type MeasuredUpdate = ReturnType<typeof Y.decodeUpdate> & { readonly heapBytes: number };

/** Of the update that is being decoded. Yjs creates the decoder itself, and doesn't return it. */
let contentBytes = 0;

/** Counts values instead of building them, because one update can hold enough to fill the heap. Undefined before Yjs 13.6.10. */
const MeasuringDecoder =
  Y.UpdateDecoderV1 &&
  class extends Y.UpdateDecoderV1 {
    #subdocuments = 0;

    override readInfo(): number {
      const info = super.readInfo();
      if ((info & CONTENT_BITS) === SUBDOCUMENT_TAG) this.#subdocuments++;
      if (this.#subdocuments * HEAP_BYTES.subdocument > documentBytesMax) throw new TooLarge();
      return info;
    }

    override readAny(): unknown {
      const { arr: bytes, pos: position } = this.restDecoder;
      const tag = bytes[position];
      if (tag !== VALUE_TAGS.object && tag !== VALUE_TAGS.list) return super.readAny();

      this.restDecoder.pos++;
      const keys: string[] = [];
      for (let left = this.readLen(); left > 0; left--) {
        if (tag === VALUE_TAGS.object) keys.push(this.readString());
        this.readAny();
        contentBytes += HEAP_BYTES.value;
      }

      const integers = keys.filter(isIntegerKey).sort((a, b) => Number(a) - Number(b));
      contentBytes += HEAP_BYTES.container + integerKeyBytes(integers);
      return 0;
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

  let heapBytes = contentBytes + bytesOfStructs(structs);

  // A deletion can split an item.
  for (const deletions of ds.clients.values()) heapBytes += deletions.length * HEAP_BYTES.struct;

  if (heapBytes > documentBytesMax) throw new TooLarge();
  return { structs, ds, heapBytes };
}

export function heapBytesOf({ store: { clients, pendingStructs } }: Y.Doc): number {
  // Edits that wait for earlier ones are kept as an update.
  let bytes = pendingStructs === null ? 0 : bytesOfStructs(Y.decodeUpdateV2(pendingStructs.update).structs);
  for (const structs of clients.values()) bytes += bytesOfStructs(structs);
  return bytes;
}

function bytesOfStructs(structs: readonly Y.AbstractStruct[]): number {
  let bytes = 0;
  for (const struct of structs)
    bytes +=
      struct instanceof Y.Item && !struct.deleted
        ? HEAP_BYTES.struct + bytesOfContent(struct.content)
        : HEAP_BYTES.deleted;
  return bytes;
}

/** Text and bytes don't count, because the size of the state limits them. */
function bytesOfContent(content: Y.Item["content"]): number {
  if (content instanceof Y.ContentType) return HEAP_BYTES.type;
  if (content instanceof Y.ContentAny || content instanceof Y.ContentJSON) return bytesOfValues(content.arr);
  if (content instanceof Y.ContentEmbed) return bytesOfValues([content.embed]);
  if (content instanceof Y.ContentFormat) return bytesOfValues([content.value]);
  return "opts" in content ? HEAP_BYTES.subdocument + bytesOfValues([content.opts]) : 0;
}

function bytesOfValues(values: readonly unknown[]): number {
  let bytes = values.length * HEAP_BYTES.value;

  for (const value of values) {
    if (typeof value !== "object" || value === null || value instanceof Uint8Array) continue;

    const keyBytes = Array.isArray(value) ? 0 : integerKeyBytes(Object.keys(value));
    bytes += HEAP_BYTES.container + keyBytes + bytesOfValues(Object.values(value));
  }
  return bytes;
}
