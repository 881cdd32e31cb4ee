import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { WebSocketServer } from "ws";
import type { BalancerServer, ServerProcess } from "../../../src/cli/balancer/balancer.js";
import { SERVING_HEADER } from "../../../src/cluster/health.js";

/** A server behind a load balancer. Its HTTP responses contain its name, and its WebSockets return each message. */
export interface Backend {
  readonly name: string;
  readonly port: number;
  /** Open TCP connections, including those of health checks. */
  readonly connections: number;
  /** Open WebSockets. */
  readonly sockets: number;
  /** Received requests, without health checks. */
  readonly requests: number;
  /** Received health checks. */
  readonly checks: number;
  readonly server: BalancerServer;
  /** The status of `/ready`. If undefined, `/ready` does not respond. */
  readyStatus: number | undefined;
  /** Whether it accepts clients although it is not ready, such as a node without links. */
  isServing: boolean;
  /** Handles requests to `/work`, with any query. */
  onWork: (request: IncomingMessage, response: ServerResponse) => void;
  /** Closes the listener and all connections at once, like a killed process. */
  die(): Promise<void>;
}

/** For servers that no load balancer connects to. */
export const noProcess: ServerProcess = { connections: 0, takeOver: async () => false, kill: () => {} };

/** A server of this process, as the embedded load balancer uses the process of a node. */
function processOf(http: Server, die: () => Promise<void>): ServerProcess {
  const clients = new Set<Socket>();
  return {
    get connections() {
      return clients.size;
    },
    takeOver: async (client) => {
      if (!http.listening) return false;
      clients.add(client);
      client.on("close", () => clients.delete(client));
      client.allowHalfOpen = true;
      http.emit("connection", client);
      client.setTimeout(0).resume();
      return true;
    },
    kill: () => void die(),
  };
}

/** WebSockets that return each message with the name of the server. */
function echoOn(server: Server, name: string): WebSocketServer {
  const webSockets = new WebSocketServer({ server, maxPayload: 64 * 1024 * 1024 });
  webSockets.on("connection", (socket) => {
    socket.on("error", () => {});
    socket.on("message", (data, isBinary) =>
      socket.send(isBinary ? data : `${name} ${data}`, { binary: isBinary }),
    );
  });
  return webSockets;
}

/** Starts a backend on `port` (0: a free one). */
export async function startBackend(name: string, port = 0): Promise<Backend> {
  const open = new Set<Socket>();
  let requests = 0;
  let checks = 0;
  const http = createServer((request, response) => {
    response.setHeader("x-simurgh-node", name);
    if (request.url === "/ready") {
      checks += 1;
      response.setHeader(SERVING_HEADER, backend.isServing ? "yes" : "no");
      if (backend.readyStatus !== undefined) response.writeHead(backend.readyStatus).end();
      return;
    }
    requests += 1;
    if (request.url?.startsWith("/work")) return backend.onWork(request, response);
    // Responds to an upload after its last byte.
    let bytes = 0;
    request.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
    });
    request.on("end", () => response.end(JSON.stringify({ name, bytes, forwarded: request.headers })));
  });
  // Half-closed clients receive a response. The types of Node do not have this option.
  Object.assign(http, { httpAllowHalfOpen: true });
  const webSockets = echoOn(http, name);
  http.on("connection", (socket) => {
    open.add(socket);
    socket.on("close", () => open.delete(socket));
    socket.on("error", () => {});
  });
  http.listen(port, "127.0.0.1");
  await once(http, "listening");
  // An http.Server on a TCP port has an AddressInfo.
  const bound = (http.address() as AddressInfo).port;

  const backend: Backend = {
    name,
    port: bound,
    get connections() {
      return open.size;
    },
    get sockets() {
      return webSockets.clients.size;
    },
    get requests() {
      return requests;
    },
    get checks() {
      return checks;
    },
    server: {
      name,
      address: { host: "127.0.0.1", port: bound },
      healthPort: bound,
      weight: 100,
      process: processOf(http, () => backend.die()),
    },
    readyStatus: 200,
    isServing: false,
    onWork: (_request, response) => void response.end(name),
    die: async () => {
      const closed = new Promise((resolve) => http.close(resolve));
      for (const socket of open) socket.destroy();
      await closed;
    },
  };
  return backend;
}
