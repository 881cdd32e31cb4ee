// server.mts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

const pull = z.object({ team: z.enum(["red", "blue"]) });

// A tug of war, which ends 10 seconds after the first pull.
const game = channel<{ over: { red: number; blue: number } }>()
  .history("over")
  .state(() => ({ red: 0, blue: 0, isOver: false }), { idleMs: 86_400_000 })
  .join(() => {})
  .action("pull", pull, (room, { team }) => {
    const { state } = room;
    if (state.isOver) return error({ reason: "too late" });
    if (state.red + state.blue === 0) room.after(10_000, "whistle");

    state[team] += 1;
  })
  .timer("whistle", (room) => {
    room.state.isOver = true;
    room.broadcast("over", { red: room.state.red, blue: room.state.blue });
  });

const app = socket().channel("game:*", game);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen({ port: 4000 });
