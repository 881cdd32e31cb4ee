import { once } from "node:events";
import type { Server as HttpServer } from "node:http";
import http2 from "node:http2";
import { type AddressInfo, connect, createServer, Server, type Socket } from "node:net";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { createEndpoint } from "../../src/endpoint/create-endpoint.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { silentLogger } from "../../src/system/logger.js";
import { acceptHandles, type TcpHandle, writeNow } from "../../src/system/tcp-handles.js";
import { ClientSocket } from "../../src/transports/node/client-socket.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { ask } from "../support/http.js";
import { onWindows } from "../support/skips.js";
import { RawWebSocket } from "../support/transports/raw-websocket.js";
import { until } from "../support/wait.js";

interface Connection {
  readonly handle: TcpHandle;
  readonly accepted: ClientSocket;
  readonly client: Socket;
  /** What the client has read. */
  readonly chunks: Buffer[];
  /** What the server's reader was told. */
  readonly events: string[];
}

/** Returns a function that opens a connection to a server that accepts handles. */
async function startServer(): Promise<() => Promise<Connection>> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  acceptHandles(server, (handle) => server.emit("handle", handle, ClientSocket.ofHandle(handle)));

  return async () => {
    const client = connect((server.address() as AddressInfo).port, "127.0.0.1").on("error", () => {});
    const [[handle, accepted]] = await Promise.all([once(server, "handle"), once(client, "connect")]);
    const connection: Connection = { handle, accepted, client, chunks: [], events: [] };

    client.on("data", (chunk) => connection.chunks.push(chunk));
    accepted.onClosed(() => connection.events.push("forgotten"));
    accepted.readWith({
      received: (bytes: Buffer) => connection.events.push(String(bytes)),
      ended: () => accepted.destroy(),
      closed: () => connection.events.push("closed"),
    });
    onTestFinished(() => {
      client.destroy();
      accepted.destroy();
    });
    return connection;
  };
}

const textOf = ({ chunks }: Connection) => String(Buffer.concat(chunks));
const untilForgotten = ({ events }: Connection) =>
  until(() => events.includes("forgotten"), "the connection is closed");

