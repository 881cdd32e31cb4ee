import { connect, type Socket } from "node:net";
import { describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { channel } from "../../src/channels/channel-definition.js";
import type { MountOptions } from "../../src/sockets/mount-options.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { slowTest } from "../support/rounds.js";
import { onWindows, TAKES_ANY_WRITE } from "../support/skips.js";
import { startPolling } from "../support/transports/poll-client.js";
import { frame, RawWebSocket } from "../support/transports/raw-websocket.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const users = socket();
const room = channel<AnyEvents>()
  .join(() => {})
  .on("large", (ch, mib) => ch.push("large", { fill: "x".repeat(Number(mib) * 1_048_576) }));

const serve = (websocket: MountOptions["websocket"] = {}) =>
  start({ sockets: { "/socket": { socket: users.channel("room:*", room), websocket } } });

async function joined(port: number): Promise<RawWebSocket> {
  const raw = await RawWebSocket.open(port);
  raw.message("1", "1", "room:1", "phx_join", {});
  await until(() => raw.messages.length === 1, "the join reply");
  return raw;
}

/** Makes the client read part of its data at intervals. */
function readSlowly({ socket }: RawWebSocket, everyMs: number): () => void {
  socket.removeAllListeners("data");
  const timer = setInterval(() => socket.resume().once("data", () => socket.pause()), everyMs);
  return () => clearInterval(timer);
}

describe("an incomplete message", () => {
  it("counts as buffered bytes until it is complete; complete pings and pongs do not", async () => {
    const { port, endpoint } = await serve();
    const raw = await joined(port);
    for (let i = 0; i < 50; i++) raw.send(frame("x".repeat(100), { opcode: i % 2 === 0 ? 9 : 10 }));
    expect(await raw.alive()).toBe(true);
    expect(endpoint.stats().buffered_bytes).toBe(0);
    const whole = frame(JSON.stringify([null, "big", "phoenix", "heartbeat", { fill: "x".repeat(500_000) }]));
    raw.send(whole.subarray(0, 400_000));
    await until(() => endpoint.stats().buffered_bytes === 400_000, "the bytes are counted");
    raw.send(whole.subarray(400_000));
    await until(() => endpoint.stats().buffered_bytes === 0, "the message is complete");
    raw.destroy();
  });

  it("closes its connection after timeoutMs, even if more bytes arrive", async () => {
    const { port } = await serve({ timeoutMs: 400, frameBytesMax: 10_000_000 });
    const raw = await joined(port);
    raw.send(frame("", { length: 900_000 }));
    const sending = setInterval(() => raw.send("x"), 20);
    expect(await raw.ended()).toBe(1002);
    clearInterval(sending);
  });
});

describe("a client that sends no messages", () => {
  it("stays connected if it answers pings", async () => {
    const { port, endpoint } = await serve({ timeoutMs: 200 });
    const listener = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    let pings = 0;
    listener.on("ping", () => {
      pings += 1;
    });
    const silent = await joined(port);
    expect(await silent.ended(), "this client answers no pings").toBe(1002);
    await until(() => pings > 5, "pings have arrived for longer than the timeout");
    expect([listener.readyState, endpoint.stats().idle_closes_total]).toEqual([WebSocket.OPEN, 1]);
    listener.terminate();
  });
});

describe("a client with many buffered bytes", () => {
  slowTest("is not closed while it reads slowly", async () => {
    const { port, endpoint } = await serve({ timeoutMs: 3_000 });
    const raw = await joined(port);
    raw.socket.pause();
    raw.message("1", "2", "room:1", "large", 16);
    await until(() => endpoint.stats().buffered_bytes >= 16 * 1_048_576, "the message is buffered");
    const stop = readSlowly(raw, 16);
    const heartbeats = setInterval(() => raw.message(null, "h", "phoenix", "heartbeat", {}), 500);
    await until(
      () => endpoint.stats().buffered_bytes === 0 || raw.closed,
      "the client has read the message",
      15_000,
    );
    clearInterval(heartbeats);
    stop();
    expect(endpoint.stats()).toMatchObject({ limits: {}, connections: 1, buffered_bytes: 0 });
    raw.destroy();
  });

  it.skipIf(onWindows(TAKES_ANY_WRITE))(
    "is closed if it does not read, even if it sends heartbeats",
    async () => {
      const { port, endpoint } = await serve({ timeoutMs: 1_000 });
      const raw = await joined(port);
      raw.socket.pause();
      raw.message("1", "2", "room:1", "large", 20);
      const heartbeats = setInterval(() => raw.message(null, "h", "phoenix", "heartbeat", {}), 100);
      await until(() => endpoint.stats().limits["websocket.timeoutMs"] === 1, "the connection is closed");
      clearInterval(heartbeats);
      expect(endpoint.stats()).toMatchObject({ connections: 0, channels: 0, buffered_bytes: 0 });
      raw.destroy();
    },
  );
});

describe("an incomplete long-poll request", () => {
  it("closes its connection if the node exceeds bufferedBytesMax", async () => {
    const { port, endpoint } = await start({
      sockets: { "/socket": { socket: users.channel("room:*", room), longpoll: true } },
      limits: { bufferedBytesMax: 12_000_000 },
    });
    const clients: Socket[] = [];
    for (let i = 0; i < 6; i++) {
      const { token } = await startPolling(port);
      const raw = connect({ host: "127.0.0.1", port }).on("error", () => {});
      const head = `POST /socket/longpoll?vsn=2.0.0 HTTP/1.1\r\nhost: a\r\nx-phoenix-longpoll-token: ${token}\r\n`;
      raw.write(`${head}content-length: 7000000\r\n\r\n${"x".repeat(3_000_000)}`);
      clients.push(raw);
    }
    await until(() => endpoint.stats().limits.bufferedBytesMax !== undefined, "the limit is reached");
    await until(() => clients.filter(({ closed }) => closed).length > 0, "a client is disconnected");
    expect(endpoint.stats().buffered_bytes).toBeLessThanOrEqual(12_000_000);
    for (const raw of clients) raw.destroy();
    await until(() => endpoint.stats().buffered_bytes === 0, "no bytes are buffered");
  });
});
