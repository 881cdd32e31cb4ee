// server.mts
import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

// A plain channel, as in Phoenix.
const chat = channel<{ said: { text: string } }>()
  .join()
  .on("say", z.object({ text: z.string() }), (ch, message) => ch.broadcast("said", message));

// A room.
const poll = channel()
  .state(() => ({ pizza: 0, sushi: 0 }))
  .join()
  .action("vote", z.object({ choice: z.enum(["pizza", "sushi"]) }), (room, { choice }) => {
    room.state[choice] += 1;
  });

const app = socket().channel("chat:*", chat).channel("poll:lunch", poll);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen({ port: 4000 });
