/**
 * The Yjs client ids with which this process edits documents. Every id stays in its document permanently, so the calls of one author
 * share theirs. Other calls don't, because applications take an id for one author.
 *
 * Two different updates with the same id and clock would corrupt a document. An id is therefore random and never stored, a call takes it
 * out of this list, and it only returns with the clock at which its stored edits end.
 */

import * as Y from "yjs";

const IDS_MAX = 1_000;

/** The ids that no call is using, with the least recently used one first. */
const idle = new Map<number, { readonly author: string; readonly clock: number }>();

/** An id with which one call can edit `doc`, a copy of a document. */
export function takeClientId(author: string | undefined, doc: Y.Doc): number {
  // The latest id comes first, because Yjs only merges consecutive edits with the same id.
  for (const [id, last] of [...idle].reverse()) {
    // After a restore, the copy can lack the id's latest edits, which an open tab may still bring back.
    if (last.author !== author || last.clock !== Y.getState(doc.store, id)) continue;

    idle.delete(id);
    return id;
  }
  return newClientId();
}

/** Call it once the id's edits up to `clock` are stored, and nothing can make another one. */
export function returnClientId(author: string | undefined, id: number, clock: number): void {
  if (author === undefined || clock === 0) return;
  idle.set(id, { author, clock });

  const [oldest] = idle.keys();
  if (idle.size > IDS_MAX && oldest !== undefined) idle.delete(oldest);
}

export function newClientId(): number {
  return new Y.Doc().clientID;
}
