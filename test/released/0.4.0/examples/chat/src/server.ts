import { fileURLToPath } from "node:url";
import { createEndpoint, type Endpoint, type NodeContext } from "simurgh";
import { localOnly } from "./local-only.js";
import { servePages } from "./pages.js";
import { people } from "./people.js";
import { createRoom } from "./room.js";
import { createSignIn, type SignIn } from "./sign-in.js";

/** The folder that `build.mjs` writes. The path is the same from `src` and `dist`. */
const web = fileURLToPath(new URL("../dist/web", import.meta.url));

const createSocket = (node: NodeContext, { visitors }: SignIn) =>
  visitors.channel("room:*", createRoom(node));

/** The socket, from which the page has its types. */
export type ChatSocket = ReturnType<typeof createSocket>;

/** Creates a node of the chat. */
export default function chat(node: NodeContext): Endpoint {
  const signIn = createSignIn(node);
  const pages = signIn.serve(servePages(web));
  return createEndpoint({
    sockets: {
      "/socket": {
        socket: createSocket(node, signIn),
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
