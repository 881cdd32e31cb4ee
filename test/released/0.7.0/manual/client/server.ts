// server.ts
import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

const chat = channel<{ said: { body: string } }>()
  .join()
  .on("say", z.object({ body: z.string().min(1) }), (ch, message) => {
    ch.broadcast("said", message);
  });

const app = socket().channel("chat:*", chat);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
