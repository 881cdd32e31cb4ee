import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream";
import { gauge, type Metric, mergeMetrics, metricsText } from "../../metrics/text.js";
import { SimurghError } from "../../shared/errors.js";
import { createServer, request } from "../../system/node-http.js";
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
  const texts = await Promise.all(nodes.map(async (node) => [node.name, await metricsOf(node)] as const));

  response.writeHead(200, { "content-type": "text/plain; version=0.0.4; charset=utf-8" });
  response.end(mergeMetrics(texts));
}

async function metricsOf(node: FleetNode): Promise<string> {
  // A node that is gone or hangs has no metrics, which `simurgh_node_up` reports.
  const text = await askNode(node.listening?.healthPort, "/metrics", metricsMsMax).catch(() => "");

  const shouldAnswer = node.listening !== undefined && node.stage !== "draining";
  return shouldAnswer ? text + metricsText([nodeUpMetric(text !== "")]) : text;
}

/** Prometheus sees only one target for the whole fleet, so its own metric `up` says nothing about a node. */
export function nodeUpMetric(hasAnswered: boolean): Metric {
  return gauge(
    "simurgh_node_up",
    "1 if the node has returned its metrics to simurgh up.",
    hasAnswered ? 1 : 0,
  );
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
