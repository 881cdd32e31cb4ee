// realtime.mts
// npm install ./simurgh-0.7.0.tgz zod
import { channel, socket } from "simurgh";
import { z } from "zod";

const chat = channel<{ said: { body: string } }>()
  .join()
  .on("say", z.object({ body: z.string() }), (ch, message) => ch.broadcast("said", message));

export const realtime = socket().channel("chat:*", chat);
export type App = typeof realtime;
