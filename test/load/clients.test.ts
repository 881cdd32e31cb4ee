import { createServer } from "node:http";
import { afterEach, describe, expect, it } from "vitest";
import { PollConnection } from "../../load/src/client/poll-connection.js";
import type { LoadScenario } from "../../load/src/index.js";
import { channel, createEndpoint, error, socket } from "../../src/index.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { FaultyServer } from "../support/load/faulty-server.js";
import { LoadHarness } from "../support/load/load-run.js";
import { until } from "../support/wait.js";

const cleanUps: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

/** A server that rejects joins without the right token. */
async function startServer(): Promise<string> {
  const users = socket();
  const room = channel<AnyEvents>()
    .join((_ch, params) =>
      JSON.stringify(params).includes("wrong") ? error({ reason: "unauthorized" }) : {},
    )
    .on("shout", (ch, payload) => ch.broadcast("shout", { payload }))
    .on("ping", (_ch, payload) => payload);
  const endpoint = createEndpoint({
    sockets: { "/socket": { socket: users.channel("room:*", room), longpoll: true } },
    secretKeyBase: "a".repeat(64),
  });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  cleanUps.push(() => endpoint.stop());
  return `ws://127.0.0.1:${port}/socket`;
}

async function run(scenario: Omit<LoadScenario, "url">, messages: number, workers = 2) {
  const load = new LoadHarness({ ...scenario, limits: { settle: "30s" }, url: await startServer() }, workers);
  cleanUps.push(() => load.close());
  await load.joined();
  await load.publish(messages);
  await load.finish();
  return load;
}

const broadcasts = { publish: { rate: 60 }, duration: "1s" } as const;

describe("load clients", () => {
  it("receive each message once with V1, over WebSocket and long poll", async () => {
    const load = await run({ connections: 8, vsn: 1, longPollShare: 0.5, ...broadcasts }, 60);
    const { counters } = load.collector;
    expect(load.collector.failures()).toEqual([]);
    expect(counters).toMatchObject({
      joins: 8,
      published: 60,
      delivered: 480,
      lost: 0,
      duplicated: 0,
      reordered: 0,
    });
  });

  it("receive each message once with V2 over long poll", async () => {
    const load = await run({ connections: 4, longPollShare: 1, ...broadcasts }, 60);
    expect(load.collector.failures()).toEqual([]);
    expect(load.collector.counters).toMatchObject({ published: 60, delivered: 240, lost: 0, reordered: 0 });
  });

  it("receive only messages of their own topics", async () => {
    const topics = { name: "room:{n}", perClient: 2, clientsPerTopic: 4 };
    const load = await run({ connections: 12, topics, ...broadcasts }, 60);
    const { counters } = load.collector;
    expect(counters).toMatchObject({ joins: 24, published: 60, delivered: 240, lost: 0, foreign: 0 });
  });

  it("receive all messages as slow readers, with separate latencies", async () => {
    const slow = { share: 0.25, pause: "200ms" };
    const load = await run({ connections: 8, slow, ...broadcasts }, 60);
    expect(load.collector.counters).toMatchObject({ delivered: 480, lost: 0 });
    expect(load.collector.distribution("slow")?.count).toBe(120);
    expect(load.collector.distribution("broadcast")?.count).toBe(360);
  });

  it("reconnect after churn and storms without lost messages", async () => {
    const storms = [{ at: "300ms", share: 0.5 }];
    // With 40 clients, at least one is always connected.
    const load = await run(
      { connections: 40, churn: 10, storms, publish: { rate: 60 }, duration: "2s" },
      120,
    );
    const { counters } = load.collector;
    // The number that churn adds depends on the machine.
    expect(counters.leaves).toBeGreaterThanOrEqual(8);
    expect(counters.reconnects).toBeGreaterThanOrEqual(8);
    expect(counters).toMatchObject({ disconnects: 0, lostSteady: 0, lostDisconnect: 0, duplicated: 0 });
  });

  it("count the expected replies", async () => {
    const publish = { rate: 60, event: "ping", expect: "reply" } as const;
    const load = await run({ connections: 4, publish, duration: "1s" }, 60);
    expect(load.collector.counters).toMatchObject({ replies: 60, expected: 0, lost: 0, publishErrors: 0 });
    expect(load.collector.distribution("reply")?.count).toBe(60);
  });

  it.each([
    ["stays open", false],
    ["is closed", true],
  ])("count missing replies if the connection %s", async (_what, isCut) => {
    const server = await FaultyServer.start();
    cleanUps.push(() => server.stop());
    const publish = { rate: 20, expect: "reply" } as const;
    const load = new LoadHarness({ url: server.url, connections: 4, publish, duration: "500ms" });
    cleanUps.push(() => load.close());
    await load.joined();
    await load.publish(10);
    if (isCut) server.cut();
    const { counters } = load.collector;
    await until(() => counters.disconnects === (isCut ? 4 : 0), "the connections have the expected state");
    load.send({ kind: "finish" });
    expect(counters).toMatchObject({ published: 10, replies: 0, unanswered: 10 });
  });

  it("replace the placeholders in templates", async () => {
    const topics = { name: "room:lobby", join: { token: "{token}" } };
    const load = new LoadHarness({
      url: await startServer(),
      connections: 4,
      topics,
      tokens: ["right", "wrong"],
    });
    cleanUps.push(() => load.close());
    await load.settled(2, 2);
    await load.finish();
    // Refused clients retry, like phoenix.js.
    expect(load.collector.failures()).toEqual([
      { name: "join: error unauthorized", count: expect.toSatisfy((count: number) => count >= 2) },
    ]);
  });
});

describe("a load client with long poll", () => {
  it("polls with the token of the last answer, so that the server can repeat a lost one", async () => {
    const tokens: (string | null)[] = [];
    const server = createServer((request, response) => {
      tokens.push(new URL(request.url ?? "", "http://localhost").searchParams.get("token"));
      if (tokens.length > 3) return;
      const status = tokens.length === 1 ? 410 : 200;
      response.end(JSON.stringify({ status, token: `t${tokens.length}`, messages: [] }));
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = server.address();
    const url = new URL(`ws://127.0.0.1:${typeof address === "object" ? address?.port : 0}/socket/websocket`);
    const ignored = { onOpen() {}, onText() {}, onBinary() {}, onBytes() {}, onEnd() {} };
    const connection = new PollConnection({ url, headers: {}, authToken: null }, undefined, ignored);
    cleanUps.push(() => {
      connection.drop();
      server.closeAllConnections();
      server.close();
    });
    await until(() => tokens.length === 4, "the client has polled four times");
    expect(tokens).toEqual([null, "t1", "t2", "t3"]);
  });
});
