// server.ts
import { channel, createEndpoint, presence, socket } from "simurgh";
import { z } from "zod";

type Events = object; // The channel broadcasts no events of its own.
type Assigns = { name: string };

const people = presence<{ isTyping: boolean }>();

const chat = channel<Events, Assigns>().join((ch) => {
  ch.afterJoin(() => {
    people.track(ch, ch.assigns.name, { isTyping: false });
    people.pushState(ch);
  });
});

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
}).channel("chat:*", chat);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app }, presence: people }).listen(4000);

chat
.on("typing", z.object({ isTyping: z.boolean() }), (ch, meta) => {
  people.update(ch, ch.assigns.name, meta);
})
;

{
const people = presence<{ isTyping: boolean }>({ leaveDelayMs: 5_000 });
}

{
const people = presence<object>({
  topics: {
    "chat:*": { keysMax: 50 },
    world: { keysMax: 0 }, // only the total
  },
});
}