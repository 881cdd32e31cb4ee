/** Yjs documents with the `load` and `save` of the manual, both slow, and a short `idleMs`. */

import { channel } from "simurgh";
import { editDocument, withDocument } from "simurgh/yjs";
import type * as Y from "yjs";
import { lasting } from "../../../support/lasting.js";
import { IDLE_MS } from "../documents/settings.js";
import type { NodePart, PartHost } from "../messages.js";

/** The time before a save writes, in which its node can freeze. */
const SAVE_MS = 3_000;

export default async function documentsPart({ url }: { url: string }, host: PartHost): Promise<NodePart> {
  process.env.DATABASE_URL = url;
  const recipe = await import("../documents/recipe.js");

  async function save(topic: string, doc: Y.Doc): Promise<void> {
    await lasting(SAVE_MS);
    await recipe.save(topic, doc);
  }

  const document = withDocument(
    channel().join(() => ({ canWrite: true })),
    { load: recipe.load, save, idleMs: IDLE_MS },
  );

  const server = channel()
    .join(() => {})
    .on("type", async (_ch, payload) => {
      const { topic, word } = Object(payload);
      await editDocument(host.room(topic), (doc) => doc.getText().insert(0, word));
      return { isStored: true };
    });

  return { channels: { "doc:*": document, server } };
}
