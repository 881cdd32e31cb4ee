import { channel, createEndpoint, socket } from "simurgh";
import { editDocument, readDocument, withDocument } from "simurgh/yjs";
import { load, save } from "./documents.js";

const notes = withDocument(
  channel().join(() => ({ canWrite: true })),
  { load, save, idleMs: 3_600_000 },
);

const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("doc:*", notes) } });
await endpoint.listen(4000);

{
async function approveMinutes() {
  const room = endpoint.room("doc:minutes");
  await editDocument(room, (doc) => doc.getMap("meta").set("isApproved", true));

  const doc = await readDocument(room);
  return doc?.getXmlFragment("default").toString();
}
}