describe.skipIf(onWindows("sockets have no descriptor"))("a connection that begins as a handle", () => {
  const states: Record<string, (connection: Connection) => unknown> = {
    "without a stream": () => {},
    "with a stream": ({ accepted }) => accepted.toStream(),
    "with a full stream": ({ accepted, client }) => {
      client.pause();
      while (accepted.write(Buffer.alloc(1_000_000)));
    },
  };
  const ends: Record<string, (connection: Connection) => unknown> = {
    "the server destroys it": ({ accepted }) => accepted.destroy(),
    "the server destroys its stream": ({ accepted }) => accepted.toStream().destroy(),
    "its stream fails": ({ accepted }) => accepted.toStream().destroy(new Error("failed")),
    "the client ends it": ({ client }) => client.end(),
    "the client resets it": ({ client }) => client.resetAndDestroy(),
  };
  const cases = Object.keys(states).flatMap((state) => Object.keys(ends).map((end) => [state, end]));

  it.each(cases)("%s, writes nothing to the next owner of its descriptor after %s", async (state, end) => {
    const open = await startServer();
    const first = await open();
    const { fd } = first.handle;
    states[state]?.(first);
    ends[end]?.(first);
    await until(() => first.handle.fd < 0, "the descriptor is closed");

    // The system hands out the lowest free number, which may be a client's side.
    const others = [await open(), await open(), await open()];
    const descriptors = others.flatMap(({ handle, client }) => [
      handle.fd,
      Reflect.get(client, "_handle").fd,
    ]);
    expect(descriptors).toContain(fd);

    first.accepted.write(Buffer.from("secret"));
    // Even a caller that has missed the end.
    expect(writeNow(first.handle, Buffer.from("secret"))).toBe(0);
    for (const { accepted, client } of others) {
      accepted.write(Buffer.from("yours"));
      client.write("mine");
    }
    await until(
      () => others.every((other) => textOf(other) !== "" && other.events.length > 0),
      "both sides have read",
    );
    expect(others.map((other) => [textOf(other), ...other.events])).toEqual(
      others.map(() => ["yours", "mine"]),
    );
  });

  it.each(cases)("%s, tells its reader and its server once after %s", async (state, end) => {
    const connection = await (await startServer())();
    states[state]?.(connection);
    ends[end]?.(connection);
    await untilForgotten(connection);

    // A late caller gets a closed stream.
    expect(connection.accepted.toStream().destroyed).toBe(true);
    connection.accepted.destroy();
    await new Promise(setImmediate);
    expect(connection.events.toSorted()).toEqual(["closed", "forgotten"]);
  });

  it("keeps the order of its bytes while a slow client fills and empties the system's buffer", async () => {
    const connection = await (await startServer())();
    const { accepted, client, chunks } = connection;
    const sent: Buffer[] = [];
    const write = (length: number) => {
      sent.push(Buffer.alloc(length, sent.length));
      return accepted.write(sent.at(-1) ?? Buffer.of());
    };

    for (let round = 0; round < 3; round++) {
      client.pause();
      while (write(300_001));
      write(1);
      // The system has room again while the stream still has a queue.
      const writeMore = () => void write(7);
      client.on("data", writeMore).resume();
      await once(accepted.toStream(), "drain");
      client.off("data", writeMore);
      write(1);
    }

    accepted.toStream().end();
    await once(client, "end");
    expect(Buffer.concat(chunks).equals(Buffer.concat(sent))).toBe(true);
  });

  it("reads each byte once, before and after it gets its stream", async () => {
    const { accepted, client, events } = await (await startServer())();
    client.write("one");
    await until(() => events.length === 1, "the handle has read");
    expect(accepted.streamIfAny).toBeUndefined();

    accepted.toStream().pause();
    client.write("two");
    await until(() => accepted.bytesRead === 6, "the stream has read");
    expect(events).toEqual(["one"]);

    accepted.resume();
    await until(() => events.length === 2, "the stream flows");
    expect(events).toEqual(["one", "two"]);
  });

  it("ends a stream that it gets after the client has ended its side", async () => {
    const { accepted, client } = await (await startServer())();
    const ended = vi.fn();
    accepted.readWith({ received: () => {}, ended, closed: () => {} });
    client.end();
    await until(() => ended.mock.calls.length > 0, "the handle has read the end");

    await once(accepted.release().resume(), "end");
    expect(accepted.isOpen).toBe(false);
  });

  it("passes on nothing of a buffer that has more than its own read, and later clients get streams", async () => {
    // A copy of the module, because it remembers this for the whole process.
    const copy = "../../src/system/tcp-handles.js?copy";
    const { startReading } = await import(copy);
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());

    const handle = {
      bytesRead: 4,
      setNoDelay: () => 0,
      readStart: () => 0,
      onread: (_data: ArrayBuffer) => {},
    };
    const reader = { bytesRead: 0, handleReceived: vi.fn(), destroy: vi.fn() };
    expect(startReading(handle, reader)).toBe(true);
    handle.onread(new ArrayBuffer(65_536));

    expect(reader.handleReceived).not.toHaveBeenCalled();
    expect(reader.destroy).toHaveBeenCalledOnce();
    expect(warn).toHaveBeenCalledOnce();
    expect(startReading({ ...handle }, reader)).toBe(false);
  });
});

