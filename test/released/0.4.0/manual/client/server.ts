// server.ts
import { channel, createEndpoint, error, presence, socket } from "simurgh";
import { z } from "zod";

const people = presence<{ device: string }>();

const chat = channel<{ said: { body: string; at: Date } }>()
  .join(z.object({ device: z.string() }), (ch, { device }) => {
    if (ch.topic === "chat:secret") return error({ reason: "unauthorized" });
    ch.afterJoin(() => {
      people.track(ch, "ada", { device });
      people.pushState(ch);
    });
    return { hello: ch.topic };
  })
  .on("say", z.object({ body: z.string().min(1) }), (ch, { body }) => {
    ch.broadcast("said", { body, at: new Date() });
    return { length: body.length };
  });

const app = socket().channel("chat:*", chat);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app }, presence: people });
await endpoint.listen({ port: 4000 });
