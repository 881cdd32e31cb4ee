// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { withDocument } from "simurgh/yjs";

const notes = channel<object, { name: string }>().join((ch) => {
  if (ch.topic !== "doc:minutes") return error({ reason: "no such document" });

  return { canWrite: ch.assigns.name !== "Guest" };
});

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
}).channel("doc:*", withDocument(notes));
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
