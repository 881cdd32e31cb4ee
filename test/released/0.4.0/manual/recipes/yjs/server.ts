// server.ts
import { channel, createEndpoint, presence, socket } from "simurgh";
import * as Y from "yjs";
import { z } from "zod";
import { toBytes, toText } from "./base64.js";

const cursor = z.object({ name: z.string().max(40), at: z.base64().nullable() });
export type Cursor = z.infer<typeof cursor>;

const cursors = presence<Cursor>();

/** Makes one update of many, and drops the deleted text. */
function compact(updates: string[]) {
  const doc = new Y.Doc();
  for (const update of updates) Y.applyUpdate(doc, toBytes(update));

  return [toText(Y.encodeStateAsUpdate(doc))];
}

const shared = channel<object, { tab: string }>()
  .state(() => ({ updates: [] as string[] }))
  .join(cursor, (ch, meta) => {
    ch.afterJoin(() => {
      cursors.track(ch, ch.assigns.tab, meta);
      cursors.pushState(ch);
    });

    return { tab: ch.assigns.tab };
  })
  .action("edit", z.object({ update: z.base64() }), (room, { update }) => {
    // This throws for bytes that are not an update, and then nothing is stored.
    Y.decodeUpdate(toBytes(update));

    const updates = [...room.state.updates, update];
    const isLong = updates.length > 100 || updates.join("").length > 800_000;
    room.state.updates = isLong ? compact(updates) : updates;
  })
  .on("move", cursor, (ch, meta) => {
    cursors.update(ch, ch.assigns.tab, meta);
  });

const app = socket({
  connect: () => ({ tab: crypto.randomUUID() }),
}).channel("doc:*", shared);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app }, presence: cursors });
await endpoint.listen(4000);
