// server.ts
import { channel, createEndpoint, presence, socket } from "simurgh";
import { z } from "zod";

const people = presence<{ isTyping: boolean }>();

const chat = channel<object, { name: string }>()
  .join((ch) => {
    ch.afterJoin(() => {
      people.track(ch, ch.assigns.name, { isTyping: false });
      people.pushState(ch);
    });
  })
  .on("typing", z.object({ isTyping: z.boolean() }), (ch, meta) => {
    people.update(ch, ch.assigns.name, meta);
  });

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
}).channel("chat:*", chat);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app }, presence: people });
await endpoint.listen(4000);
