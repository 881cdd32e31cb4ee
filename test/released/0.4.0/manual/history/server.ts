// server.ts
import { channel, socket } from "simurgh";
import { z } from "zod";

type Events = { new_msg: { body: string }; typing: { name: string } };

const chat = channel<Events>()
  .history("new_msg") // "typing" is not kept
  .join(() => {})
  .on("new_msg", z.object({ body: z.string() }), (ch, message) => {
    ch.broadcast("new_msg", message);
  });

export const app = socket().channel("chat:*", chat);
export type App = typeof app;
