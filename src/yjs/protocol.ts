/** What the server and the provider of a document have in common. Open pages outlive a deploy, so all of it must stay compatible. */

import * as Y from "yjs";
import type { StoredUpdates } from "./document-state.js";

/** The events that the provider pushes. */
export const events = { update: "doc_update", awareness: "doc_awareness" } as const;

/** The reason with which the server refuses the edits of a reader. */
export const READ_ONLY = "read only";

/** The presence of one provider. `client` is the id that the provider claims, and `clock` rises with each change of `state`. */
export interface AwarenessMeta {
  readonly client: number;
  readonly clock: number;
  readonly state: object;
}

/** A function takes a limited number of arguments. */
const BYTES_PER_CALL = 8_192;

export function toBase64(bytes: Uint8Array): string {
  let binary = "";
  for (let start = 0; start < bytes.length; start += BYTES_PER_CALL)
    binary += String.fromCharCode(...bytes.subarray(start, start + BYTES_PER_CALL));

  return btoa(binary);
}

/** Throws if the text is not base64. */
export function fromBase64(text: string): Uint8Array {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let index = 0; index < binary.length; index++) bytes[index] = binary.charCodeAt(index);

  return bytes;
}

export function isStoredDocument(state: unknown): state is StoredUpdates {
  const { merged, updates } = Object(state);
  return Array.isArray(merged) && Array.isArray(updates);
}

/** Applies the updates in one transaction, so that an editor renders once. */
export function applyUpdates(
  doc: Y.Doc,
  { merged, updates }: StoredUpdates,
  origin?: unknown,
  decode = fromBase64,
): void {
  function applyAll(): void {
    for (const update of merged) Y.applyUpdateV2(doc, decode(update));
    for (const update of updates) Y.applyUpdate(doc, decode(update));
  }

  Y.transact(doc, applyAll, origin, false);
}

export function docOf(stored: StoredUpdates, decode = fromBase64): Y.Doc {
  const doc = new Y.Doc();
  applyUpdates(doc, stored, undefined, decode);

  return doc;
}