describe.skipIf(onWindows("sockets have no descriptor"))("the endpoint's own server", () => {
  const start = useEndpoints();

  /** Serves a WebSocket and a request, and returns the connections that began as handles. */
  async function serveClients(): Promise<ClientSocket[]> {
    const ofHandle = vi.spyOn(ClientSocket, "ofHandle");
    onTestFinished(() => ofHandle.mockRestore());

    const room = channel<{ shout: object }>()
      .join(() => {})
      .on("shout", (ch, payload) => ch.broadcast("shout", { payload }));
    const users = socket({ connect: async ({ info }) => ({ address: info.peer.address }) });
    const { port } = await start({ sockets: { "/socket": users.channel("room:*", room) } });

    const client = await RawWebSocket.open(port);
    client.message("1", "1", "room:1", "phx_join", {});
    expect(await client.alive()).toBe(true);
    client.message("1", "2", "room:1", "shout", "hello");
    await until(() => JSON.stringify(client.messages).includes("hello"), "the broadcast arrives");
    expect((await ask(port, "/ready")).status).toBe(200);

    client.destroy();
    return ofHandle.mock.results.map(({ value }) => value);
  }

  it("gives a stream to a request, and none to a WebSocket that joins and pushes", async () => {
    const accepted = await serveClients();
    expect(accepted.map(({ streamIfAny }) => streamIfAny !== undefined)).toEqual([false, true]);
  });

  it("closes a silent connection that arrives while it stops", async () => {
    let respond = () => {};
    const endpoint = createEndpoint({
      sockets: { "/socket": socket() },
      logger: silentLogger,
      http: (_request, response) => {
        respond = () => void response.end();
        hasRequest = true;
      },
    });
    let hasRequest = false;
    const { port, takeOver } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const balancer = createServer({ pauseOnConnect: true }, (client) => takeOver?.(client.resume())).listen(
      0,
      "127.0.0.1",
    );
    onTestFinished(() => void balancer.close());

    const answer = ask(port, "/slow");
    await until(() => hasRequest, "the request has arrived");
    const stopped = endpoint.stop();
    await until(
      () =>
        ask(port, "/ready").then(
          () => false,
          () => true,
        ),
      "the port is closed",
    );

    await once(connect((balancer.address() as AddressInfo).port, "127.0.0.1").resume(), "close");
    respond();
    expect((await answer).status).toBe(200);
    await stopped;
  });

  it("stops although it was given a socket that had closed", async () => {
    const endpoint = createEndpoint({ sockets: { "/socket": socket() }, logger: silentLogger });
    const { port, takeOver } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const closed = connect(port, "127.0.0.1").destroy();
    await once(closed, "close");

    takeOver?.(closed);
    await expect(endpoint.stop()).resolves.toBeUndefined();
  });

  it.each(["fd", "bytesRead", "writeQueueSize", "setNoDelay", "readStart", "getpeername"])(
    "uses plain sockets if its handle lacks %s",
    async (member) => {
      const { listen } = Server.prototype;
      const spy = vi.spyOn(Server.prototype, "listen").mockImplementation(function (this: Server, ...args) {
        const hide = () => Object.defineProperty(Reflect.get(this, "_handle"), member, { value: undefined });
        return listen.apply(this.once("listening", hide), args);
      });
      onTestFinished(() => spy.mockRestore());

      expect(await serveClients()).toEqual([]);
    },
  );
});

it("gives `connect` the address on an HTTP/2 server, after another request of its session has ended", async () => {
  let proceed: (() => void) | undefined;
  const addresses: string[] = [];
  const users = socket({
    connect: async ({ info }) => {
      await new Promise<void>((resolve) => {
        proceed = resolve;
      });
      addresses.push(info.peer.address);
      return {};
    },
  });
  const endpoint = createEndpoint({
    sockets: { "/socket": { socket: users, longpoll: true } },
    logger: silentLogger,
  });
  const server = http2.createServer((_request, response) => response.end());
  await endpoint.attach(server as unknown as HttpServer);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const session = http2.connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(async () => {
    session.destroy();
    await endpoint.stop();
    server.close();
  });

  const get = (path: string) => once(session.request({ ":path": path }).resume(), "close");
  const poll = get("/socket/longpoll?vsn=2.0.0");
  await until(() => proceed !== undefined, "connect runs");
  await get("/other");
  await get("/other");
  proceed?.();
  await poll;
  expect(addresses).toEqual(["127.0.0.1"]);
});
