/** A node that wakes from a freeze does nothing for a token that was revoked meanwhile, and loses nothing of other clients. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  channel,
  createEndpoint,
  type Endpoint,
  memoryStore,
  type RoomStore,
  type Store,
  socket,
} from "../../src/index.js";
import { silentLogger } from "../../src/system/logger.js";
import { connect } from "../../src/testing/index.js";
import { jsonToken, jsonVerifier } from "../support/auth/json-tokens.js";
import { MemoryLogger } from "../support/channels/node.js";
import {
  nextJson,
  openLongPoll,
  openWire,
  sendJson,
  type WireClient,
} from "../support/clients/wire-client.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";
import { speedUpTime } from "../support/fast-time.js";
import { ask } from "../support/http.js";
import { lasting } from "../support/lasting.js";
import { deferred, until } from "../support/wait.js";

const tokenOf = (sub: string) => jsonToken({ sub, jti: sub, iat: Date.now() / 1_000 - 60 });

const leap = (byMs = 6_000) => void vi.setSystemTime(Date.now() + byMs);

/** Two nodes in this process. The first one is cut off from the engine and the store, and then sees time leap. */
async function setUp(place: "the store" | "another node") {
  speedUpTime(5);

  const cluster = new FakeCluster(new FakeClock(), { latencyMs: 0 });
  const records = await memoryStore().rooms({ clock: new FakeClock(), logger: silentLogger, logMs: 1_000 });
  const control = { beforeRequest: (): unknown => undefined, afterRequest: (): unknown => undefined };

  function storeOf(hooks: Partial<typeof control>): Store {
    const send = async <Result>(request: () => Promise<Result>) => {
      await hooks.beforeRequest?.();
      const result = await request();
      await hooks.afterRequest?.();
      return result;
    };
    const connection: RoomStore = {
      identity: "own",
      read: (key) => send(() => records.read(key)),
      tags: (keys) => send(() => records.tags(keys)),
      log: (key, after) => send(() => records.log(key, after)),
      due: (from, to, limit) => send(() => records.due(from, to, limit)),
      write: (write) => send(() => records.write(write)),
      remove: (key, tag) => send(() => records.remove(key, tag)),
      close: async () => {},
    };
    return { name: "own", rooms: async () => connection };
  }

  const done: string[] = [];
  const chat = channel<Record<string, object>, { name: string }>()
    .join((ch) => void done.push(`${ch.assigns.name} joins ${ch.topic}`))
    .on("work", () => leap(400))
    .on("post", (ch) => ({ count: done.push(`${ch.assigns.name} posts`) }));
  const users = socket({
    auth: { verifier: jsonVerifier, param: "token" },
    connect({ token }) {
      done.push(`${token.subject} connects`);
      return { name: String(token.subject) };
    },
    id: ({ assigns }) => `user:${assigns.name}`,
  }).channel("chat:*", chat);

  async function start(name: string, store: Store) {
    const logger = new MemoryLogger();
    const endpoint = createEndpoint({
      name,
      pubsub: cluster.createAdapter(),
      store: place === "the store" ? store : memoryStore(),
      sockets: { "/socket": { socket: users, longpoll: true } },
      api: {
        async authorize(bearer) {
          const checked = await jsonVerifier.verify(bearer);
          return checked.ok ? { token: checked.token, actions: ["nodes"], topics: [] } : undefined;
        },
      },
      secretKeyBase: "a secret that all nodes share",
      logger,
    });
    onTestFinished(() => endpoint.stop());
    return {
      logger,
      endpoint: endpoint as Endpoint,
      ...(await endpoint.listen({ port: 0, host: "127.0.0.1" })),
    };
  }

  const frozen = await start("frozen@test", storeOf(control));
  const other = await start("other@test", storeOf({}));

  async function connect(sub: string, transport: string) {
    const open = transport === "websocket" ? openWire : openLongPoll;
    const token = encodeURIComponent(tokenOf(sub));
    const client = await open(frozen.port, `/socket/${transport}?vsn=2.0.0&token=${token}`);
    onTestFinished(() => client.close());
    return client;
  }

  return {
    ...frozen,
    done,
    control,
    connect,
    leap: () => leap(),
    async join(sub: string, transport: string) {
      const client = await connect(sub, transport);
      await sendJson(client, ["1", "1", "chat:1", "phx_join", {}]);
      await nextJson(client);
      return client;
    },
    async revokeDuringFreeze(tokenId: string, frozenMs?: number) {
      cluster.cutOff(["frozen@test"], false);
      const woken = deferred();
      control.beforeRequest = () => woken.promise.then(() => lasting(20));
      await other.endpoint.revokeAndWait({ tokenId });

      done.length = 0;
      leap(frozenMs);
      woken.resolve();
      if (place === "another node") void lasting(20).then(() => cluster.heal());
    },
  };
}

