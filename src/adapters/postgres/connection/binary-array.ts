/**
 * Array parameters in PostgreSQL's binary format, which `pg` uses for a Buffer. For a list of strings, `pg` would escape each quote, and
 * the server would undo that. JSON is full of quotes. The text format also has no nulls if the database sets `array_nulls = off`.
 */

/** The numbers by which PostgreSQL knows the types. */
const OIDS = { bytea: 17, text: 25 };
const INT_BYTES = 4;
const NULL_LENGTH = -1;

/** A `text[]`. Undefined is null. */
export function textArray(texts: readonly (string | undefined)[]): Buffer {
  return binaryArray(OIDS.text, texts);
}

/** A `bytea[]`. Undefined is null. */
export function byteaArray(items: readonly (Buffer | undefined)[]): Buffer {
  return binaryArray(OIDS.bytea, items);
}

function binaryArray(oid: number, items: readonly (string | Buffer | undefined)[]): Buffer {
  const [dimensions, hasNulls, firstIndex] = [1, Number(items.includes(undefined)), 1];
  const header = [dimensions, hasNulls, oid, items.length, firstIndex];
  const itemBytes = items.reduce((sum, item = "") => sum + INT_BYTES + Buffer.byteLength(item), 0);

  const bytes = Buffer.allocUnsafe(header.length * INT_BYTES + itemBytes);
  let offset = 0;
  for (const field of header) offset = bytes.writeInt32BE(field, offset);

  for (const item of items) {
    const start = offset + INT_BYTES;
    const length = typeof item === "string" ? bytes.write(item, start) : item?.copy(bytes, start);

    bytes.writeInt32BE(length ?? NULL_LENGTH, offset);
    offset = start + (length ?? 0);
  }
  return bytes;
}
