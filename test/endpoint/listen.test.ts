import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { expect, it } from "vitest";
import { channel, createEndpoint, type Endpoint, socket } from "../../src/index.js";
import { answerAndClose } from "../../src/transports/http-responses.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { MemoryLogger } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { ask, freePort, openSocket } from "../support/http.js";
import { until } from "../support/wait.js";

const users = socket({
  connect: async ({ params }) => {
    connects.push(params.wait);
    if (params.wait !== undefined) await pendingConnects.get(String(params.wait));
    return { kind: "accept" as const, assigns: {} };
  },
});
const routes = users.channel(
  "room:*",
  channel<AnyEvents, AssignsOf<typeof users>>().join(() => {}),
);
const connects: unknown[] = [];
const pendingConnects = new Map<string, Promise<void>>();

function makeEndpoint(): { endpoint: Endpoint; adapter: FakeAdapter } {
  const adapter = new FakeAdapter();
  const sockets = { "/socket": routes };
  const endpoint = createEndpoint({ name: "n1@test", sockets, pubsub: adapter, logger: new MemoryLogger() });
  return { endpoint, adapter };
}

it("listen() rejects if another endpoint uses the port, and stops the PubSub engine", async () => {
  const { endpoint: other } = makeEndpoint();
  const { port } = await other.listen({ port: 0, host: "127.0.0.1" });
  const { endpoint, adapter } = makeEndpoint();
  await expect(endpoint.listen({ port, host: "127.0.0.1" })).rejects.toMatchObject({
    code: "endpoint_bind_failed",
  });
  expect([endpoint.ready, adapter.stops]).toEqual([false, 1]);
  await other.stop();
});

it("listen() rejects with the error of a PubSub engine that cannot start, and opens no port", async () => {
  const { endpoint, adapter } = makeEndpoint();
  const cause = new Error("no engine");
  adapter.starting = () => Promise.reject(cause);
  const port = await freePort();
  await expect(endpoint.listen({ port, host: "127.0.0.1" })).rejects.toBe(cause);
  await expect(ask(port, "/health")).rejects.toMatchObject({ code: "ECONNREFUSED" });
});

it("a second call of listen() rejects, and the endpoint continues to serve", async () => {
  const { endpoint } = makeEndpoint();
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  await expect(endpoint.listen({ port: 0 })).rejects.toMatchObject({ code: "endpoint_state" });
  expect((await ask(port, "/ready")).status).toBe(200);
  await endpoint.stop();
});

it("stop() closes connections with code 1012, closes the port, and stops the PubSub engine once", async () => {
  const { endpoint, adapter } = makeEndpoint();
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  const client = await openSocket(port, "/socket/websocket?vsn=2.0.0");
  const closed = once(client, "close");
  await Promise.all([endpoint.stop(), endpoint.stop()]);
  expect((await closed)[0]).toBe(1012);
  await expect(ask(port, "/health")).rejects.toMatchObject({ code: "ECONNREFUSED" });
  expect(adapter.stops).toBe(1);
});

it("a client gets a 503 if the endpoint stops while the connect callback runs", async () => {
  const { endpoint } = makeEndpoint();
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  let decide: () => void = () => {};
  pendingConnects.set(
    "stop",
    new Promise((resolve) => {
      decide = resolve;
    }),
  );
  const opening = openSocket(port, "/socket/websocket?vsn=2.0.0&wait=stop").catch((cause) => String(cause));
  await until(() => connects.includes("stop"), "connect was called");
  const stopped = endpoint.stop();
  decide();
  expect(await opening).toContain("503");
  await stopped;
  expect(endpoint.stats().connections).toBe(0);
});

/** Less than the 6 s after which a stopping server closes all connections. */
const quick = { timeout: 5_000 };

it("stop() waits for running requests, but not for connections that clients keep", quick, async () => {
  let answer: (() => unknown) | undefined;
  const endpoint = createEndpoint({
    sockets: { "/socket": routes },
    logger: new MemoryLogger(),
    http: (_request, response) => {
      answer = () => response.end("page");
    },
  });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  // fetch keeps connections.
  const page = fetch(`http://127.0.0.1:${port}/`);
  const end = await until(() => answer, "the request has arrived");
  const stopped = endpoint.stop();
  end();
  expect(await (await page).text()).toBe("page");
  await stopped;
});

it("stop() does not wait for connections that browsers open in advance", quick, async () => {
  const endpoint = createEndpoint({ sockets: { "/socket": routes }, logger: new MemoryLogger() });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  const client = connect(port, "127.0.0.1");
  await once(client, "connect");
  const sinceMs = performance.now();
  await until(() => performance.now() > sinceMs + 1_100, "Node's HTTP server has the connection");
  const closed = once(client.resume(), "close");
  await endpoint.stop();
  await closed;
});

it("a refused client can finish what it sends", async () => {
  const server = createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect(Object(server.address()).port, "127.0.0.1");
  const [connection] = (await once(server, "connection")) as [Socket];
  // As after the handshake.
  answerAndClose(connection.pause(), "n1@test", { status: 403 });
  client.resume().end("more");
  await once(server.close(), "close");
  expect(connection.readableEnded).toBe(true);
});
