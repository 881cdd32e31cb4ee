import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { afterEach, describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { startPolling } from "../support/transports/poll-client.js";
import { handshakeText, RawWebSocket } from "../support/transports/raw-websocket.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const users = socket();
const routes = users.channel(
  "room:*",
  channel<AnyEvents>().join(() => {}),
);
const sockets = { "/socket": { socket: routes, longpoll: true } };

const opened: Socket[] = [];
afterEach(async () => {
  for (const connection of opened.splice(0)) connection.destroy();
});

/** Opens a connection and sends text. If the text is a complete request, waits for the response. */
async function open(port: number, sent = ""): Promise<Socket> {
  const connection = connect({ host: "127.0.0.1", port });
  opened.push(connection);
  connection.on("error", () => {});
  await once(connection, "connect");
  connection.write(sent);
  if (sent.endsWith("\r\n\r\n")) await once(connection, "data");
  connection.resume();
  return connection;
}

const health = "GET /health HTTP/1.1\r\nhost: a\r\n\r\n";
const closed = (all: readonly Socket[]) =>
  all.map(({ readableEnded, destroyed }) => readableEnded || destroyed);

describe("idle HTTP connections", () => {
  it("are closed above halfOpenMax, the longest-idle first, while WebSockets and polls stay open", async () => {
    const { port, endpoint } = await start({ sockets, limits: { halfOpenMax: 4 } });
    const webSocket = await RawWebSocket.open(port);
    const poller = await startPolling(port);
    await poller.post(["1", "1", "room:1", "phx_join", {}]);
    await poller.messages();
    const poll = poller.get();
    await until(() => endpoint.stats().polls_waiting === 1, "the poll waits");
    const idle: Socket[] = [];
    for (let i = 0; i < 8; i++) idle.push(await open(port, health));
    await until(() => closed(idle).filter(Boolean).length === 4, "four connections are closed");
    expect(closed(idle)).toEqual([true, true, true, true, false, false, false, false]);
    expect(endpoint.stats()).toMatchObject({ half_open: 4, polls_waiting: 1 });
    expect(await webSocket.alive()).toBe(true);
    endpoint.broadcast("room:1", "hello", {});
    expect((await poll).status).toBe(200);
    webSocket.destroy();
  });

  it("do not include a WebSocket whose handshake was sent with another request", async () => {
    const { port, endpoint } = await start({ sockets });
    await open(port, health + handshakeText("/socket/websocket?vsn=2.0.0"));
    await until(() => endpoint.stats().connections === 1, "the WebSocket is open");
    expect(endpoint.stats().half_open).toBe(0);
  });

  it("are not closed when many clients connect at once and send their requests later", async () => {
    const { port, endpoint } = await start({ sockets, limits: { halfOpenMax: 4 } });
    const clients = await Promise.all(Array.from({ length: 100 }, () => open(port)));
    await until(() => endpoint.stats().half_open >= 4, "the connections are accepted");
    const answers = clients.map(async (connection) => {
      connection.write("GET /health HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n");
      return (await text(connection)).split("\r\n", 1)[0];
    });
    expect(new Set(await Promise.all(answers))).toEqual(new Set(["HTTP/1.1 200 OK"]));
  });
});
