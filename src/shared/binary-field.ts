/** The name of the first top-level field that holds bytes, which JSON cannot carry. Calls no getter. */
export function binaryFieldOf(payload: unknown): string | undefined {
  // A payload with `toJSON` decides by itself what is sent.
  if (typeof payload !== "object" || payload === null || isBinary(payload) || "toJSON" in payload)
    return undefined;

  return Object.keys(payload).find((name) => isBinary(Object.getOwnPropertyDescriptor(payload, name)?.value));
}

function isBinary(value: unknown): boolean {
  // Not `instanceof`: a test runner can have another `ArrayBuffer` than this module.
  return ArrayBuffer.isView(value) || /^(ArrayBuffer|Blob|File)$/.test(Object(value)[Symbol.toStringTag]);
}
