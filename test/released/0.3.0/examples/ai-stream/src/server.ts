import { fileURLToPath } from "node:url";
import serveStatic from "serve-static";
import { createEndpoint, type Endpoint, type NodeContext, socket } from "simurgh";
import { createAnswer } from "./answer.js";

const servePage = serveStatic(fileURLToPath(new URL("../dist/web", import.meta.url)));

const createSocket = (node: NodeContext) => socket().channel("answer:*", createAnswer(node));

/** The socket, from which the page has its types. */
export type AppSocket = ReturnType<typeof createSocket>;

/** Creates one node. `simurgh up` gives all nodes the same store. */
export default function app(node: NodeContext): Endpoint {
  return createEndpoint({
    sockets: { "/socket": createSocket(node) },
    http: (request, response) => servePage(request, response, () => response.writeHead(404).end()),
  });
}
