import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { expect, onTestFinished } from "vitest";
import { ask, freePort } from "../http.js";
import { until } from "../wait.js";

const handshake = [
  "GET /socket/websocket HTTP/1.1",
  "Host: chat.example",
  "Connection: Upgrade",
  "Upgrade: websocket",
  "Sec-WebSocket-Version: 13",
  "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==",
];

/**
 * Expects that a node learns when a client gives up its handshake, and that the handshake is not repeated. `startProxy` returns the port
 * for clients.
 */
export async function expectAbandonedHandshakeClosed(startProxy: (nodePort: number) => Promise<number>) {
  const waiting: Duplex[] = [];
  const node = createServer((_request, response) => response.end());
  node.on("upgrade", (_request, socket) => {
    waiting.push(socket);
    socket.on("end", () => socket.destroy()).resume();
    // A reset also tells that the client is gone.
    socket.on("error", () => socket.destroy());
  });
  const nodePort = await freePort();
  await once(node.listen(nodePort, "127.0.0.1"), "listening");
  onTestFinished(() => {
    for (const socket of waiting) socket.destroy();
    node.close();
  });

  const port = await startProxy(nodePort);
  await until(async () => (await ask(port)).status === 200, "the proxy uses the node");
  const client = connect(port, "127.0.0.1");
  client.write(`${handshake.join("\r\n")}\r\n\r\n`);
  const socket = await until(() => waiting[0], "the handshake waits at the node");

  client.destroy();
  // Less than `timeout client-fin`.
  await until(() => socket.destroyed, "the node sees that the client has left", 3_000);
  await ask(port);
  expect(waiting).toHaveLength(1);
}
