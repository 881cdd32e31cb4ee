/** The number by which PostgreSQL knows the type `text`. */
const TEXT_OID = 25;
const INT_BYTES = 4;

/**
 * A parameter of type `text[]` in PostgreSQL's binary format, which `pg` uses for a Buffer. For a list of strings, `pg` would escape
 * each quote, and the server would undo that. JSON is full of quotes.
 */
export function textArray(texts: readonly string[]): Buffer {
  const [dimensions, hasNulls, firstIndex] = [1, 0, 1];
  const header = [dimensions, hasNulls, TEXT_OID, texts.length, firstIndex];
  const itemBytes = texts.reduce((sum, text) => sum + INT_BYTES + Buffer.byteLength(text), 0);

  const bytes = Buffer.allocUnsafe(header.length * INT_BYTES + itemBytes);
  let offset = 0;
  for (const field of header) offset = bytes.writeInt32BE(field, offset);

  for (const text of texts) {
    const length = bytes.write(text, offset + INT_BYTES);
    offset = bytes.writeInt32BE(length, offset) + length;
  }
  return bytes;
}
