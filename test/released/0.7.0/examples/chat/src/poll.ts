import { channel, error } from "simurgh";
import { z } from "zod";

const vote = z.object({ choice: z.enum(["Tea", "Coffee", "Juice"]) });

/** A room: the store keeps its votes, so they outlive every node. Each push of `vote` counts once. */
export const poll = channel()
  .state(() => ({ Tea: 0, Coffee: 0, Juice: 0 }))
  .join()
  .action("vote", vote, (room, { choice }) => {
    room.state[choice] += 1;
  });

/** Takes the place of the poll on nodes without a shared store. Without a channel, they would warn of the page's join. */
export const noPoll = channel().join(() => error({ reason: "the poll needs a store" }));
