import { fileURLToPath } from "node:url";
import serveStatic from "serve-static";
import { createEndpoint, type Endpoint, error, type NodeContext, socket } from "simurgh";
import { z } from "zod";
import { auction, closeAfterMs } from "./auction.js";

/** Time for the reply to `kill` to leave the node. */
const lastReplyMs = 50;

const servePage = serveStatic(fileURLToPath(new URL("../dist/web", import.meta.url)));

function createSocket(node: NodeContext) {
  const canKill = node.supervised && node.local === true;

  const bidders = auction
    .join(z.object({ name: z.string().trim().min(1).max(40) }), (ch, { name }) => {
      ch.assigns.name = name;
      return { node: node.name, canKill, closeAfterMs, nowMs: Date.now() };
    })
    // The push names its node, because the client repeats it at another node if the reply is lost.
    .on("kill", z.object({ node: z.string() }), (_ch, target) => {
      if (!canKill) return error({ reason: "only for development" });
      if (target.node !== node.name) return {};

      node.logger.warn("killed by a client");
      setTimeout(() => process.kill(process.pid, "SIGKILL"), lastReplyMs);
      return {};
    });

  return socket({ connect: () => ({ name: "" }) }).channel("auction:*", bidders);
}

/** The socket, from which the page has its types. */
export type AuctionSocket = ReturnType<typeof createSocket>;

/** Creates one node. `simurgh up` gives all nodes the same store. */
export default function app(node: NodeContext): Endpoint {
  return createEndpoint({
    // Rejects other pages on this machine, because clients can stop nodes.
    sockets: { "/socket": { socket: createSocket(node), checkOrigin: node.local ? "same" : true } },
    http(request, response) {
      // A load balancer counts idle connections like clients.
      response.setHeader("connection", "close");
      servePage(request, response, () => response.writeHead(404).end());
    },
  });
}
