import { fileURLToPath } from "node:url";
import serveStatic from "serve-static";
import { type ActionReply, createEndpoint, type NodeContext, refuse, socket } from "simurgh";
import { z } from "zod";
import { createLobby, type Report } from "./lobby.js";
import { createTable, turnMs } from "./table.js";

const servePage = serveStatic(fileURLToPath(new URL("../dist/web", import.meta.url)));

const identity = z.object({ name: z.string().trim().min(1).max(40), secret: z.string().min(16).max(64) });

function createSocket(
  node: string,
  lobby: ReturnType<typeof createLobby>,
  table: ReturnType<typeof createTable>,
) {
  const players = socket({
    connect: ({ params }) => identity.safeParse(params).data ?? refuse(),
    // Whoever connects as a user has that user's seat. So the user cannot be the name, which everyone sees.
    user: ({ assigns }) => assigns.secret,
    // A move belongs to the seat, whatever its player is called.
    identity: () => null,
  });
  const welcome = () => ({ node, turnMs, nowMs: Date.now() });

  return players.channel("lobby", lobby.join(welcome)).channel("table:*", table.join(welcome));
}

/** The socket, from which the page has its types. */
export type CardsSocket = ReturnType<typeof createSocket>;

/** Creates one node. `simurgh up` gives all nodes the same store. */
export default function app(node: Pick<NodeContext, "name">) {
  function openTable(code: string, id: string): Promise<ActionReply<void>> {
    return endpoint.room(`table:${code}`).call("open", undefined, { only: "new", id });
  }

  async function tellLobby(report: Report): Promise<void> {
    const reply = await endpoint.room("lobby").call("report", report);
    if (reply.status !== "ok") throw new Error(reply.response.reason);
  }

  const endpoint = createEndpoint({
    sockets: { "/socket": createSocket(node.name, createLobby(openTable), createTable(tellLobby)) },
    http(request, response) {
      // A load balancer counts idle connections like clients.
      response.setHeader("connection", "close");
      servePage(request, response, () => response.writeHead(404).end());
    },
  });
  return endpoint;
}
