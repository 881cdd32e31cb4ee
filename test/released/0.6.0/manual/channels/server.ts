// server.ts
import { channel, createEndpoint, error, refuse, socket } from "simurgh";
import { z } from "zod";

type Message = { from: string; body: string };
type Events = { said: Message; tip: { text: string } }; // what the server sends
type Assigns = { name: string; blocked: string[] }; // what it knows about a client

const chat = channel<Events, Assigns>()
  .join()
  .on("say", z.object({ body: z.string().min(1) }), (ch, { body }) => {
    ch.broadcast("said", { from: ch.assigns.name, body });
  });

// server.ts
const app = socket({
  connect: ({ params }) => {
    if (typeof params.name !== "string") return refuse({ reason: "no name" });

    return { name: params.name, blocked: [] as string[] };
  },
  id: ({ assigns }) => `user:${assigns.name}`,
}).channel("chat:*", chat);

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);

{
const support = channel<Events, Assigns>().join((ch) => {
  if (ch.topic !== `support:${ch.assigns.name}`) return error({ reason: "unauthorized" });

  ch.afterJoin(() => ch.push("tip", { text: "How can we help?" }));
  return { you: ch.assigns.name };
});
}

chat
.on("block", z.object({ name: z.string() }), (ch, { name }) => {
  if (ch.assigns.blocked.length >= 100) return error({ reason: "list is full" });

  ch.assigns.blocked.push(name);
  return { count: ch.assigns.blocked.length };
})
;

chat
.intercept("said", (ch, message) => {
  if (!ch.assigns.blocked.includes(message.from)) ch.push("said", message);
})
;