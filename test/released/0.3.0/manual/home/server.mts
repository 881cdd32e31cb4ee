// server.mts
import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

const chat = channel<{ said: { body: string } }>()
  .history("said")
  .join(() => {})
  .on("say", z.object({ body: z.string() }), (ch, { body }) => {
    ch.broadcast("said", { body });
  });

const app = socket().channel("chat:*", chat);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen({ port: 4000 });
