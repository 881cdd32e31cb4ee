import { memoryStore, type Store } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { EndpointCore, type EndpointCoreOptions } from "../../src/endpoint/endpoint.js";
import { presence } from "../../src/presence/presence.js";
import { SimurghError } from "../../src/shared/errors.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { jsonVerifier } from "../support/auth/json-tokens.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import {
  handshake,
  heads,
  MemoryLogger,
  signerFor,
  startNode,
  startNodeOn,
  tryConnect,
  turn,
} from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { FakeClock } from "../support/fake-clock.js";
import { counter } from "../support/rooms/room-apps.js";
import { deferred } from "../support/wait.js";

const users = socket();
const room = channel<AnyEvents>()
  .join(() => {})
  .on("ping", () => ({}));
const routes = users.channel("room:*", room);

function options(overrides: Partial<EndpointCoreOptions> = {}): EndpointCoreOptions {
  return {
    name: "n1@test",
    host: undefined,
    sockets: { "/socket": routes },
    adapter: new FakeAdapter(),
    drain: {},
    signerFor: undefined,
    clock: new FakeClock(),
    random: { fraction: () => 0, bytes: (length) => new Uint8Array(length) },
    logger: new MemoryLogger(),
    ...overrides,
  };
}

describe("an endpoint", () => {
  it("changes its state from idle to starting to ready, and serves only when it is ready", async () => {
    const adapter = new FakeAdapter();
    let finishStart: () => void = () => {};
    adapter.starting = () =>
      new Promise((resolve) => {
        finishStart = resolve;
      });
    const core = new EndpointCore(options({ adapter }));
    expect([core.state, core.serving]).toEqual(["idle", false]);
    const started = core.start();
    await turn();
    expect([core.state, core.serving]).toEqual(["starting", false]);
    finishStart();
    await started;
    expect([core.state, core.serving]).toEqual(["ready", true]);
  });

  it("closes a store that opens after a stop, and never starts the engine", async () => {
    const opening = deferred();
    const close = vi.fn(async () => {});
    const store: Store = {
      name: "slow",
      async rooms(host) {
        await opening.promise;
        return Object.assign(await memoryStore().rooms(host), { close });
      },
    };
    const adapter = new FakeAdapter();
    const core = new EndpointCore(
      options({ adapter, store, sockets: { "/socket": socket().channel("room:*", counter) } }),
    );

    const started = expect(core.start()).rejects.toThrow("the endpoint is stopped");
    const stopped = core.stop();
    await turn();
    opening.resolve();
    await Promise.all([started, stopped]);

    expect(close).toHaveBeenCalledOnce();
    expect(adapter.host).toBeUndefined();
  });

  const auth = { verifier: jsonVerifier };
  it.each<[string, Partial<EndpointCoreOptions>]>([
    ["long poll", { sockets: { "/socket": { socket: routes, longpoll: true } }, signerFor }],
    ["presence", { presence: [presence()] }],
    ["revocations", { sockets: { "/socket": socket({ auth }) } }],
  ])(
    "is ready only after its subscriptions for %s are announced to other nodes",
    async (_what, overrides) => {
      const adapter = new FakeAdapter();
      const { promise, resolve: announce } = deferred();
      adapter.announcing = () => promise;
      const core = new EndpointCore(options({ adapter, ...overrides }));
      const started = core.start();
      await turn();
      expect([core.state, adapter.subscribed.size > 0]).toEqual(["starting", true]);
      announce();
      await started;
      expect(core.state).toBe("ready");
    },
  );

  it("cannot be started twice", async () => {
    const core = new EndpointCore(options());
    await core.start();
    await expect(core.start()).rejects.toMatchObject({ code: "endpoint_state" });
    expect(core.state, "the second start changed nothing").toBe("ready");
  });

  it("stops if the PubSub engine fails to start", async () => {
    const adapter = new FakeAdapter();
    const cause = new SimurghError("mesh_bind_failed", "no");
    adapter.starting = () => Promise.reject(cause);
    const core = new EndpointCore(options({ adapter }));
    await expect(core.start()).rejects.toBe(cause);
    expect([core.state, adapter.stops]).toEqual(["stopped", 1]);
  });

  it("can be stopped while it starts, and its start rejects", async () => {
    const adapter = new FakeAdapter();
    let finishStart: () => void = () => {};
    adapter.starting = () =>
      new Promise((resolve) => {
        finishStart = resolve;
      });
    const clock = new FakeClock();
    const core = new EndpointCore(options({ adapter, clock }));
    const started = core.start();
    await core.stop();
    finishStart();
    await expect(started).rejects.toMatchObject({ code: "endpoint_state" });
    expect([core.state, clock.pending]).toEqual(["stopped", 0]);
  });

  it("publishes its revocations and presences when the PubSub engine is connected again", async () => {
    const options = { presence: [presence()] };
    const withTokens = socket({ auth });
    const { core, adapter, clock } = await startNodeOn(new FakeAdapter(), withTokens, options);
    core.revoke({ user: "ada" });
    await clock.advance(1_000);
    adapter.published.length = 0;
    adapter.host?.changed({ type: "engine_up" });
    await clock.advance(200);
    expect(adapter.published.map(({ topic }) => topic)).toEqual([
      "phx_presence:presence",
      "phx_entrances",
      "phx_revocations",
    ]);
  });

  it("has no timers and no topics after its stop", async () => {
    const clock = new FakeClock();
    const core = new EndpointCore(
      options({
        clock,
        sockets: { "/socket": { socket: socket({ auth }), longpoll: true } },
        signerFor,
        presence: [presence()],
        fleet: { processLoad: { eventLoop: () => 0, rssBytes: () => 1 }, rebalance: true },
      }),
    );
    await core.start();
    core.revoke({ user: "ada" });
    await clock.advance(10_000);
    expect(core.pubsub.stats().topics).toBeGreaterThan(0);
    await core.stop();
    expect([clock.pending, core.pubsub.stats().topics]).toEqual([0, 0]);
  });

  it("stops its engine and timers once, and closes all connections with 1012", async () => {
    const node = await startNode(routes);
    const client = await node.connect();
    await client.join("room:1");
    await Promise.all([node.core.stop(), node.core.stop()]);
    expect(node.adapter.stops).toBe(1);
    expect(node.clock.pending).toBe(0);
    expect(client.sink.closing).toEqual({ code: 1012, reason: "stopped" });
    expect(node.core.counters).toMatchObject({ connections: 0, channels: 0 });
  });
});

