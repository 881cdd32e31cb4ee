import { fileURLToPath } from "node:url";
import { createEndpoint, type Endpoint, type NodeContext } from "simurgh";
import { createChat } from "./chat.js";
import { localOnly } from "./local-only.js";
import { servePages } from "./pages.js";
import { people } from "./people.js";
import { noPoll, poll } from "./poll.js";
import { createSignIn, type SignIn } from "./sign-in.js";

/** The folder that `build.mjs` writes. The path is the same from `src` and `dist`. */
const web = fileURLToPath(new URL("../dist/web", import.meta.url));

function createSockets(node: NodeContext, { visitors }: SignIn) {
  const chats = visitors.channel("room:*", createChat(node));

  // The poll has one topic, so that clients cannot create further rooms.
  return { withPoll: chats.channel("poll", poll), withoutPoll: chats.channel("poll", noPoll) };
}

/** The socket, from which the page has its types. */
export type ChatSocket = ReturnType<typeof createSockets>["withPoll"];

/** Creates a node of the chat. */
export default function chat(node: NodeContext): Endpoint {
  const signIn = createSignIn(node);
  const pages = signIn.serve(servePages(web));
  const { withPoll, withoutPoll } = createSockets(node, signIn);

  // A room needs a store that all nodes share. `simurgh up` has one by default, and `simurgh node` only with `--store`.
  const hasSharedStore = node.store !== undefined && node.store.name !== "memory";

  return createEndpoint({
    sockets: {
      "/socket": {
        socket: hasSharedStore ? withPoll : withoutPoll,
        longpoll: true,
        // Rejects other pages on this machine, because clients can stop nodes.
        checkOrigin: node.local ? "same" : true,
      },
    },
    presence: people,
    // A new tab shows what was said in the last hour.
    history: { ttlMs: 3_600_000 },
    http: node.local ? localOnly(pages) : pages,
  });
}
