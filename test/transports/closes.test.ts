import { describe, expect, it, vi } from "vitest";
import { WebSocket } from "ws";
import { channel } from "../../src/channels/channel-definition.js";
import type { MountOptions } from "../../src/sockets/mount-options.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { MemoryLogger } from "../support/channels/node.js";
import { connectChannels } from "../support/clients/channel-client.js";
import type { WireClient } from "../support/clients/wire-client.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { ask } from "../support/http.js";
import { onWindows, TAKES_ANY_WRITE } from "../support/skips.js";
import { RawWebSocket } from "../support/transports/raw-websocket.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const users = socket({
  connect: ({ params }) => ({ user: params.user }),
  id: ({ assigns }) => (typeof assigns.user === "string" ? `user:${assigns.user}` : undefined),
});
const terminated: string[] = [];
const room = channel<AnyEvents, AssignsOf<typeof users>>()
  .join(() => {})
  .on("ping", () => ({}))
  .terminate((ch, { kind }) => void terminated.push(`${ch.topic} ${kind}`));

const serve = (options: Partial<MountOptions> = {}, more: object = {}) =>
  start({ sockets: { "/socket": { socket: users.channel("room:*", room), ...options } }, ...more });

const closingOf = (client: WireClient) => until(() => client.closing, "the connection is closed");

