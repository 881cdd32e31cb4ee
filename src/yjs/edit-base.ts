/**
 * The document on which a change of `editDocument` builds. An import, a set or a restore can replace it before the change arrives. Yjs
 * would then apply the parts of the change that still fit, and hide the others.
 */

import { createHash } from "node:crypto";
import * as Y from "yjs";
import { decodeDocument } from "./decode-document.js";
import type { StoredUpdates } from "./document-state.js";
import { fromBase64, toBase64 } from "./protocol.js";

export interface EditBase {
  /** In base64. */
  readonly stateVector: string;
  /** The lengths of the stored lists, and a hash of their content. */
  readonly lengths: { readonly merged: number; readonly updates: number };
  readonly hash: string;
}

/** `doc` is the decoded form of `stored`, without changes. */
export function baseOf(stored: StoredUpdates, doc: Y.Doc): EditBase {
  const lengths = { merged: stored.merged.length, updates: stored.updates.length };
  return { stateVector: toBase64(Y.encodeStateVector(doc)), lengths, hash: hashOf(stored, lengths) };
}

/** Whether the document has all edits that `base` had. */
export function containsBase(stored: StoredUpdates, base: EditBase): boolean {
  // Most edits only extend the lists, which saves decoding the document.
  if (hashOf(stored, base.lengths) === base.hash) return true;

  const { store } = decodeDocument(stored);
  const clocks = Y.decodeStateVector(fromBase64(base.stateVector));
  return [...clocks].every(([client, clock]) => Y.getState(store, client) >= clock);
}

function hashOf({ merged, updates }: StoredUpdates, lengths: EditBase["lengths"]): string {
  const [whole = "", ...later] = merged.slice(0, lengths.merged);
  const rest = `${["", ...later].join(",")};${updates.slice(0, lengths.updates).join(",")}`;

  // The hash is that of both lists as one text. Joining the first update too would copy most of the document.
  return createHash("sha256").update(whole).update(rest).digest("base64");
}
