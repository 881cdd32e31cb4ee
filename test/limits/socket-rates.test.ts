import { afterEach, describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import type { SocketLimits } from "../../src/options/socket-limits.js";
import { presence } from "../../src/presence/presence.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, type FakeNode, startNode } from "../support/channels/node.js";
import { type AnyChannel, PresenceCluster } from "../support/presence/presence-nodes.js";
import { slowTest } from "../support/rounds.js";

let node: FakeNode;

async function connected(limits: Partial<SocketLimits>): Promise<FakeClient> {
  const users = socket();
  const room = channel<AnyEvents>()
    .join(() => {})
    .on("ping", (_ch, payload) => payload);
  node = await startNode(users.channel("room:*", room), { limits });
  const client = await node.connect();
  await client.join("room:1");
  return client;
}

afterEach(() => node.core.stop());

const ping = (ref: string | null) => ["1", ref, "room:1", "ping", {}] as const;
const refused = (ref: string, retryAfterMs: number, reason = "rate limited") => [
  "1",
  ref,
  "room:1",
  "phx_reply",
  { status: "error", response: { reason, retry_after_ms: retryAfterMs } },
];

describe("messages per second", () => {
  const limits = { messagesPerS: 10, messagesBurstMax: 3 };

  it("above the limit get an error reply with retry_after_ms", async () => {
    const client = await connected(limits);
    for (const ref of ["2", "3", "4"]) client.send(ping(ref));
    expect((await client.received())[2]).toEqual(refused("4", 100));
    await node.clock.advance(100);
    client.send(ping("5"));
    expect(await client.received()).toMatchObject([["1", "5", "room:1", "phx_reply", { status: "ok" }]]);
    expect(node.core.guards.reports.exceededBy.counts).toEqual({ messagesPerS: 1 });
  });

  it("without a ref are dropped and counted above the limit", async () => {
    const client = await connected(limits);
    for (let i = 0; i < 5; i++) client.send(ping(null));
    expect(await client.received()).toHaveLength(2);
    expect(node.core.guards.reports.exceededBy.counts).toEqual({ messagesPerS: 3 });
  });

  it("include heartbeats, whose error reply keeps phoenix.js connected", async () => {
    const client = await connected(limits);
    for (let i = 0; i < 4; i++) client.send([null, "h", "phoenix", "heartbeat", {}]);
    const answers = await client.received();
    expect(answers).toHaveLength(4);
    expect(answers[3]).toMatchObject([null, "h", "phoenix", "phx_reply", { status: "error" }]);
  });

  it("include leaves, which are never refused", async () => {
    const client = await connected(limits);
    for (const ref of ["2", "3", "4"]) client.send(ping(ref));
    client.send(["1", "5", "room:1", "phx_leave", {}]);
    const answers = await client.received();
    expect(answers.slice(-2)).toMatchObject([
      ["1", "5", "room:1", "phx_reply", { status: "ok" }],
      ["1", "1", "room:1", "phx_close", {}],
    ]);
  });

  it("close the connection with 1008 after too many refusals", async () => {
    const client = await connected({ ...limits, refusalsMax: 4 });
    for (let i = 0; i < 10; i++) client.send(ping(`${i}`));
    await client.received();
    expect(client.sink.closing).toEqual({ code: 1008, reason: "rate limited" });
    expect(node.core.guards.reports.exceededBy.counts).toEqual({ messagesPerS: 5, refusalsMax: 1 });
  });

  it("count as several refusals if they are large, because parsing them takes long", async () => {
    const client = await connected({ ...limits, refusalsMax: 20 });
    for (let i = 0; i < 10; i++) client.send(["1", `${i}`, "room:1", "ping", "x".repeat(900_000)]);
    expect(client.sink.closing).toEqual({ code: 1008, reason: "rate limited" });
    expect(node.core.guards.reports.exceededBy.counts).toEqual({ messagesPerS: 3, refusalsMax: 1 });
  });

  it("above the limit do not close the connection if they are rare", async () => {
    const client = await connected({ ...limits, refusalsMax: 4 });
    for (let minute = 0; minute < 5; minute++) {
      for (let i = 0; i < 6; i++) client.send(ping(`${i}`));
      client.sink.bytesReceived++;
      await node.clock.advance(60_000);
    }
    expect(client.sink.closing).toBeUndefined();
    expect(node.core.guards.reports.exceededBy.counts.messagesPerS).toBe(16);
  });

  it("above the limit are logged once in ten seconds, with their number", async () => {
    const client = await connected({ ...limits, refusalsMax: 1_000 });
    for (let i = 0; i < 200; i++) client.send(ping(null));
    await node.clock.advance(10_000);
    for (let i = 0; i < 4; i++) client.send(ping(null));
    const lines = node.logger.lines.filter(({ message }) => message === "limit exceeded");
    expect(lines.map(({ fields }) => [fields.limit, fields.times])).toEqual([
      ["messagesPerS", 1],
      ["messagesPerS", 198],
    ]);
  });

  it("are limited before they wait for a join", async () => {
    const users = socket();
    let open = (): void => {};
    const room = channel<AnyEvents>()
      .join(() => new Promise<object>((resolve) => (open = () => resolve({}))))
      .on("ping", (_ch, payload) => payload);
    node = await startNode(users.channel("room:*", room), { limits });
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    for (const ref of ["2", "3", "4"]) client.send(ping(ref));
    expect(await client.received()).toEqual([refused("4", 100)]);
    open();
    expect((await client.received()).map((message) => (message as unknown[])[1])).toEqual(["1", "2", "3"]);
  });
});

describe("a client above the limits", () => {
  /** Sends until the message is accepted. Waits as long as it is told. Returns the number of refusals. */
  async function sendPatiently(client: FakeClient, payload: string): Promise<number> {
    for (let refusals = 0; ; refusals++) {
      client.send(["1", "2", "room:1", "ping", payload]);
      const [answer] = (await client.received()) as [unknown[]];
      const { status, response } = answer[4] as { status: string; response: { retry_after_ms: number } };
      if (status === "ok") return refusals;
      await node.clock.advance(response.retry_after_ms);
    }
  }

  slowTest("that waits for retry_after_ms is never closed: 20 MB arrive in pieces of 64 KiB", async () => {
    const client = await connected({});
    let refusals = 0;
    for (let n = 0; n < 320; n++) refusals += await sendPatiently(client, "x".repeat(65_500));
    expect(refusals).toBeGreaterThan(200);
    expect(client.sink.closing).toBeUndefined();
  });

  it("that sends at 60 Hz and ignores the replies loses messages, but not its connection", async () => {
    const client = await connected({ messagesPerS: 20, messagesBurstMax: 100 });
    for (let n = 0; n < 60 * 60; n++) {
      client.send(["1", `${n}`, "room:1", "ping", { x: n, y: n }]);
      await node.clock.advance(1_000 / 60);
    }
    expect(client.sink.closing).toBeUndefined();
    expect(node.core.guards.reports.exceededBy.counts.messagesPerS).toBeGreaterThan(2_000);
  });
});

describe("bytes per second", () => {
  it("above the limit get an error reply", async () => {
    const client = await connected({ bytesPerS: 1_000, bytesBurstMax: 1_000 });
    client.send(["1", "2", "room:1", "ping", { fill: "x".repeat(1_500) }]);
    client.send(ping("3"));
    const [large, refusal] = await client.received();
    expect(large).toMatchObject(["1", "2", "room:1", "phx_reply", { status: "ok" }]);
    expect(refusal).toMatchObject([
      "1",
      "3",
      "room:1",
      "phx_reply",
      { response: { reason: "rate limited" } },
    ]);
    expect(node.core.guards.reports.exceededBy.counts).toEqual({ bytesPerS: 1 });
  });

  it("include binary messages", async () => {
    const client = await connected({ bytesPerS: 1_000, bytesBurstMax: 1_000 });
    const bytes = (fill: number) =>
      new Uint8Array([0, 1, 1, 6, 4, ...Buffer.from("12room:1ping"), ...new Uint8Array(fill)]);
    client.session.onBinary(bytes(2_000));
    client.session.onBinary(bytes(0));
    await client.received();
    expect(node.core.guards.reports.exceededBy.counts).toEqual({ bytesPerS: 1 });
    expect(node.core.counters.messages_in_total).toBe(3);
  });
});

describe("joins per second", () => {
  it("above the limit get an error reply, and finally close the connection", async () => {
    const client = await connected({ joinsPerS: 2, joinsBurstMax: 3, refusalsMax: 5 });
    expect(await client.join("room:2")).toMatchObject([["1", "1", "room:2", "phx_reply", { status: "ok" }]]);
    await client.join("room:1");
    const [refusal] = await client.join("room:3");
    expect(refusal).toMatchObject([
      "1",
      "1",
      "room:3",
      "phx_reply",
      { response: { reason: "too many joins" } },
    ]);
    for (let i = 0; i < 10; i++) client.send(["1", "1", `room:${i}`, "phx_join", {}]);
    await client.received();
    expect(client.sink.closing?.code).toBe(1008);
    expect(node.core.guards.reports.exceededBy.counts.joinsPerS).toBe(6);
  });
});

describe("messages to clients", () => {
  it("have no rate limit", async () => {
    const client = await connected({
      messagesPerS: 1,
      messagesBurstMax: 1,
      bytesPerS: 1,
      bytesBurstMax: 100,
    });
    for (let i = 0; i < 1_000; i++) node.core.pubsub.broadcast("room:1", "shout", { i });
    expect(await client.received()).toHaveLength(1_000);
  });
});

describe("the limits of a socket", () => {
  it.each([
    [{ messagesPerS: 0 }],
    [{ messagesPerS: Number.NaN }],
    [{ bytesPerS: 1.5 }],
    [{ joinsPerS: -1 }],
    [{ refusalsMax: "9" as unknown as number }],
  ])("must be integers of at least 1, or Infinity: not %j", async (limits) => {
    await expect(connected(limits)).rejects.toMatchObject({ code: "endpoint_config_invalid" });
  });

  it("are turned off by Infinity", async () => {
    const off = Number.POSITIVE_INFINITY;
    const bursts = { messagesBurstMax: 1, bytesBurstMax: 1, joinsBurstMax: 1 };
    const client = await connected({ ...bursts, messagesPerS: off, bytesPerS: off, joinsPerS: off });
    for (let i = 0; i < 1_000; i++) client.send('["1",null,"room:1","ping",{}]');
    await client.received();
    expect(node.core.guards.reports.exceededBy.counts).toEqual({});
    expect(node.core.counters.messages_in_total).toBe(1_001);
  });
});

describe("a join that sends messages to other clients", () => {
  /** Joins and leaves until a join is refused. Returns the number of joins. `others`: number of other clients. */
  async function rejoin(
    others: number,
    afterJoin: (ch: AnyChannel) => void | Promise<void>,
  ): Promise<number> {
    let isFull = false;
    const users = socket();
    const room = channel<AnyEvents>().join((ch) => {
      ch.afterJoin(() => (isFull ? afterJoin(ch) : undefined));
    });
    const limits = { joinsPerS: 10, joinsBurstMax: 50 };
    node = await startNode(users.channel("room:*", room), { limits });
    for (let i = 0; i < others; i++) await (await node.connect()).join("room:1");
    isFull = true;
    const client = await node.connect();
    for (let i = 0; i < 60; i++) await client.join("room:1", String(i));
    return node.core.counters.joins_total - others;
  }
  const fill = "x".repeat(10_000);

  it("counts as several joins, including the broadcasts of its leave", async () => {
    expect(await rejoin(9, (ch) => ch.broadcast("here", { fill }))).toBe(3);
  });

  it("counts as one join if only its own client receives messages", async () => {
    expect(await rejoin(9, (ch) => ch.push("history", { fill: fill.repeat(20) }))).toBe(50);
  });

  slowTest("counts as several joins with presence and 500 clients, with the default limits", async () => {
    const people = presence({ topics: { "*": { keysMax: Number.POSITIVE_INFINITY } } });
    const cluster = new PresenceCluster(people);
    const { connect, core } = await cluster.start("n1@test");
    for (let i = 0; i < 500; i++) await (await connect()).join("p:1", "1", { who: `user-${i}`, quiet: true });
    const client = await connect();
    for (let i = 0; i < 1_000; i++) client.send([`${i}`, `${i}`, "p:1", "phx_join", { who: "again" }]);
    expect(core.counters.joins_total - 500).toBeLessThan(150);
    await core.stop();
  });
});