describe("a disconnect of a socket id", () => {
  it("closes the connections with this id on all nodes with 1001, and no others", async () => {
    const cluster = await memoryEngine().createCluster();
    const one = await serve({}, { pubsub: cluster.createAdapter(), name: "n1@test" });
    const two = await serve({}, { pubsub: cluster.createAdapter(), name: "n2@test" });
    const near = await connectChannels(one.port, "user=7");
    const far = await connectChannels(two.port, "user=7");
    const other = await connectChannels(two.port, "user=8");
    const nameless = await connectChannels(two.port);
    for (const client of [near, far, other, nameless]) await client.join("room:1");
    terminated.length = 0;
    one.endpoint.disconnect("user:7");
    for (const { wire, next } of [near, far]) {
      expect((await closingOf(wire)).code).toBe(1001);
      await expect(next()).rejects.toThrow("1001");
    }
    expect(terminated).toEqual(["room:1 closed", "room:1 closed"]);
    await other.silence();
    await nameless.silence();
    expect(one.endpoint.stats()).toMatchObject({ connections: 0, channels: 0 });
  });

  it("ends the session at once, even if the client does not answer the close frame", async () => {
    const { endpoint, port } = await serve();
    const raw = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0&user=7`);
    await until(() => raw.readyState === raw.OPEN, "the WebSocket is open");
    raw.send('["1","1","room:1","phx_join",{}]');
    await until(() => endpoint.stats().channels === 1, "the channel is joined");
    raw.pause();
    endpoint.disconnect("user:7");
    raw.send('["1","2","room:1","ping",{}]');
    await until(() => endpoint.stats().connections === 0, "the connection is closed");
    expect(endpoint.stats()).toMatchObject({ channels: 0, messages_in_total: 1 });
    raw.terminate();
  });
});

describe("a drain", () => {
  it("closes all connections with 1012 in batches", async () => {
    const { endpoint, port } = await serve({}, { drain: { noticeMs: 0 } });
    const clients = await Promise.all([1, 2, 3, 4, 5].map(() => connectChannels(port)));
    for (const client of clients.slice(1)) await client.join("room:1");
    terminated.length = 0;
    const done = endpoint.drain();
    expect(endpoint.ready).toBe(false);
    expect((await ask(port, "/ready")).status).toBe(503);
    expect((await ask(port, "/health")).status).toBe(200);
    await done;
    for (const { wire } of clients) expect((await closingOf(wire)).code).toBe(1012);
    expect(terminated).toHaveLength(4);
    expect(endpoint.stats()).toMatchObject({ connections: 0, channels: 0 });
  });
});

describe("a connection", () => {
  it("is closed if its client sends nothing for timeoutMs, not even WebSocket pings", async () => {
    const { endpoint, port } = await serve({ websocket: { timeoutMs: 200, pings: false } });
    const idle = await connectChannels(port);
    const busy = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    await until(() => busy.readyState === busy.OPEN, "the WebSocket is open");
    // Each pong triggers the next ping.
    busy.on("pong", () => busy.ping());
    busy.ping();
    await idle.join("room:1");
    expect((await closingOf(idle.wire)).code).toBe(1002);
    expect(endpoint.stats().idle_closes_total).toBe(1);
    expect(busy.readyState).toBe(busy.OPEN);
    busy.terminate();
  });

  const shape = /vsn 2\.0\.0 takes \[join_ref,ref,topic,event,payload\]$/;

  it.each<[string, string | Buffer, number, RegExp]>([
    ["a message that is too large", "x".repeat(101), 1009, /larger than frameBytesMax|too big/],
    ["invalid JSON", "not json", 1011, shape],
    ["a message of V1", '{"topic":"t","event":"e","payload":{},"ref":"1"}', 1011, shape],
    ["too few elements", '["1","2","t","e"]', 1011, shape],
    ["a truncated binary frame", Buffer.from([0, 1, 1]), 1011, shape],
  ])("with %s is closed with a code and a reason", async (_what, data, code, reason) => {
    const logger = new MemoryLogger();
    const { port, endpoint } = await serve({ websocket: { frameBytesMax: 100 } }, { logger });
    const good = await connectChannels(port);
    const bad = await connectChannels(port);
    await good.join("room:1");
    await bad.join("room:1");
    await bad.wire.send(data);
    expect(await closingOf(bad.wire)).toEqual({ code, reason: expect.stringMatching(reason) });
    await good.silence();
    await until(() => endpoint.stats().connections === 1, "only the other connection is open");
    expect(logger.at("warn")).toEqual([code === 1009 ? "limit exceeded" : "protocol fault"]);
  });

  it.skipIf(onWindows(TAKES_ANY_WRITE)).each([false, true])(
    "is cut if its client ends its side but reads nothing (compress: %s)",
    async (compress) => {
      const { endpoint, port } = await serve({ websocket: { compress } });
      const client = await RawWebSocket.open(port, "/socket/websocket?vsn=2.0.0&user=7");
      client.message("1", "1", "room:1", "phx_join", {});
      await until(() => client.messages.length === 1, "the channel is joined");
      client.socket.pause();
      endpoint.broadcast("room:1", "large", { text: "x".repeat(20_000_000) });
      await until(() => endpoint.stats().buffered_bytes > 0, "the client reads too slowly");
      client.socket.end();
      // The server has noticed the end before it responds.
      await ask(port, "/health");
      vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
      endpoint.disconnect("user:7");
      vi.advanceTimersByTime(5_000);
      vi.useRealTimers();
      // The server stops when its last connection is closed.
      let hasStopped = false;
      void endpoint.stop().then(() => {
        hasStopped = true;
      });
      await until(() => hasStopped, "the connection is closed", 2_000).finally(() => client.destroy());
    },
  );

  it("that is lost without a close frame ends its channels", async () => {
    const { endpoint, port } = await serve();
    const raw = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    await until(() => raw.readyState === raw.OPEN, "the WebSocket is open");
    raw.send('["1","1","room:1","phx_join",{}]');
    await until(() => endpoint.stats().channels === 1, "the channel is joined");
    raw.terminate();
    await until(() => endpoint.stats().connections === 0, "the connection has ended", 5_000);
    expect(endpoint.stats().channels).toBe(0);
  });

  it("with invalid UTF-8 is closed with 1007", async () => {
    const { port } = await serve();
    const raw = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    await until(() => raw.readyState === raw.OPEN, "the WebSocket is open");
    raw.send(Buffer.from([0xff, 0xfe]), { binary: false });
    const closing = new Promise((resolve) => {
      raw.once("close", (code, reason) => resolve([code, String(reason)]));
    });
    expect(await closing).toEqual([1007, expect.stringContaining("UTF-8")]);
  });
});