/** The events that a client has received by its close. */
async function eventsUntilClose(client: WireClient) {
  const events = [];
  for (let count = 0; count < 10; count++) {
    const message = await nextJson(client).catch(() => undefined);
    if (!Array.isArray(message)) break;
    events.push(message[3]);
  }
  return events;
}

describe.each(["the store", "another node"] as const)(
  "a revocation that a frozen node finds in %s",
  (place) => {
    describe.each(["websocket", "longpoll"])("over %s", (transport) => {
      it.each([
        ["a push", ["1", "2", "chat:1", "post", {}], "omar posts"],
        ["a join", ["2", "2", "chat:2", "phx_join", {}], "omar joins chat:2"],
      ])("stops %s", async (_what, message, ofOmar) => {
        const node = await setUp(place);
        const [ada, omar] = [await node.join("ada", transport), await node.join("omar", transport)];

        await node.revokeDuringFreeze("ada");
        await Promise.all([sendJson(ada, message), sendJson(omar, message)]);

        expect(await nextJson(omar)).toMatchObject({ 4: { status: "ok" } });
        await until(() => ada.closing, "the connection is closed");
        expect(node.done).toEqual([ofOmar]);
      });

      it.each([
        ["a broadcast", 10, false],
        ["a large broadcast", 200_000, false],
        ["a broadcast before a disconnect", 10, true],
      ])("withholds %s", async (_what, length, disconnects) => {
        const node = await setUp(place);
        const [ada, omar] = [await node.join("ada", transport), await node.join("omar", transport)];

        await node.revokeDuringFreeze("ada");
        void node.endpoint.broadcast("chat:1", "first", { text: "x".repeat(length) });
        void node.endpoint.broadcast("chat:1", "second", {});
        if (disconnects) node.endpoint.disconnect("user:ada");

        expect([await nextJson(omar), await nextJson(omar)]).toMatchObject([{ 3: "first" }, { 3: "second" }]);
        expect(await eventsUntilClose(ada)).toEqual([]);
      });

      it("refuses a handshake", async () => {
        const node = await setUp(place);

        await node.revokeDuringFreeze("ada");
        await Promise.allSettled([node.connect("ada", transport), node.connect("omar", transport)]);

        expect(node.done).toEqual(["omar connects"]);
      });
    });

    it("stops the last push of a client that has left", async () => {
      const node = await setUp(place);
      const clients = [await node.join("ada", "websocket"), await node.join("omar", "websocket")];

      await node.revokeDuringFreeze("ada");
      for (const client of clients) await sendJson(client, ["1", "2", "chat:1", "post", {}]);
      await lasting(10);
      for (const client of clients) client.close();

      await until(() => node.done.includes("omar posts"), "the push has run");
      expect(node.done).toEqual(["omar posts"]);
    });

    it("refuses a request", async () => {
      const node = await setUp(place);
      const request = (sub: string) =>
        ask(node.port, "/api/nodes", { headers: { authorization: `Bearer ${tokenOf(sub)}` } });

      await node.revokeDuringFreeze("ada");

      expect(await Promise.all([request("ada"), request("omar")])).toMatchObject([
        { status: 401 },
        { status: 200 },
      ]);
    });
  },
);

it.each([
  ["never answers", () => new Promise(() => {})],
  ["fails", () => Promise.reject(new Error("away"))],
])("a node that wakes goes on serving if its store %s", async (_how, beforeRequest) => {
  const node = await setUp("the store");
  const omar = await node.join("omar", "websocket");

  node.control.beforeRequest = beforeRequest;
  node.leap();
  await sendJson(omar, ["1", "2", "chat:1", "post", {}]);

  expect(await nextJson(omar)).toMatchObject({ 4: { status: "ok" } });
});

it("a node that keeps freezing goes on serving through an outage of its store", async () => {
  const node = await setUp("the store");
  const omar = await node.join("omar", "websocket");

  node.control.beforeRequest = () =>
    lasting(1)
      .then(node.leap)
      .then(() => Promise.reject(new Error("away")));
  node.leap();
  await sendJson(omar, ["1", "2", "chat:1", "post", {}]);

  expect(await nextJson(omar)).toMatchObject({ 4: { status: "ok" } });
  // Both nodes see the leaps, and the other one would catch up without end.
  node.control.beforeRequest = () => undefined;
});

