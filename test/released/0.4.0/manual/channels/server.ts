// server.ts
import { channel, createEndpoint, error, refuse, socket } from "simurgh";
import { z } from "zod";

type Events = { new_msg: { body: string; from: string } };
type Assigns = { name: string; sent: number };

const chat = channel<Events, Assigns>()
  .join((ch) => {
    if (ch.topic === "chat:secret") return error({ reason: "unauthorized" });

    return { you: ch.assigns.name };
  })
  .on("new_msg", z.object({ body: z.string().min(1) }), (ch, { body }) => {
    ch.assigns.sent += 1;
    ch.broadcast("new_msg", { body, from: ch.assigns.name });
  })
  .on("count", (ch) => ({ sent: ch.assigns.sent }));

const app = socket({
  connect: ({ params }) => {
    if (typeof params.name !== "string") return refuse();

    return { name: params.name, sent: 0 };
  },
  id: ({ assigns }) => `user:${assigns.name}`,
}).channel("chat:*", chat);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen({ port: 4000 });
