// server.ts
import { channel, createEndpoint, refuse, socket } from "simurgh";
import { z } from "zod";

type Events = {
  said: { from: string; body: string };
  typing: { from: string };
};

const chat = channel<Events, { name: string }>()
  .join((ch) => ({ you: ch.assigns.name }))
  .on("say", z.object({ body: z.string() }), (ch, { body }) => {
    ch.broadcast("said", { from: ch.assigns.name, body });
  })
  .on("typing", (ch) => ch.broadcastFrom("typing", { from: ch.assigns.name }));

const users = socket({
  connect: ({ params: { name } }) =>
    typeof name === "string" ? { name } : refuse({ reason: "no name" }),
});
const app = users.channel("chat:*", chat);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen({ port: 4000 });
