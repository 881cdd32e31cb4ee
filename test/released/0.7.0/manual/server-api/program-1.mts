import { createServer } from "node:http";
import { channel, createEndpoint, error, refuse, reply, socket, stop } from "simurgh";
import { fileStore, lineLogger, local, memoryStore, mesh, presence } from "simurgh";
import { type ChannelContext, phoenixToken, phoenixTokenVerifier } from "simurgh";
import type { Room } from "simurgh";
import type { Publisher } from "simurgh/publisher";
import { z } from "zod";

type Events = { said: { body: string } };
type Assigns = { name: string };

const chat = channel<Events, Assigns>().join();

const poll = channel<Events, Assigns>()
  .state(() => ({ votes: 0 }))
  .join()
  .internalAction("vote", (room) => {
    room.state.votes += 1;
  });

const people = presence<{ isTyping: boolean }>();
const tokens = phoenixToken({ secret: process.env.SECRET_KEY_BASE ?? "", salt: "user" });

const app = socket({ connect: ({ params }) => ({ name: String(params.name) }) })
  .channel("chat:*", chat)
  .channel("poll:*", poll);
const endpoint = createEndpoint({ sockets: { "/socket": app }, presence: people });

// The first argument of a channel's callbacks, and that of an action.
declare const ch: ChannelContext<Assigns, Events>;
declare const room: Room<{ votes: number }, Events>;

// What `createPublisher` returns, in another process.
declare const publisher: Publisher<typeof app>;
