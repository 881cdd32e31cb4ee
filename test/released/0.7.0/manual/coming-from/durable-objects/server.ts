// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

const poll = channel()
  .state(() => ({ yes: 0, no: 0, isOpen: true }), { idleMs: 600_000 })
  .join()
  .action("vote", z.object({ choice: z.enum(["yes", "no"]) }), (room, { choice }) => {
    if (!room.state.isOpen) return error({ reason: "closed" });

    room.state[choice] += 1;
    room.after(60_000, "close");
  })
  .timer("close", (room) => {
    room.state.isOpen = false;
  });

const app = socket().channel("poll:*", poll);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
