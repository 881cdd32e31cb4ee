// server.ts
import { channel, createEndpoint, error, refuse, socket } from "simurgh";
import { z } from "zod";

type Events = { said: { from: string; body: string } }; // what the server sends
type Assigns = { name: string }; // what it knows about a client

const chat = channel<Events, Assigns>()
  // 2. Runs each time a client joins a topic.
  .join((ch) => {
    if (ch.topic === "chat:staff") return error({ reason: "unauthorized" });
  })
  // 3. Runs each time a client pushes "say".
  .on("say", z.object({ body: z.string() }), (ch, { body }) => {
    ch.broadcast("said", { from: ch.assigns.name, body });
    return { length: body.length };
  });

const app = socket({
  // 1. Runs once for each connection.
  connect: ({ params }) => (params.name ? { name: String(params.name) } : refuse()),
}).channel("chat:*", chat);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);
