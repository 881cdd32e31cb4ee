import { describe, expect, it } from "vitest";
import { channel, socket } from "../../src/index.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, type FakeNode, heads, startNode, turn } from "../support/channels/node.js";

const users = socket();
let release: () => void = () => {};
const slow = () =>
  new Promise<void>((resolve) => {
    release = resolve;
  });
const room = channel<AnyEvents>()
  .join(() => {})
  .on("ping", () => ({}))
  .on("slow", async (ch) => {
    await slow();
    ch.broadcast("finished", {});
    return {};
  })
  .terminate(async (ch) => {
    if (ch.topic !== "room:saves") return;
    await slow();
    ch.broadcast("saved", {});
  });
const routes = users.channel("room:*", room);
const quick = { noticeMs: 0, clientsPerSecond: 20, timeoutMs: 10_000 };

async function connectClients(node: FakeNode, count: number): Promise<FakeClient[]> {
  const clients: FakeClient[] = [];
  for (let i = 0; i < count; i++) clients.push(await node.connect());
  return clients;
}

const closedCount = (clients: readonly FakeClient[]) =>
  clients.filter(({ sink }) => sink.closing?.code === 1012).length;

describe("a drain", () => {
  it("closes no connection until noticeMs has passed, so that load balancers remove the node first", async () => {
    const node = await startNode(routes, { drain: { ...quick, noticeMs: 1_500 } });
    const clients = await connectClients(node, 3);
    void node.core.drain();
    expect([node.core.state, node.core.ready]).toEqual(["draining", false]);
    await node.clock.advance(1_499, turn);
    expect(closedCount(clients)).toBe(0);
    await node.clock.advance(1, turn);
    expect(closedCount(clients)).toBe(2);
  });

  it("closes connections gradually, and ends with the last one", async () => {
    const node = await startNode(routes, { drain: quick });
    const clients = await connectClients(node, 5);
    let done = false;
    const drained = node.core.drain().then(() => {
      done = true;
    });
    const counts = [closedCount(clients)];
    for (let i = 0; i < 2; i++) {
      await node.clock.advance(100, turn);
      counts.push(closedCount(clients));
    }
    expect(counts).toEqual([2, 4, 5]);
    await drained;
    expect(done).toBe(true);
    expect(node.logger.at("info")).toEqual(["draining"]);
    expect(node.clock.pending, "only the timer of the idle sweeps remains").toBe(1);
  });

  it("closes connections faster if the time limit requires it", async () => {
    const node = await startNode(routes, { drain: { ...quick, clientsPerSecond: 1, timeoutMs: 300 } });
    const clients = await connectClients(node, 9);
    const drained = node.core.drain();
    await node.clock.advance(300, turn);
    await drained;
    expect(closedCount(clients)).toBe(9);
  });

  it("starts its time limit after noticeMs", async () => {
    const options = { noticeMs: 1_500, clientsPerSecond: 1, timeoutMs: 300 };
    const node = await startNode(routes, { drain: { ...quick, ...options } });
    const clients = await connectClients(node, 9);
    void node.core.drain();
    await node.clock.advance(1_500, turn);
    expect(closedCount(clients)).toBe(3);
    await node.clock.advance(300, turn);
    expect(closedCount(clients)).toBe(9);
  });

  it("also closes connections that opened after it started", async () => {
    const node = await startNode(routes, { drain: { ...quick, noticeMs: 100 } });
    const drained = node.core.drain();
    const late = await node.connect();
    await node.clock.advance(100, turn);
    await drained;
    expect(closedCount([late])).toBe(1);
  });

  it("runs once, even if it is requested several times, and ends when the node stops", async () => {
    const node = await startNode(routes, { drain: { ...quick, clientsPerSecond: 10 } });
    const clients = await connectClients(node, 2);
    const first = node.core.drain();
    expect(node.core.drain()).toBe(first);
    await node.core.stop();
    await first;
    expect(clients.map(({ sink }) => sink.closing?.reason)).toEqual(["draining", "stopped"]);
    expect(node.core.state).toBe("stopped");
  });

  it("sends earlier messages before the close frame", async () => {
    const node = await startNode(routes, { drain: quick });
    const client = await node.connect();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "ping", {}]);
    await node.core.drain();
    expect(heads(await client.received())).toEqual(["1 2 room:1 phx_reply ok"]);
  });

  it("can be cancelled: the other connections stay open, and new ones are accepted", async () => {
    const node = await startNode(routes, { drain: quick });
    const clients = await connectClients(node, 5);
    const drained = node.core.drain();
    expect(node.core.cancelDrain()).toBe(true);
    await drained;
    await node.clock.advance(1_000, turn);
    expect([closedCount(clients), node.core.ready, node.core.state]).toEqual([2, true, "ready"]);
    expect(node.core.cancelDrain(), "no drain is running").toBe(false);
  });

  it("can be started again after it was cancelled", async () => {
    const node = await startNode(routes, { drain: quick });
    const clients = await connectClients(node, 3);
    void node.core.drain();
    node.core.cancelDrain();
    const drained = node.core.drain();
    await node.clock.advance(1_000, turn);
    await drained;
    expect(closedCount(clients)).toBe(3);
  });

  it("cannot be cancelled after the node has stopped", async () => {
    const node = await startNode(routes, { drain: quick });
    void node.core.drain();
    await node.core.stop();
    expect([node.core.cancelDrain(), node.core.state]).toEqual([false, "stopped"]);
  });
});

describe("a stop", () => {
  it("waits for running handlers, so that their messages are sent", async () => {
    const node = await startNode(routes);
    const client = await node.connect();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "slow", {}]);
    let stopped = false;
    const stopping = node.core.stop().then(() => {
      stopped = true;
    });
    await node.clock.advance(1_000, turn);
    expect([stopped, node.adapter.stops, node.core.counters.callbacks_waiting]).toEqual([false, 0, 1]);
    release();
    await turn();
    await node.clock.advance(100, turn);
    await stopping;
    expect(node.adapter.published.map(({ topic }) => topic)).toContain("room:1");
    expect([node.adapter.stops, node.core.counters.callbacks_waiting]).toEqual([1, 0]);
  });

  it("waits for an async terminate, so that its messages are sent", async () => {
    const node = await startNode(routes);
    await (await node.connect()).join("room:saves");
    const stopping = node.core.stop();
    await node.clock.advance(1_000, turn);
    expect(node.adapter.stops).toBe(0);
    release();
    await node.clock.advance(100, turn);
    await stopping;
    expect(node.adapter.published.map(({ topic }) => topic)).toContain("room:saves");
  });

  it("ends after the engine has stopped", async () => {
    const node = await startNode(routes);
    const engine = slow();
    node.adapter.stop = () => engine;
    let stopped = false;
    const stopping = node.core.stop().then(() => {
      stopped = true;
    });
    await turn();
    await turn();
    expect(stopped).toBe(false);
    release();
    await stopping;
  });

  it("does not wait for handlers longer than handlersMs", async () => {
    const node = await startNode(routes, { drain: { handlersMs: 200 } });
    const client = await node.connect();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "slow", {}]);
    const stopping = node.core.stop();
    await turn();
    await node.clock.advance(220, turn);
    await stopping;
    expect(node.logger.at("warn")).toEqual(["stopped with running callbacks"]);
    release();
  });
});
