import { channel } from "simurgh";
import { z } from "zod";

export const room = channel<{ new_msg: { body: string } }>()
  .history("new_msg")
  .join(() => {})
  .on("new_msg", z.object({ body: z.string() }), (ch, message) =>
    ch.broadcast("new_msg", message),
  );
