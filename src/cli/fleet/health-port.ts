import { once } from "node:events";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import { pipeline } from "node:stream";
import { mergeMetrics } from "../../metrics/text.js";
import { SimurghError } from "../../shared/errors.js";
import { loopback } from "../support/ports.js";
import type { FleetNode } from "./fleet-node.js";
import { askNode } from "./node-process.js";

/** Time limit for the metrics of one node. Slower nodes are left out. */
const metricsMsMax = 5_000;

/**
 * Serves the health ports of all nodes at one port of the loopback address: `GET /metrics` returns the metrics of every node,
 * other requests are sent to a node that is ready. Rejects with `fleet_port_taken`.
 */
export async function openFleetHealthPort(port: number, nodes: () => readonly FleetNode[]) {
  // Many load balancers send health checks without Host.
  const server = createServer({ requireHostHeader: false }, (incoming, response) => {
    const [path] = (incoming.url ?? "").split("?");
    if (path === "/metrics") void answerMetrics(nodes(), response);
    else forward(nodes(), incoming, response);
  });

  server.listen(port, loopback);
  await once(server, "listening").catch((cause: Error) => {
    throw new SimurghError("fleet_port_taken", `--health-port ${port}: ${cause.message}`, { cause });
  });

  const address = server.address();
  return {
    port: typeof address === "object" && address !== null ? address.port : port,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

async function answerMetrics(nodes: readonly FleetNode[], response: ServerResponse): Promise<void> {
  const texts = await Promise.all(
    nodes.map(async ({ name, listening }) => {
      const answer = askNode(listening?.healthPort, "/metrics", metricsMsMax);
      // A node that is gone has no metrics.
      return [name, await answer.catch(() => "")] as const;
    }),
  );

  response.writeHead(200, { "content-type": "text/plain; version=0.0.4; charset=utf-8" });
  response.end(mergeMetrics(texts));
}

function forward(nodes: readonly FleetNode[], incoming: IncomingMessage, response: ServerResponse): void {
  // Always the same one, so that broadcasts arrive in the order of their requests.
  const node = nodes.find(({ stage }) => stage === "ready");
  if (node === undefined) {
    response.writeHead(503).end();
    return;
  }

  const { method, url: path, headers } = incoming;
  const port = node.listening?.healthPort;
  const outgoing = request({ host: loopback, port, method, path, headers, agent: false }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    pipeline(answer, response, () => {});
  });

  pipeline(incoming, outgoing, (error) => {
    if (error && !response.headersSent) response.writeHead(502).end();
  });
  response.on("close", () => outgoing.destroy());
}
