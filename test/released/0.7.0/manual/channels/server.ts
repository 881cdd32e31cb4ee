// server.ts
import { channel, createEndpoint, error, refuse, socket } from "simurgh";
import { z } from "zod";

type Message = { from: string; body: string };
type Events = { said: Message; tip: { text: string } }; // what the server sends
type Assigns = { name: string }; // what it knows about a client

const chat = channel<Events, Assigns>()
  .join()
  .on("say", z.object({ body: z.string().min(1) }), (ch, { body }) => {
    ch.broadcast("said", { from: ch.assigns.name, body });
  });

// server.ts
const app = socket({
  connect: ({ params }) => {
    if (typeof params.name !== "string") return refuse({ reason: "no name" });

    return { name: params.name };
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

declare function saveReport(by: string, name: string): Promise<number>;chat
.on("report", z.object({ name: z.string() }), async (ch, { name }) => {
  if (name === ch.assigns.name) return error({ reason: "that's you" });

  return { reportId: await saveReport(ch.assigns.name, name) };
})
;

declare function readBlocked(user: string): Promise<string[]>; declare function saveBlocked(user: string, blocked: string): Promise<void>;{
const filtered = channel<Events & { changed: object }, Assigns & { blocked?: string[] }>()
  .intercept("said", (ch, message) => {
    if (!ch.assigns.blocked?.includes(message.from)) ch.push("said", message);
  })
  .join(async (ch) => {
    ch.subscribe(`blocks:${ch.assigns.name}`);
    ch.assigns.blocked = await readBlocked(ch.assigns.name);
  })
  .on("block", z.object({ name: z.string() }), async (ch, { name }) => {
    await saveBlocked(ch.assigns.name, name);
    // Not `ch.broadcast`, which a retried push skips in a channel with history.
    endpoint.broadcast(`blocks:${ch.assigns.name}`, "changed", {});
  })
  // Receives the subscribed topic's broadcasts, in each of the user's tabs.
  .info(async (ch) => {
    ch.assigns.blocked = await readBlocked(ch.assigns.name);
  });
}