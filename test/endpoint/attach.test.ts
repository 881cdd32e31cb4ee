import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { connect as connectHttp2, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterEach, describe, expect, it } from "vitest";
import { type WebSocket, WebSocketServer } from "ws";
import { channel, createEndpoint, type Endpoint, socket } from "../../src/index.js";
import { isWindows } from "../../src/system/windows.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { MemoryLogger } from "../support/channels/node.js";
import { ask, askRaw, nextMessage, openSocket } from "../support/http.js";
import { handshakeText, RawWebSocket } from "../support/transports/raw-websocket.js";
import { until } from "../support/wait.js";

const users = socket();
const room = channel<AnyEvents>()
  .join(() => {})
  .on("ping", (_ch, payload) => payload);
const TARGET = "/socket/websocket?vsn=2.0.0";

const running: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const stop of running.splice(0).reverse()) await stop();
});

function makeEndpoint(): Endpoint {
  const sockets = { "/socket": users.channel("room:*", room) };
  const endpoint = createEndpoint({ name: "n1@test", sockets, logger: new MemoryLogger() });
  running.push(() => endpoint.stop());
  return endpoint;
}

async function listen(server: Server): Promise<number> {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  running.push(() => new Promise((resolve) => server.close(resolve)));
  // The address of a TCP server is an AddressInfo.
  return (server.address() as AddressInfo).port;
}

/** An application that responds to each request once. */
const application: RequestListener = (request, response) => {
  if (request.url === "/missing") return void response.writeHead(404, { "x-own": "1" }).end("missing");
  let bytes = 0;
  request.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
  });
  request.on("end", () => response.end(`${request.method} ${request.url} ${bytes}`));
};

/** Node drops a response that is written after the client has ended its side. On Windows, that end arrives before `application` responds. */
async function askApplication(port: number, request: string): Promise<string> {
  if (!isWindows) return askRaw(port, request);

  const client = connect({ host: "127.0.0.1", port });
  client.write(request);
  return text(client);
}

/** Checks that a client can join and gets a reply. */
async function expectChannels(client: WebSocket): Promise<void> {
  client.send('["1","1","room:1","phx_join",{}]');
  expect(JSON.parse(String(await nextMessage(client)))[4]).toEqual({ status: "ok", response: {} });
  client.send('["1","2","room:1","ping",{"x":1}]');
  expect(JSON.parse(String(await nextMessage(client)))[4]).toEqual({ status: "ok", response: { x: 1 } });
  const closed = once(client, "close");
  client.close(1000);
  await closed;
}

describe.each(["before", "after"])(
  "an endpoint attached to an HTTP server %s the application adds its listeners",
  (order) => {
    async function setUp(prepare: (server: Server) => void) {
      const server = createServer();
      const endpoint = makeEndpoint();
      if (order === "after") prepare(server);
      await endpoint.attach(server);
      if (order === "before") prepare(server);
      return { endpoint, server, port: await listen(server) };
    }

    it("keeps the routes of the application, and adds its name to all responses", async () => {
      const { port } = await setUp((server) => server.on("request", application));
      const answers = {
        "/": { status: 200, body: "GET / 0" },
        "/missing": { status: 404, body: "missing" },
        "/healthy": { status: 200, body: "GET /healthy 0" },
        "/socket": { status: 200, body: "GET /socket 0" },
        "/socket/websocketx": { status: 200, body: "GET /socket/websocketx 0" },
      };
      for (const [path, expected] of Object.entries(answers)) {
        const answer = await ask(port, path);
        expect(answer).toMatchObject(expected);
        expect(answer.headers["x-simurgh-node"]).toBe("n1@test");
      }
      const upload = await ask(port, "/up", { method: "POST", body: Buffer.alloc(100_000) });
      expect(upload.body).toBe("POST /up 100000");
    });

    it("does not pass requests for its own paths to the listeners of the application", async () => {
      const received: string[] = [];
      const { port } = await setUp((server) => {
        server.on("request", (request, response) => {
          received.push(request.url ?? "");
          application(request, response);
        });
        server.on("upgrade", ({ url }, other) => {
          received.push(url ?? "");
          other.destroy();
        });
      });
      expect((await ask(port, "/health")).status).toBe(200);
      expect((await ask(port, "/ready")).status).toBe(200);
      expect((await ask(port, TARGET)).status).toBe(400);
      expect((await ask(port, TARGET, { method: "POST" })).status).toBe(400);
      await expectChannels(await openSocket(port, TARGET));
      expect(received).toEqual([]);
    });

    it("works together with another WebSocket server on the same HTTP server", async () => {
      const { port } = await setUp((server) => {
        server.on("request", application);
        const other = new WebSocketServer({ server, path: "/theirs" });
        other.on("connection", (client) => client.on("message", (data) => client.send(`theirs ${data}`)));
      });
      const client = await openSocket(port, "/theirs");
      client.send("hello");
      expect(String(await nextMessage(client))).toBe("theirs hello");
      client.terminate();
      await expectChannels(await openSocket(port, TARGET));
    });

    it("passes upgrade requests for other paths to the request listener of the application", async () => {
      const { port } = await setUp((server) => server.on("request", application));
      const answer = await askApplication(port, handshakeText("/page", { upgrade: "h2c" }));
      expect(answer).toMatch(/^HTTP\/1\.1 200 OK\r\n/);
      expect(answer).toContain("GET /page 0");
      const post = handshakeText("/page", { upgrade: "h2c", "content-length": "100000" });
      const posted = await askApplication(port, `${post.replace("GET", "POST")}${"x".repeat(100_000)}`);
      expect(posted).toContain("POST /page 100000");
      const large = await setUp((server) =>
        server.on("request", (_request, response) => {
          response.write("x".repeat(5_000_000), () => response.end("end"));
        }),
      );
      const long = await askApplication(large.port, handshakeText("/page", { upgrade: "h2c" }));
      expect(long.length).toBeGreaterThan(5_000_000);
    });
  },
);

