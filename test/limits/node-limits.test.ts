import { afterEach, describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import type { GuardOptions } from "../../src/limits/node-guards.js";
import { openSession } from "../../src/sockets/connect.js";
import type { Handshake } from "../../src/sockets/connect-request.js";
import { type AnySocket, socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { FakeSink } from "../support/channels/fake-sink.js";
import { type FakeNode, handshake, heads, startNode, tryConnect, turn } from "../support/channels/node.js";

let node: FakeNode;

async function start(routes: AnySocket, guards: Partial<GuardOptions>): Promise<FakeNode> {
  const none = { limits: undefined, admission: undefined, trustedProxies: undefined };
  node = await startNode(routes, { guards: { ...none, ...guards } });
  return node;
}

afterEach(() => node.core.stop());

/** Connects as a user. Returns the status if the handshake is refused. */
async function connect(overrides: Partial<Handshake>): Promise<number | (() => void)> {
  const decision = await tryConnect(node, handshake(overrides));
  if (decision.kind === "refused") return decision.answer.status;
  const session = openSession(node.mount, decision, new FakeSink());
  return () => session.onClose(1006);
}

const byName = socket({
  connect: ({ params }) => ({ name: String(params.name), tenant: params.tenant }),
  id: ({ assigns }) => `user:${assigns.name}`,
});
const as = (name: string) => ({ target: `/socket/websocket?vsn=2.0.0&name=${name}` });

describe("connections of a user", () => {
  it("are counted by the socket's id, and refused with 429 above the limit", async () => {
    await start(byName, { limits: { socketsPerUserMax: 2 } });
    const leave = await connect(as("ann"));
    expect(await connect(as("ann"))).toBeTypeOf("function");
    expect(await connect(as("ann"))).toBe(429);
    expect(await connect(as("bob"))).toBeTypeOf("function");
    if (typeof leave === "function") leave();
    expect(await connect(as("ann"))).toBeTypeOf("function");
    expect(node.core.guards.reports.exceededBy.counts.socketsPerUserMax).toBe(1);
    expect(node.logger.lines.map(({ fields }) => fields.user)).toContain("user:ann");
  });

  it("are counted by `user` if it is set, and not counted if it returns null", async () => {
    const byTenant = socket({
      connect: ({ params }) => ({ tenant: params.tenant }),
      id: () => "shared",
      user: ({ assigns }) => (assigns.tenant === undefined ? null : String(assigns.tenant)),
    });
    await start(byTenant, { limits: { socketsPerUserMax: 1 } });
    const of = (tenant: string) => ({ target: `/socket/websocket?vsn=2.0.0${tenant}` });
    expect(await connect(of("&tenant=1"))).toBeTypeOf("function");
    expect(await connect(of("&tenant=1"))).toBe(429);
    for (let i = 0; i < 3; i++) expect(await connect(of(""))).toBeTypeOf("function");
  });
});

describe("connections that open after the limit was reached", () => {
  it.each<[string, Partial<GuardOptions>]>([
    ["user", { limits: { socketsPerUserMax: 1 } }],
    ["address", { limits: { socketsPerAddressMax: 1 }, trustedProxies: [] }],
  ])("for their %s are closed with 1008", async (_whose, guards) => {
    await start(byName, guards);
    const decisions = [];
    for (let i = 0; i < 2; i++) decisions.push(await tryConnect(node, handshake(as("ann"))));
    const sinks = decisions.map((decision) => {
      if (decision.kind === "refused") throw new Error("the handshake was refused");
      const sink = new FakeSink();
      openSession(node.mount, decision, sink);
      return sink;
    });
    expect(sinks.map(({ closing }) => closing?.code)).toEqual([undefined, 1008]);
    await turn();
    expect(await connect(as("ann"))).toBe(429);
    expect(node.core.counters.connections).toBe(1);
  });
});

describe("connections of an address", () => {
  const from = (address: string, forwardedFor?: string) => ({
    peer: { address, port: 1 },
    headers: { host: "app.example", ...(forwardedFor && { "x-forwarded-for": forwardedFor }) },
  });

  it("are refused with 429 above the limit, before `connect` is called", async () => {
    let calls = 0;
    const users = socket({ connect: () => ({ calls: ++calls }) });
    await start(users, { limits: { socketsPerAddressMax: 1 }, trustedProxies: [] });
    expect(await connect(from("192.0.2.1"))).toBeTypeOf("function");
    expect(await connect(from("192.0.2.1", "203.0.113.1"))).toBe(429);
    expect(await connect(from("192.0.2.2"))).toBeTypeOf("function");
    expect(calls).toBe(2);
    expect(node.core.guards.reports.exceededBy.counts.socketsPerAddressMax).toBe(1);
  });

  it("make room for exactly one more when they close", async () => {
    await start(socket(), { limits: { socketsPerAddressMax: 2 }, trustedProxies: [] });
    const leave = await connect(from("192.0.2.1"));
    await connect(from("192.0.2.1"));
    expect(await connect(from("192.0.2.1"))).toBe(429);

    if (typeof leave === "function") leave();

    expect(await connect(from("192.0.2.1"))).toBeTypeOf("function");
    expect(await connect(from("192.0.2.1"))).toBe(429);
  });

  it("are counted by the client's address behind a trusted proxy", async () => {
    await start(socket(), { limits: { socketsPerAddressMax: 1 }, trustedProxies: ["10.0.0.0/8"] });
    expect(await connect(from("10.0.0.1", "203.0.113.1"))).toBeTypeOf("function");
    expect(await connect(from("10.0.0.2", "203.0.113.1"))).toBe(429);
    expect(await connect(from("10.0.0.1", "203.0.113.2"))).toBeTypeOf("function");
    expect(await connect(from("10.0.0.1", "1.1.1.1, 203.0.113.1"))).toBe(429);
  });

  it("are counted by the /64 network for IPv6", async () => {
    await start(socket(), { limits: { socketsPerAddressMax: 1 }, trustedProxies: [] });
    expect(await connect(from("2001:db8::1"))).toBeTypeOf("function");
    expect(await connect(from("2001:db8::2"))).toBe(429);
    expect(await connect(from("2001:db8:0:1::1"))).toBeTypeOf("function");
  });

  it("are not counted without trustedProxies", async () => {
    await start(socket(), { limits: { socketsPerAddressMax: 1 } });
    const withoutPeer = {
      ...handshake(),
      get peer(): never {
        throw new Error("the peer was read");
      },
    };
    for (let i = 0; i < 3; i++) expect((await tryConnect(node, withoutPeer)).kind).toBe("accepted");
  });
});

describe("handshakes in progress", () => {
  it("release their permits when their clients disconnect, even if connect never settles", async () => {
    const users = socket({
      connect: ({ params }) => (params.hang === "1" ? new Promise<never>(() => {}) : {}),
    });
    await start(users, { limits: { handshakesMax: 1 } });
    for (let i = 0; i < 5; i++) {
      const client = new AbortController();
      const target = "/socket/websocket?vsn=2.0.0&hang=1";
      const hanging = tryConnect(node, handshake({ target, gone: client.signal }));
      await turn();
      client.abort();
      expect((await hanging).kind).toBe("refused");
    }
    expect((await tryConnect(node, handshake())).kind).toBe("accepted");
    expect(node.core.guards.reports.exceededBy.counts.connectTimeoutMs).toBeUndefined();
    expect(node.core.guards.handshakes.inUse).toBe(0);
  });
});

describe("joins", () => {
  it("above joinsMax wait, first in, first out, and are refused after joinWaitMs", async () => {
    const opens: (() => void)[] = [];
    const users = socket();
    const room = channel<AnyEvents>().join(
      () => new Promise<object>((resolve) => opens.push(() => resolve({}))),
    );
    await start(users.channel("room:*", room), { limits: { joinsMax: 2, joinWaitMs: 1_000 } });
    const clients = await Promise.all([1, 2, 3, 4, 5].map(() => node.connect()));
    for (const [i, client] of clients.entries()) client.send(["1", "1", `room:${i}`, "phx_join", {}]);
    expect(opens).toHaveLength(2);
    opens[0]?.();
    await turn();
    await turn();
    expect(opens).toHaveLength(3);
    await node.clock.advance(1_000);
    const received = await Promise.all(clients.map((client) => client.received()));
    const late = { status: "error", response: { reason: "too many joins", retry_after_ms: 1_000 } };
    expect(heads(received[0] ?? [])).toEqual(["1 1 room:0 phx_reply ok"]);
    expect(received.slice(1, 3)).toEqual([[], []]);
    expect(received[3]).toMatchObject([["1", "1", "room:3", "phx_reply", late]]);
    expect(received[4]).toMatchObject([["1", "1", "room:4", "phx_reply", late]]);
    expect(node.core.guards.reports.exceededBy.counts).toMatchObject({ joinsMax: 3, joinWaitMs: 2 });
    for (const open of opens) open();
    await turn();
    clients[3]?.send(["2", "2", "room:3", "phx_join", {}]);
    await turn();
    expect(opens).toHaveLength(4);
  });

  it("that never settle release their permits when their clients disconnect", async () => {
    const users = socket();
    const room = channel<AnyEvents>().join((ch) =>
      ch.topic === "room:never" ? new Promise<object>(() => {}) : {},
    );
    await start(users.channel("room:*", room), { limits: { joinsMax: 2 } });
    for (let i = 0; i < 10; i++) {
      const client = await node.connect();
      client.send(["1", "1", "room:never", "phx_join", {}]);
      if (i % 2 === 0) client.hangUp();
      else client.session.close(1001, "");
    }
    await turn();
    const last = await node.connect();
    expect(heads(await last.join("room:1"))).toEqual(["1 1 room:1 phx_reply ok"]);
    expect(node.core.guards.reports.exceededBy.counts.joinTimeoutMs).toBeUndefined();
    expect(node.clock.pending, "only the liveness checks have a timer").toBe(1);
  });

  it("get an error reply after joinTimeoutMs, and a later result is ignored", async () => {
    const log: string[] = [];
    let answer = (_answer: object): void => {};
    const users = socket();
    const room = channel<AnyEvents>()
      .join((ch) => {
        log.push(`join ${ch.topic}`);
        if (ch.topic !== "room:late") return {};
        ch.subscribe("news");
        return new Promise<object>((resolve) => {
          answer = resolve;
        });
      })
      .terminate((ch, { kind }) => void log.push(`terminate ${ch.topic} ${kind}`));
    await start(users.channel("room:*", room), { limits: { joinsMax: 1 } });
    const client = await node.connect();
    client.send(["1", "1", "room:late", "phx_join", {}]);
    client.send(["2", "2", "room:next", "phx_join", {}]);
    await node.clock.advance(14_999, turn);
    expect(await client.received()).toEqual([]);
    await node.clock.advance(1, turn);
    expect(await client.received()).toEqual([
      ["1", "1", "room:late", "phx_reply", { status: "error", response: { reason: "join timeout" } }],
      ["2", "2", "room:next", "phx_reply", { status: "ok", response: {} }],
    ]);
    expect(node.core.pubsub.stats().topics, "only the topic of room:next").toBe(1);
    answer({});
    await turn();
    expect(log).toEqual(["join room:late", "join room:next", "terminate room:late closed"]);
    expect(node.core.guards.reports.exceededBy.counts.joinTimeoutMs).toBe(1);
    expect(node.core.counters.channels).toBe(1);
    expect(node.core.pubsub.stats().topics).toBe(1);
  });

  it("start for at most 2 ms per turn of the event loop, in order", async () => {
    const users = socket();
    const order: string[] = [];
    const room = channel<AnyEvents>().join((ch) => {
      order.push(ch.topic);
      node.clock.skip(0.75);
      return {};
    });
    await start(users.channel("room:*", room), {});
    const clients = await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map(() => node.connect()));
    for (const [i, client] of clients.entries()) client.send(["1", "1", `room:${i}`, "phx_join", {}]);
    const perTurn = [order.length];
    while (order.length < 8) {
      const before = order.length;
      await turn();
      perTurn.push(order.length - before);
    }
    expect(perTurn[0]).toBe(3);
    expect(Math.max(...perTurn)).toBe(3);
    expect(order).toEqual(clients.map((_, i) => `room:${i}`));
    expect(node.core.guards.reports.exceededBy.counts.joinsMax).toBeUndefined();
  });

  it("release their permits with any result", async () => {
    const users = socket();
    const room = channel<AnyEvents>().join(async (ch) => {
      if (ch.topic === "room:throw") throw new Error("no");
      return {};
    });
    await start(users.channel("room:*", room), { limits: { joinsMax: 1 } });
    const deep = `${"[".repeat(9_000)}${"]".repeat(9_000)}`;
    for (let i = 0; i < 3; i++) {
      const gone = await node.connect();
      gone.send(["1", "1", "room:gone", "phx_join", {}]);
      const waiting = await node.connect();
      waiting.send(["1", "1", "room:waits", "phx_join", {}]);
      waiting.hangUp();
      gone.hangUp();
      (await node.connect()).send(["1", "1", "room:throw", "phx_join", {}]);
      (await node.connect()).send(`["1",${deep},"room:1","phx_join",{}]`);
      await turn();
      await turn();
    }
    const last = await node.connect();
    expect(heads(await last.join("room:1"))).toEqual(["1 1 room:1 phx_reply ok"]);
  });
});

describe("many clients that disconnect at once", () => {
  it("have their channels closed for at most 2 ms per turn of the event loop", async () => {
    const users = socket();
    let ended = 0;
    const room = channel<AnyEvents>()
      .join(() => {})
      .terminate(() => {
        ended += 1;
        node.clock.skip(0.75);
      });
    await start(users.channel("room:*", room), {});
    const clients = await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map(() => node.connect()));
    for (const client of clients) await client.join("room:1");
    for (const client of clients) client.hangUp();
    const perTurn = [ended];
    while (ended < 8) {
      const before = ended;
      await turn();
      perTurn.push(ended - before);
    }
    expect(perTurn).toEqual([3, 3, 2]);
    expect(node.core.counters).toMatchObject({ connections: 0, channels: 0 });
  });
});

describe("the limits of a node", () => {
  it.each([
    [{ limits: { handshakesMax: 0 } }],
    [{ limits: { headersTimeoutMs: Number.POSITIVE_INFINITY } }],
    [{ limits: { headersTimeoutMs: 20_000, requestTimeoutMs: 10_000 } }],
    [{ limits: { hanshakesMax: 1 } as object }],
    [{ trustedProxies: ["10.0.0.0/40"] }],
    [{ trustedProxies: ["balancer.example"] }],
  ])("reject invalid values: %j", async (guards) => {
    await expect(start(socket(), guards)).rejects.toMatchObject({
      code: "endpoint_config_invalid",
    });
  });
});
