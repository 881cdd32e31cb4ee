import { Buffer } from "node:buffer";
import type * as Y from "yjs";
import type { StoredUpdates } from "./document-state.js";
import { docOf } from "./protocol.js";

/** `docOf` for the server. In a browser's way, the base64 of a document takes longer than Yjs does. */
export function decodeDocument(stored: StoredUpdates): Y.Doc {
  return docOf(stored, bytesOf);
}

/** `Buffer.from` would skip invalid characters. And its result can share memory with other data, which a document's binary values would expose. */
function bytesOf(base64: string): Uint8Array {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);

  Buffer.from(bytes.buffer).write(binary, "latin1");
  return bytes;
}
