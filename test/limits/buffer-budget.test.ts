import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, type FakeNode, startNode, turn } from "../support/channels/node.js";

const users = socket();
const room = channel<AnyEvents>()
  .join(() => {})
  .on("echo", (_ch, payload) => payload);
const routes = users.channel("room:*", room);

const MB = 1_000_000;

/** A node with a limit of 10 MB for its buffers. */
const start = (): Promise<FakeNode> =>
  startNode(routes, {
    guards: { limits: { bufferedBytesMax: 10 * MB }, trustedProxies: undefined },
  });

async function joined(node: FakeNode, topic = "room:1"): Promise<FakeClient> {
  const client = await node.connect();
  await client.join(topic);
  return client;
}

/** Requests data that the client does not read. */
async function queueData(client: FakeClient, megabytes: number): Promise<void> {
  client.sink.full = true;
  for (let i = 0; i < megabytes * 10; i++) {
    client.send(["1", "2", "room:1", "echo", { fill: "x".repeat(MB / 10) }]);
    await turn();
  }
}

const closings = (clients: readonly FakeClient[]) => clients.map(({ sink }) => sink.closing?.code);

describe("the buffers of a node", () => {
  it("are limited: connections with the most bytes are closed first", async () => {
    const node = await start();
    const small = await joined(node);
    await queueData(small, 1);
    const large = await Promise.all(Array.from({ length: 20 }, () => joined(node)));
    for (const client of large) {
      await queueData(client, 3);
      expect(node.core.guards.buffers.measure()).toBeLessThanOrEqual(10 * MB);
    }
    expect(closings([small])).toEqual([undefined]);
    expect(closings(large).filter((code) => code === 1013).length).toBeGreaterThanOrEqual(17);
    expect(node.core.guards.reports.exceededBy.counts).toEqual({
      bufferedBytesMax: closings(large).filter(Boolean).length,
    });
    expect(node.logger.at("warn"), "one line, not one for each").toEqual(["limit exceeded"]);
  });

  it("are freed first for clients that have been slow for longer", async () => {
    const node = await start();
    const old = await joined(node);
    await queueData(old, 3);
    await node.clock.advance(10_000, turn);
    const fresh = await joined(node);
    await queueData(fresh, 6);
    expect(closings([old, fresh])).toEqual([1013, undefined]);
  });

  it("count a message once for all clients that have not read it", async () => {
    const node = await start();
    const clients = await Promise.all(Array.from({ length: 50 }, () => joined(node)));
    for (const { sink } of clients) sink.full = true;
    // The first message is in the sink of each client. The others are queued and shared.
    node.core.pubsub.broadcast("room:1", "first", {});
    await turn();
    for (let i = 0; i < 40; i++) {
      node.core.pubsub.broadcast("room:1", "e", { fill: "x".repeat(MB / 10) });
      await turn();
    }
    expect(node.core.guards.buffers.measure()).toBeLessThan(5 * MB);
    expect(closings(clients).filter(Boolean)).toEqual([]);
  });

  it("include incomplete messages", async () => {
    const node = await start();
    const clients = await Promise.all(Array.from({ length: 10 }, () => joined(node)));
    for (const { sink } of clients) {
      sink.incompleteBytes = 2 * MB;
      node.core.guards.buffers.addAndEnforce(2 * MB);
    }
    expect(closings(clients).filter((code) => code === 1013).length).toBeGreaterThanOrEqual(5);
    expect(node.core.guards.buffers.measure()).toBeLessThanOrEqual(10 * MB);
  });
});

describe("a client that was idle for a long time", () => {
  it("can send a large message, because older buffers are freed first", async () => {
    const node = await start();
    const [listener, holder] = [await joined(node), await joined(node)];
    await node.clock.advance(600_000, async () => {
      for (const { sink } of [listener, holder]) sink.bytesReceived += 6;
    });
    holder.sink.incompleteBytes = 4 * MB;
    await node.clock.advance(20_000, turn);
    listener.sink.incompleteBytes = 4 * MB;
    node.core.guards.buffers.addAndEnforce(8 * MB);
    expect(closings([listener, holder])).toEqual([undefined, 1013]);
  });
});

describe("an incomplete message", () => {
  it("closes the connection after the timeout, even if more bytes arrive", async () => {
    const node = await startNode(routes, { websocket: { timeoutMs: 8_000 } });
    const [slow, busy] = [await joined(node), await joined(node)];
    for (let i = 0; i < 12; i++) {
      for (const { sink } of [slow, busy]) {
        sink.incompleteBytes += 1;
        sink.bytesReceived += 1;
      }
      busy.send([null, "1", "phoenix", "heartbeat", {}]);
      expect(slow.sink.closing, `after ${i} s`).toEqual(
        i < 8 ? undefined : slow.sink.closing && { code: 1002, reason: "message timeout" },
      );
      await node.clock.advance(1_000, turn);
    }
    expect(closings([slow, busy])).toEqual([1002, undefined]);
  });
});

describe("a client that sends nothing", () => {
  it("is pinged, and stays connected if it answers", async () => {
    const node = await startNode(routes, { websocket: { timeoutMs: 60_000 } });
    const [listener, active, silent] = [await joined(node), await joined(node), await joined(node)];
    let answered = 0;
    for (let second = 1; second <= 300; second++) {
      await node.clock.advance(1_000, turn);
      if (second % 9 === 0) active.sink.bytesReceived += 10;
      if (listener.sink.pings > answered) listener.sink.bytesReceived += 6;
      answered = listener.sink.pings;
    }
    expect(closings([listener, active, silent])).toEqual([undefined, undefined, 1002]);
    expect(answered).toBeGreaterThanOrEqual(7);
    expect(active.sink.pings, "its messages are enough").toBe(0);
  });

  it.each([0, 1, 4, 9, 10, 11])(
    "keeps a proxy with a 30 s timeout from closing it, if its first heartbeat is after %i s",
    async (offset) => {
      const node = await startNode(routes, { websocket: { timeoutMs: 60_000 } });
      const { sink } = await joined(node);
      let [answered, quietS, longestS] = [0, 0, 0];

      for (let second = 1; second <= 130; second++) {
        await node.clock.advance(1_000, turn);
        longestS = Math.max(longestS, ++quietS);
        if (second % 30 !== offset && sink.pings === answered) continue;

        sink.bytesReceived += 6;
        [answered, quietS] = [sink.pings, 0];
      }
      expect(longestS).toBeLessThanOrEqual(21);
    },
  );

  it("is closed if pings are off", async () => {
    const node = await startNode(routes, { websocket: { timeoutMs: 60_000, pings: false } });
    const listener = await joined(node);
    await node.clock.advance(80_000, turn);
    expect([listener.sink.pings, listener.sink.closing?.code]).toEqual([0, 1002]);
  });

  it("is not pinged at the same time as all others", async () => {
    const node = await startNode(routes);
    const clients = await Promise.all(Array.from({ length: 100 }, () => node.connect()));
    const pings = (): number => clients.reduce((sum, { sink }) => sum + sink.pings, 0);
    let most = 0;
    for (let second = 0; second < 50 && pings() < 100; second++) {
      const before = pings();
      await node.clock.advance(1_000, turn);
      most = Math.max(most, pings() - before);
    }
    expect(pings()).toBeGreaterThanOrEqual(100);
    expect(most).toBeLessThanOrEqual(10);
  });
});
