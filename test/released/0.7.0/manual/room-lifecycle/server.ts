// server.ts
import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

const quiz = channel()
  .state(() => ({ title: "" }), { onlyExisting: true, idleMs: 600_000 })
  .join()
  .internalAction("open", z.object({ title: z.string() }), (room, { title }) => {
    room.state.title = title;
  });

const app = socket().channel("quiz:*", quiz);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);

{
await endpoint.room("quiz:K7PX").call("open", { title: "Rivers" }, { only: "new" });
}

quiz
.action("finish", (room) => room.end())
;

{
const list = channel()
  .state(() => ({ items: [] as { text: string; isDone: boolean }[] }), {
    version: 2,
    migrate: (old: { items: string[] }) => ({
      items: old.items.map((text) => ({ text, isDone: false })),
    }),
  })
  .join();
}