import { channel } from "simurgh";
import { z } from "zod";

const vote = z.object({ choice: z.enum(["pizza", "sushi", "tacos"]) });

export const poll = channel()
  .state(() => ({ pizza: 0, sushi: 0, tacos: 0 }))
  .join() // Everybody may join.
  .action("vote", vote, (room, { choice }) => {
    room.state[choice] += 1;
  });
