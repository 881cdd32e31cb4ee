// server.mts
import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

const message = z.object({ body: z.string().max(500) });

const chat = channel<{ said: { body: string } }>()
  .join((ch) => ({ topic: ch.topic }))
  .on("say", message, (ch, { body }) => ch.broadcast("said", { body }));

const app = socket().channel("chat:*", chat);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen({ port: 4000 });
