// server.ts
import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

const vote = z.object({ choice: z.enum(["pizza", "sushi"]) });

// The whole cluster shares this poll's state.
const poll = channel()
  .state(() => ({ pizza: 0, sushi: 0 }))
  .join()
  .action("vote", vote, (room, { choice }) => {
    room.state[choice] += 1; // Stored, then sent to every client.
  });

const app = socket().channel("poll:lunch", poll);
await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
