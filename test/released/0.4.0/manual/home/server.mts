// server.mts
import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

const vote = z.object({ choice: z.enum(["pizza", "sushi"]) });

// Each poll has one state in the whole cluster.
const poll = channel()
  .state(() => ({ pizza: 0, sushi: 0 }), { idleMs: 86_400_000 })
  .join(() => {})
  .action("vote", vote, (room, { choice }) => {
    room.state[choice] += 1; // Stored, and sent to every client.
  });

const app = socket().channel("poll:*", poll);
await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