describe("invalid options", () => {
  /** Options that the types forbid and plain JavaScript allows. */
  const plain = <T>(options: object): T => options as T;
  const mounted = (options: object): Partial<EndpointCoreOptions> => ({
    sockets: { "/s": plain({ socket: routes, ...options }) },
  });
  const refused: [string, Partial<EndpointCoreOptions>][] = [
    ["a name with a line break", { name: "n1\r\nx: y" }],
    ["a name with letters outside ASCII", { name: "nœud@host" }],
    ["an empty name", { name: "" }],
    ["a path without a slash", { sockets: { socket: routes } }],
    ["no transport", { sockets: { "/s": { socket: routes, websocket: false } } }],
    ["zero clients per second", { drain: { clientsPerSecond: 0 } }],
    ["a fraction of a millisecond", { drain: { noticeMs: 0.5 } }],
    ["a limit of 0", { sockets: { "/s": { socket: routes, limits: { inboxMax: 0 } } } }],
    ["a limit of NaN", { sockets: { "/s": { socket: routes, limits: { inboxMax: NaN } } } }],
    ["a timeout of 0", { sockets: { "/s": { socket: routes, websocket: { timeoutMs: 0 } } } }],
    [
      "frames larger than the longest string of V8",
      { sockets: { "/s": { socket: routes, websocket: { frameBytesMax: 2 ** 30 } } } },
    ],
    ["an origin without a host", { sockets: { "/s": { socket: routes, checkOrigin: ["example.com"] } } }],
    ["an origin instead of a list", mounted({ checkOrigin: "https://example.com" })],
    ["an origin that is not a string", mounted({ checkOrigin: [5] })],
    ["a subprotocol instead of a list", mounted({ websocket: { subprotocols: "phoenix" } })],
    ["a trusted proxy instead of a list", plain({ trustedProxies: "127.0.0.1" })],
    ["a connect timeout of 0", { sockets: { "/s": { socket: routes, connectTimeoutMs: 0 } } }],
  ];

  it.each(refused)("are refused: %s", (_what, overrides) => {
    expect(() => new EndpointCore(options(overrides))).toThrow(
      expect.objectContaining({ code: "endpoint_config_invalid" }),
    );
  });

  it.each(["room:*:x", "*room", ""])("are refused: the topic pattern %j", (pattern) => {
    expect(() => users.channel(pattern, room)).toThrow(
      expect.objectContaining({ code: "endpoint_config_invalid" }),
    );
  });
});

