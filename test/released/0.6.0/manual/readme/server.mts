// server.mts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

const vote = z.object({ choice: z.enum(["pizza", "sushi"]) });

// A poll that closes a minute after its last vote.
const poll = channel()
  .state(() => ({ pizza: 0, sushi: 0, isOpen: true }))
  .join()
  .action("vote", vote, (room, { choice }) => {
    if (!room.state.isOpen) return error({ reason: "too late" });

    room.state[choice] += 1;
    room.after(60_000, "close");
  })
  .timer("close", (room) => {
    room.state.isOpen = false;
  });

const app = socket().channel("poll:lunch", poll);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen({ port: 4000 });
