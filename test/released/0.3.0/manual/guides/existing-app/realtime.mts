// realtime.mts
// npm install ./simurgh-0.2.0.tgz zod
import { channel, socket } from "simurgh";
import { z } from "zod";

const room = channel<{ said: { body: string } }>()
  .join(() => {})
  .on("say", z.object({ body: z.string() }), (ch, message) => ch.broadcast("said", message));

export const rooms = socket().channel("room:*", room);
export type App = typeof rooms;
