/** A subdocument has updates of its own, which the provider of its parent never sees. */

import type * as Y from "yjs";

/** The documents that have had a provider. */
const provided = new WeakSet<Y.Doc>();

/** Warns once if a subdocument of `doc` is edited without a provider. Returns a function that stops watching. */
export function watchSubdocuments(doc: Y.Doc, topic: string): () => void {
  provided.add(doc);
  let isStopped = false;

  function check(subdocument: Y.Doc): void {
    // A program may fill a subdocument first, and give it a provider right afterwards.
    queueMicrotask(() => {
      if (isStopped || provided.has(subdocument)) return;

      stop();
      console.warn(
        `simurgh: a subdocument of ${topic} is not saved: give it a provider and a topic of its own`,
      );
    });
  }

  const onUpdate = (_update: Uint8Array, _origin: unknown, subdocument: Y.Doc): void => check(subdocument);

  function onSubdocuments({ added }: { added: Set<Y.Doc> }): void {
    for (const subdocument of added) {
      subdocument.on("update", onUpdate);
      if (subdocument.store.clients.size > 0) check(subdocument);
    }
  }

  function stop(): void {
    isStopped = true;
    doc.off("subdocs", onSubdocuments);
    for (const subdocument of doc.subdocs) subdocument.off("update", onUpdate);
  }

  onSubdocuments({ added: doc.subdocs });
  doc.on("subdocs", onSubdocuments);
  return stop;
}