describe("an attached endpoint", () => {
  it("responds with 404 to requests without a handler", async () => {
    const server = createServer();
    await makeEndpoint().attach(server);
    const port = await listen(server);
    const answer = await ask(port, "/nothing");
    expect([answer.status, answer.headers["x-simurgh-node"]]).toEqual([404, "n1@test"]);
    expect(await askRaw(port, handshakeText("/nothing"))).toMatch(/^HTTP\/1\.1 404 /);
  });

  it("keeps the request listeners of the server", async () => {
    const server = createServer(application);
    await makeEndpoint().attach(server);
    expect(server.listeners("request")).toEqual([application]);
  });

  it.each([
    ["with a request listener", application, "GET /page 0", 200],
    ["without a request listener", undefined, "", 404],
  ])("can share a server %s with another endpoint", async (_what, app, body, status) => {
    const server = createServer(app);
    const other = createEndpoint({
      name: "n2@test",
      sockets: { "/other": users.channel("room:*", room) },
      logger: new MemoryLogger(),
    });
    running.push(() => other.stop());
    await makeEndpoint().attach(server);
    await other.attach(server);
    const port = await listen(server);
    await expectChannels(await openSocket(port, TARGET));
    await expectChannels(await openSocket(port, "/other/websocket?vsn=2.0.0"));
    expect(await ask(port, "/page")).toMatchObject({ body, status });
    expect(await askApplication(port, handshakeText("/page"))).toContain(`HTTP/1.1 ${status} `);
  });

  it("keeps idle WebSockets open if the server has a timeout for requests", async () => {
    const server = createServer(application);
    server.timeout = 50;
    await makeEndpoint().attach(server);
    const port = await listen(server);
    const client = await openSocket(port, TARGET);
    const idle = connect(port, "127.0.0.1");
    await once(idle.resume(), "close");
    await expectChannels(client);
  });

  it("refuses connections after it has stopped, while the server continues to respond", async () => {
    const server = createServer(application);
    const endpoint = makeEndpoint();
    await endpoint.attach(server);
    const port = await listen(server);
    const client = await openSocket(port, TARGET);
    const closed = once(client, "close");
    await endpoint.stop();
    expect((await closed)[0]).toBe(1012);
    await expect(openSocket(port, TARGET)).rejects.toThrow("503");
    expect((await ask(port, "/ready")).status).toBe(503);
    expect((await ask(port, "/page")).body).toBe("GET /page 0");
  });
});

it("answers requests over HTTP/2", async () => {
  const server = createHttp2Server(() => {});
  // The types are for HTTP/1.1.
  await makeEndpoint().attach(server as unknown as Server);
  const client = connectHttp2(`http://127.0.0.1:${await listen(server as unknown as Server)}`);
  running.push(async () => client.destroy());
  const [headers] = await once(client.request({ ":path": "/health" }), "response");
  expect(headers).toMatchObject({ ":status": 200, "x-simurgh-node": "n1@test" });
});

it("says why a server that is closed before its endpoint keeps waiting", async () => {
  const logger = new MemoryLogger();
  const endpoint = createEndpoint({ sockets: { "/socket": users }, logger });
  const server = createServer();
  await endpoint.attach(server);
  const client = await RawWebSocket.open(await listen(server));
  running.push(() => endpoint.stop());

  const closed = new Promise((resolve) => server.close(resolve));
  await until(() => logger.at("warn").length > 0, "the warning");
  client.destroy();

  expect(logger.lines.at(-1)?.fields).toEqual({
    connections: 1,
    fix: expect.stringContaining("endpoint.stop()"),
  });
  expect(await closed).toBeUndefined();
});