it.each([2_000, 6_000])(
  "a node that keeps blocking for %i ms goes on serving, and says that sign-outs are late",
  async (blockMs) => {
    const node = await setUp("the store");
    const omar = await node.join("omar", "websocket");

    node.control.beforeRequest = () => leap(blockMs);
    node.leap();
    await sendJson(omar, ["1", "2", "chat:1", "post", {}]);

    expect(await nextJson(omar)).toMatchObject({ 4: { status: "ok" } });
    expect(node.logger.at("warn")).toContain("node is overloaded, so sign-outs reach its clients late");
    await node.endpoint.stop();
  },
);

it("a sign-out holds while the node works off the pushes that have waited", async () => {
  const node = await setUp("the store");
  const [omar, ada] = [await node.join("omar", "websocket"), await node.join("ada", "websocket")];
  let answer: ReturnType<typeof ask> | undefined;

  // The node's read of the store doesn't have the sign-out yet.
  node.control.afterRequest = async () => {
    node.control.afterRequest = () => undefined;
    await node.revokeDuringFreeze("ada", 0);
    for (let count = 0; count < 6; count++) await sendJson(omar, ["1", "2", "chat:1", "work", {}]);
    await sendJson(ada, ["1", "2", "chat:1", "post", {}]);
    answer = ask(node.port, "/api/nodes", { headers: { authorization: `Bearer ${tokenOf("ada")}` } });
    await lasting(50);
  };
  node.leap();

  await until(() => ada.closing, "the connection is closed");
  expect(node.done).toEqual([]);
  expect(await answer).toMatchObject({ status: 401 });
});

it.each([1, 2, 3])("a sign-out holds during the freeze after %i others", async (count) => {
  const node = await setUp("the store");
  const ada = await node.join("ada", "websocket");

  let left = count;
  node.control.afterRequest = async () => {
    if (--left > 0) return node.leap();

    node.control.afterRequest = () => undefined;
    await node.revokeDuringFreeze("ada");
    await sendJson(ada, ["1", "2", "chat:1", "post", {}]);
  };
  node.leap();

  await until(() => ada.closing, "the connection is closed");
  expect(node.done).toEqual([]);
});

it.each([3_500, 6_000])(
  "a sign-out holds during a freeze of %i ms, in which the store's read times out",
  async (frozenMs) => {
    const node = await setUp("the store");
    const ada = await node.join("ada", "websocket");

    node.control.afterRequest = async () => {
      node.control.afterRequest = () => undefined;
      await node.revokeDuringFreeze("ada", frozenMs);
      await sendJson(ada, ["1", "2", "chat:1", "post", {}]);
      await vi.advanceTimersByTimeAsync(3_200);
    };
    node.leap();

    await until(() => ada.closing, "the connection is closed");
    expect(node.done).toEqual([]);
  },
);

it("a sign-out holds on a node whose handlers add up to a freeze", async () => {
  const node = await setUp("the store");
  const [ada, omar] = [await node.join("ada", "websocket"), await node.join("omar", "websocket")];

  await node.revokeDuringFreeze("ada", 0);
  for (let count = 0; count < 6; count++) await sendJson(omar, ["1", "2", "chat:1", "work", {}]);
  await sendJson(ada, ["1", "2", "chat:1", "post", {}]);

  await until(() => ada.closing, "the connection is closed");
  expect(node.done).toEqual([]);
});

it("a test's clock may leap after the endpoint has started", async () => {
  const cluster = new FakeCluster(new FakeClock());
  const users = socket({ auth: { verifier: jsonVerifier, param: "token" } }).channel(
    "chat",
    channel().join(),
  );
  const endpoint = createEndpoint({
    sockets: { "/socket": users },
    pubsub: cluster.createAdapter(),
    logger: false,
  });
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  await endpoint.listen({ port: 0, host: "127.0.0.1" });
  const chat = (await connect(endpoint, { params: { token: tokenOf("ada") } })).channel("chat");

  vi.setSystemTime(Date.now() + 60_000);

  expect(await chat.join()).toEqual({});
  await endpoint.stop();
});

it("a node reads again if the store's connection has broken during the freeze", async () => {
  const node = await setUp("the store");
  const ada = await node.join("ada", "websocket");

  await node.revokeDuringFreeze("ada");
  const failures = [new Error("connection reset")];
  node.control.beforeRequest = () => failures.length > 0 && Promise.reject(failures.pop());
  await sendJson(ada, ["1", "2", "chat:1", "post", {}]);

  await until(() => ada.closing, "the connection is closed");
  expect(node.done).toEqual([]);
});
