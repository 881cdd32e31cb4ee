/** Whether a top-level field holds bytes, which JSON cannot carry. Calls no getter. */
export function hasBinaryField(payload: unknown): boolean {
  // A payload with `toJSON` decides by itself what is sent.
  if (typeof payload !== "object" || payload === null || isBinary(payload) || "toJSON" in payload)
    return false;

  return Object.keys(payload).some((name) => isBinary(Object.getOwnPropertyDescriptor(payload, name)?.value));
}

function isBinary(value: unknown): boolean {
  // Not `instanceof`: a test runner can have another `ArrayBuffer` than this module.
  return ArrayBuffer.isView(value) || /^(ArrayBuffer|Blob|File)$/.test(Object(value)[Symbol.toStringTag]);
}
