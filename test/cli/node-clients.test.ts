import { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { NodeClients } from "../../src/cli/fleet/node-clients.js";
import { channel, createEndpoint, socket } from "../../src/index.js";
import { silentLogger } from "../../src/system/logger.js";
import { forward } from "../../src/transports/forward.js";
import { openSocket } from "../support/http.js";

/** Accepts connections without reading from them. */
async function startListener(onClient: (client: Socket) => void): Promise<number> {
  const server = createServer({ pauseOnConnect: true }, onClient).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  // The address of a TCP server is an AddressInfo.
  return (server.address() as AddressInfo).port;
}

function acceptOne(): Promise<Socket> {
  return new Promise((resolve, reject) => {
    startListener(resolve).then((port) => {
      const client = connect(port, "127.0.0.1");
      onTestFinished(() => void client.destroy());
    }, reject);
  });
}

/** A process that receives messages and never answers. */
function silentProcess(): ChildProcess {
  const child = new ChildProcess();
  return Object.assign(child, { connected: true, send: vi.fn(() => true) });
}

test("a client stays connected if the process exits before it takes over the connection", async () => {
  const [clients, client] = [new NodeClients(), await acceptOne()];
  expect(await clients.takeOver(client), "there is no process").toBe(false);
  clients.setProcess(silentProcess());
  const taken = clients.takeOver(client);
  expect(clients.connections).toBe(1);
  clients.setProcess(undefined);
  expect(await taken).toBe(false);
  expect([client.destroyed, clients.connections]).toEqual([false, 0]);
});

test("a client that disconnects is no longer counted, even if the process never answers", async () => {
  const [clients, client] = [new NodeClients(), await acceptOne()];
  clients.setProcess(silentProcess());
  const taken = clients.takeOver(client);
  client.destroy();
  expect(await taken).toBe(true);
  expect(clients.connections).toBe(0);
});

test("the load balancer closes its copy of a connection after the process has taken it over", async () => {
  const [clients, client] = [new NodeClients(), await acceptOne()];
  clients.setProcess(silentProcess());
  const taken = clients.takeOver(client);
  clients.report(5, 1);
  expect(await taken).toBe(true);
  expect([client.destroyed, clients.connections]).toEqual([true, 5]);
});

test("a forwarded client is disconnected if it is silent for 30 s after the server has closed", async () => {
  const port = await startListener((socket) => socket.end());
  const client = await acceptOne();
  const forwarded = forward(client, { host: "127.0.0.1", port });
  await once(forwarded, "end");
  expect(client.timeout).toBe(30_000);
  client.emit("timeout");
  await once(forwarded, "close");
  expect(client.destroyed).toBe(true);
});

test("an endpoint serves connections from takeOver(), and closes them when it stops", async () => {
  const room = channel().join(() => {});
  const endpoint = createEndpoint({
    sockets: { "/socket": socket().channel("*", room) },
    logger: silentLogger,
  });
  const { takeOver } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  const port = await startListener((client) => {
    takeOver?.(client);
    client.resume();
  });
  const client = await openSocket(port, "/socket/websocket?vsn=2.0.0");
  expect(endpoint.stats().connections).toBe(1);
  const closed = once(client, "close");
  await endpoint.stop();
  expect((await closed)[0]).toBe(1012);
});
