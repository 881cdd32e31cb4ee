// server.ts
import { channel, createEndpoint, presence, socket } from "simurgh";
import { z } from "zod";

const people = presence<{ status: string }>();

const chat = channel<object, { name: string }>().join((ch) => {
  ch.afterJoin(() => {
    people.track(ch, ch.assigns.name, { status: "online" });
    people.pushState(ch);
  });
});

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
}).channel("chat:*", chat);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app }, presence: people }).listen(4000);

chat
.on("set_status", z.object({ status: z.enum(["online", "away"]) }), (ch, meta) => {
  people.update(ch, ch.assigns.name, meta);
})
;

{
const people = presence<{ status: string }>({ leaveDelayMs: 5_000 });
}

{
const people = presence<object>({
  topics: {
    "chat:*": { keysMax: 50 },
    world: { keysMax: 0 }, // only the total
  },
});
}