// server.ts
import { channel, createEndpoint, presence, socket } from "simurgh";
import { z } from "zod";

const people = presence<{ status: string }>();
const meta = z.object({ status: z.enum(["online", "away"]).default("online") });

const chat = channel<object, { name: string }>().join(meta, (ch, { status }) => {
  ch.afterJoin(() => {
    people.track(ch, ch.assigns.name, { status });
    people.pushState(ch);
  });
});

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
}).channel("chat:*", chat);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app }, presence: people }).listen(4000);

chat
.on("set_status", meta, (ch, { status }) => {
  people.update(ch, ch.assigns.name, { status });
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