describe("a silent client", () => {
  it("is closed with 1002 after the timeout, and counted", async () => {
    const node = await startNode(routes, { websocket: { timeoutMs: 8_000 } });
    const [silent, busy] = [await node.connect(), await node.connect()];
    for (let i = 0; i < 5; i++) {
      busy.sink.bytesReceived += 6;
      await node.clock.advance(2_000);
    }
    expect(silent.sink.closing).toEqual({ code: 1002, reason: "idle timeout" });
    expect(busy.sink.closing).toBeUndefined();
    expect(node.core.counters).toMatchObject({ idle_closes_total: 1, connections: 1 });
    await node.clock.advance(20_000);
    expect(busy.sink.closing?.code).toBe(1002);
    expect(node.core.counters.idle_closes_total).toBe(2);
  });

  it("is not closed before the timeout", async () => {
    const node = await startNode(routes, { websocket: { timeoutMs: 8_000 } });
    const client = await node.connect();
    await node.clock.advance(7_999);
    expect(client.sink.closing).toBeUndefined();
    await node.clock.advance(2_001);
    expect(client.sink.closing?.code).toBe(1002);
  });
});

describe("a connection with a socket id", () => {
  const named = socket({ id: () => "user:1" });
  const namedRoom = channel<AnyEvents, AssignsOf<typeof named>>()
    .join(() => {})
    .on("logout", (ch) => {
      ch.broadcast("bye", {});
      return {};
    });

  it("is closed with 1001 only by the event `disconnect` for its id", async () => {
    const node = await startNode(named.channel("room:*", namedRoom));
    const [one, two] = [await node.connect(), await node.connect()];
    node.core.pubsub.broadcast("user:1", "hello", {});
    node.core.pubsub.broadcast("user:2", "disconnect", {});
    expect(one.sink.closing).toBeUndefined();
    node.core.pubsub.broadcast("user:1", "disconnect", {});
    for (const { sink } of [one, two]) expect(sink.closing).toEqual({ code: 1001, reason: "disconnect" });
    await turn();
    expect(node.core.pubsub.stats().topics, "only that of all disconnects").toBe(1);
  });

  it("can be closed by its own handler, and receives nothing after the close frame", async () => {
    const node = await startNode(named.channel("room:*", namedRoom));
    const client = await node.connect();
    await client.join("room:1");
    node.core.subscribe("room:1", () => node.core.pubsub.broadcast("user:1", "disconnect", {}));
    client.send(["1", "2", "room:1", "logout", {}]);
    expect(heads(await client.received()), "nothing follows the close frame").toEqual([
      "null null room:1 bye",
    ]);
    expect(client.sink.closing?.code).toBe(1001);
    expect(node.core.counters).toMatchObject({ connections: 0, channels: 0 });
  });

  it.each([[7], [{}], [true]])("is refused if the id is %j", async (id) => {
    const broken = socket({ id: () => id as never });
    const node = await startNode(broken.channel("room:*", room));
    expect(await tryConnect(node, handshake())).toMatchObject({ kind: "refused", answer: { status: 403 } });
  });
});
