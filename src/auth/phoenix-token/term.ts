import type { Json } from "../../shared/json.js";

/** The version byte and the tags of Erlang's external term format. */
const tag = {
  version: 131,
  newFloat: 70,
  smallInteger: 97,
  integer: 98,
  atomLatin1: 100,
  smallTuple: 104,
  nil: 106,
  string: 107,
  list: 108,
  binary: 109,
  smallBig: 110,
  smallAtomLatin1: 115,
  map: 116,
  atomUtf8: 118,
  smallAtomUtf8: 119,
} as const;

/** Writes a tuple, which JSON does not have. `Infinity` becomes the atom `infinity`. Throws for other numbers that JSON does not have. */
export function encodeTuple(elements: readonly Json[]): Buffer {
  return Buffer.concat([
    Uint8Array.of(tag.version, tag.smallTuple, elements.length),
    ...elements.flatMap((element) => encode(element)),
  ]);
}

function encode(value: Json): Uint8Array[] {
  if (value === null) return atom("nil");
  switch (typeof value) {
    case "boolean":
      return atom(String(value));
    case "string": {
      const bytes = Buffer.from(value);
      return [head(tag.binary, bytes.length, 4), bytes];
    }
    case "number":
      return value === Number.POSITIVE_INFINITY ? atom("infinity") : [encodeNumber(value)];
    default:
      break;
  }

  if (Array.isArray(value)) {
    if (value.length === 0) return [Uint8Array.of(tag.nil)];
    return [head(tag.list, value.length, 4), ...value.flatMap(encode), Uint8Array.of(tag.nil)];
  }

  const entries = Object.entries(value);
  return [head(tag.map, entries.length, 4), ...entries.flat().flatMap(encode)];
}

/** A tag, then a count of `width` bytes. */
function head(kind: number, count: number, width: 1 | 4): Uint8Array {
  const bytes = Buffer.alloc(1 + width);
  bytes[0] = kind;
  bytes.writeUIntBE(count, 1, width);
  return bytes;
}

function atom(name: string): Uint8Array[] {
  return [head(tag.smallAtomUtf8, name.length, 1), Buffer.from(name)];
}

function encodeNumber(value: number): Uint8Array {
  if (!Number.isFinite(value)) throw new RangeError(`${value} cannot be signed`);
  if (!Number.isSafeInteger(value)) {
    const bytes = Buffer.alloc(9, tag.newFloat);
    bytes.writeDoubleBE(value, 1);
    return bytes;
  }

  if (value >= 0 && value <= 255) return Uint8Array.of(tag.smallInteger, value);
  if (value === (value | 0)) {
    const bytes = Buffer.alloc(5, tag.integer);
    bytes.writeInt32BE(value, 1);
    return bytes;
  }

  // The digits of a large integer are bytes, the lowest first.
  const hex = Math.abs(value).toString(16);
  const digits = Buffer.from(hex.padStart(hex.length + (hex.length % 2), "0"), "hex").reverse();
  return Buffer.concat([Uint8Array.of(tag.smallBig, digits.length, value < 0 ? 1 : 0), digits]);
}

/**
 * Reads a term. Atoms and integers that are not exact as numbers become strings, tuples become lists. Undefined if the bytes
 * are malformed, or have a type without such a value. Never throws.
 */
export function decodeTerm(bytes: Uint8Array): Json | undefined {
  if (bytes[0] !== tag.version) return undefined;
  try {
    return new TermReader(bytes.subarray(1)).read();
  } catch {
    // The reader, `Buffer` and `TextDecoder` throw for malformed bytes.
    return undefined;
  }
}

const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

class TermReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  #uint(width: 1 | 2 | 4): number {
    return this.#slice(width).readUIntBE(0, width);
  }

  #slice(length: number): Buffer {
    const from = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.length) throw new RangeError("truncated");
    return this.#bytes.subarray(from, this.#at);
  }

  read(): Json {
    const kind = this.#uint(1);
    switch (kind) {
      case tag.smallInteger:
        return this.#uint(1);
      case tag.integer:
        return this.#slice(4).readInt32BE();
      case tag.smallBig:
        return this.#big(this.#uint(1));
      case tag.newFloat:
        return this.#slice(8).readDoubleBE();
      case tag.binary:
        return strictUtf8.decode(this.#slice(this.#uint(4)));
      case tag.atomLatin1:
      case tag.atomUtf8:
        return this.#atom(this.#uint(2));
      case tag.smallAtomLatin1:
      case tag.smallAtomUtf8:
        return this.#atom(this.#uint(1));
      case tag.nil:
        return [];
      case tag.string:
        return [...this.#slice(this.#uint(2))];
      case tag.smallTuple:
        return this.#list(this.#uint(1));
      case tag.list: {
        const list = this.#list(this.#uint(4));
        if (this.#uint(1) !== tag.nil) throw new TypeError("an improper list");
        return list;
      }
      case tag.map:
        return this.#map(this.#uint(4));
      default:
        throw new TypeError("an unsupported term");
    }
  }

  #big(length: number): Json {
    const isNegative = this.#uint(1) === 1;
    const magnitude = BigInt(`0x0${Buffer.from(this.#slice(length)).reverse().toString("hex")}`);
    const value = isNegative ? -magnitude : magnitude;
    return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  }

  #atom(length: number): Json {
    const name = strictUtf8.decode(this.#slice(length));
    if (name === "true" || name === "false") return name === "true";
    return name === "nil" ? null : name;
  }

  #list(count: number): Json[] {
    const terms: Json[] = [];
    // A false count ends at the end of the bytes.
    while (terms.length < count) terms.push(this.read());
    return terms;
  }

  #map(count: number): Json {
    const record: Record<string, Json> = Object.create(null);
    for (let n = 0; n < count; n++) record[String(this.read())] = this.read();
    return record;
  }
}
