// server.ts
import { channel, createEndpoint, error, presence, socket } from "simurgh";
import { z } from "zod";

const people = presence<{ device: string }>();

const chat = channel<{ said: { id: string; body: string } }>()
  .history("said")
  .join(z.object({ password: z.string().optional() }), (ch, { password }) => {
    if (ch.topic === "chat:secret" && password !== "sesame")
      return error({ reason: "wrong password" });
    ch.afterJoin(() => {
      people.track(ch, "ada", { device: "phone" });
      people.pushState(ch);
    });
    return { welcome: ch.topic };
  })
  .on("say", z.object({ body: z.string() }), (ch, { body }) =>
    ch.broadcast("said", { id: crypto.randomUUID(), body }),
  );

const app = socket().channel("chat:*", chat);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app }, presence: people }).listen({
  port: 4000,
});
