import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { Broadcast } from "../../src/channels/delivery/broadcast.js";
import { PubSub, type Subscriber } from "../../src/channels/delivery/pubsub.js";
import { SimurghError } from "../../src/shared/errors.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeNode, heads, MemoryLogger, startNode, turn } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { FakeClock } from "../support/fake-clock.js";
import { deferred } from "../support/wait.js";

async function setUp() {
  const adapter = new FakeAdapter();
  const logger = new MemoryLogger();
  const random = { fraction: () => 0, bytes: (length: number) => new Uint8Array(length) };
  const pubsub = new PubSub(adapter, { nodeName: "n1@test", clock: new FakeClock(), random, logger });
  await pubsub.start();
  return { adapter, logger, pubsub };
}

/** A subscriber that records its events. */
class Listener implements Subscriber {
  readonly events: string[] = [];
  receive(broadcast: Broadcast): void {
    this.events.push(broadcast.event);
  }
}

describe("interest in a topic", () => {
  it("starts in the engine with the first subscriber, and ends with the last one", async () => {
    const { adapter, pubsub } = await setUp();
    const [one, two] = [new Listener(), new Listener()];
    pubsub.subscribe("t", one);
    pubsub.subscribe("t", one);
    pubsub.subscribe("t", two);
    pubsub.unsubscribe("t", one);
    pubsub.unsubscribe("t", one);
    pubsub.unsubscribe("u", two);
    expect([...adapter.subscribed]).toEqual(["t"]);
    pubsub.unsubscribe("t", two);
    expect(adapter.subscribed.size).toBe(0);
    expect(pubsub.stats().topics).toBe(0);
  });

  it("is announced to other nodes, and each subscriber can wait for it", async () => {
    const { adapter, pubsub } = await setUp();
    const { promise, resolve: announce } = deferred();
    adapter.announcing = () => promise;
    const announced = pubsub.subscribe("t", new Listener());
    expect(pubsub.subscribe("t", new Listener())).toBe(announced);
    announce();
    await announced;
    expect(pubsub.subscribe("t", new Listener())).toBeUndefined();
  });

  it("is announced again after it has ended", async () => {
    const { adapter, pubsub } = await setUp();
    const { promise, resolve: announce } = deferred();
    adapter.announcing = () => promise;
    const listener = new Listener();
    void pubsub.subscribe("t", listener);
    pubsub.unsubscribe("t", listener);
    adapter.announcing = () => undefined;
    expect(pubsub.subscribe("t", listener)).toBeUndefined();
    announce();
    await turn();
    pubsub.unsubscribe("t", listener);
    expect(pubsub.stats().topics).toBe(0);
  });

  it("is removed if the engine refuses it", async () => {
    const { adapter, pubsub } = await setUp();
    adapter.announcing = () => {
      throw new Error("no");
    };
    expect(() => pubsub.subscribe("t", new Listener())).toThrow("no");
    expect(pubsub.stats().topics).toBe(0);
  });
});

describe("a broadcast", () => {
  it("reaches the engine and all local subscribers except the given sender", async () => {
    const { adapter, pubsub } = await setUp();
    const [one, two] = [new Listener(), new Listener()];
    pubsub.subscribe("t", one);
    pubsub.subscribe("t", two);
    pubsub.broadcast("t", "all", {});
    pubsub.broadcast("t", "others", {}, one);
    pubsub.localBroadcast("t", "here", {});
    expect([one.events, two.events]).toEqual([
      ["all", "here"],
      ["all", "others", "here"],
    ]);
    expect(adapter.published.map(({ topic }) => topic)).toEqual(["t", "t"]);
  });

  it("that the engine refuses throws in the sender, and is not delivered on this node", async () => {
    const { adapter, pubsub } = await setUp();
    const listener = new Listener();
    pubsub.subscribe("t", listener);
    adapter.refusal = new SimurghError("payload_too_large", "no");
    expect(() => pubsub.broadcast("t", "big", {})).toThrow(adapter.refusal);
    expect(listener.events).toEqual([]);
  });

  it("with a topic or event that is too long throws and is not published", async () => {
    const { adapter, pubsub } = await setUp();
    const long = "x".repeat(256);
    const bytes = new Uint8Array(1);
    expect(() => pubsub.broadcast(long, "e", bytes)).toThrow(/^field_too_long/);
    expect(() => pubsub.broadcast("t", long, bytes)).toThrow(/^field_too_long/);
    expect(() => pubsub.broadcast("t", "x".repeat(70_000), {})).toThrow(/^field_too_long/);
    expect(adapter.published).toEqual([]);
  });

  it.each([
    ["an object", { a: [1, "ü", null] }],
    ["bytes", Uint8Array.of(0, 255)],
  ])("of %s has the same event and payload on another node", async (_what, payload) => {
    const { adapter, pubsub } = await setUp();
    const there = await setUp();
    const got: unknown[] = [];
    there.pubsub.subscribe("t", { receive: ({ event, payload }) => void got.push(event, payload) });
    pubsub.broadcast("t", "é", payload);
    for (const { topic, data } of adapter.published) there.adapter.host?.deliver(topic, data);
    expect(got[0]).toBe("é");
    expect(got[1]).toEqual(payload instanceof Uint8Array ? Buffer.from(payload) : payload);
  });

  it("from another node is counted and logged if it is invalid, and ignored without subscribers", async () => {
    const { adapter, logger, pubsub } = await setUp();
    const listener = new Listener();
    pubsub.subscribe("t", listener);
    const broken = [[], [0], [0, 0, 9, 1], [7, 0, 0, 1]].map((bytes) => Uint8Array.from(bytes));
    for (const bytes of broken) adapter.host?.deliver("t", bytes);
    adapter.host?.deliver("unknown", Broadcast.of("unknown", "e", {}).encode());
    expect(listener.events).toEqual([]);
    expect(pubsub.stats().undecodable_messages).toBe(broken.length);
    expect(logger.at("warn")).toEqual(["invalid message from another node"]);
  });
});

describe("an afterDispatch callback", () => {
  it("runs after all subscribers have received the broadcast, and its errors are logged", async () => {
    const { logger, pubsub } = await setUp();
    const log: string[] = [];
    const deferring = (name: string, work: () => void): Subscriber => ({
      receive: () => {
        log.push(`${name} gets it`);
        pubsub.afterDispatch(() => {
          log.push(`${name} acts`);
          work();
        });
      },
    });
    pubsub.subscribe(
      "t",
      deferring("one", () => {
        throw new Error("one failed");
      }),
    );
    pubsub.subscribe(
      "t",
      deferring("two", () => pubsub.broadcast("u", "e", {})),
    );
    pubsub.subscribe(
      "u",
      deferring("three", () => {}),
    );
    pubsub.broadcast("t", "e", {});
    expect(log).toEqual([
      "one gets it",
      "two gets it",
      "one acts",
      "two acts",
      "three gets it",
      "three acts",
    ]);
    expect(logger.at("error")).toEqual(["subscriber crashed"]);
  });

  it("still runs after a subscriber threw an error for an earlier broadcast", async () => {
    const { adapter, logger, pubsub } = await setUp();
    const acted: string[] = [];
    const broken: Subscriber = {
      receive: () => {
        throw new Error("broken");
      },
    };
    pubsub.subscribe("t", broken);
    expect(() => pubsub.broadcast("t", "e", {})).toThrow("broken");
    adapter.host?.deliver("t", Broadcast.of("t", "e", {}).encode());
    expect(logger.at("error")).toEqual(["delivery failed"]);
    pubsub.unsubscribe("t", broken);
    pubsub.subscribe("t", { receive: () => pubsub.afterDispatch(() => acted.push("acts")) });
    pubsub.broadcast("t", "e", {});
    expect(acted).toEqual(["acts"]);
  });
});

it("watchers receive changes of nodes and the engine, even if another watcher throws", async () => {
  const { adapter, logger, pubsub } = await setUp();
  const seen: string[] = [];
  const end = pubsub.watch(() => {
    throw new Error("no");
  });
  pubsub.watch(({ type }) => void seen.push(type));
  adapter.host?.changed({ type: "node_up", node: "n2@test" });
  end();
  adapter.host?.changed({ type: "engine_down", reason: "gone" });
  expect(seen).toEqual(["node_up", "engine_down"]);
  expect(logger.at("error")).toEqual(["watcher crashed"]);
});

describe("a join that waits for the PubSub engine", () => {
  const users = socket();
  const room = channel<AnyEvents>()
    .join(() => {})
    .on("shout", (ch) => ch.broadcast("shout", {}));

  async function announcing(): Promise<{ node: FakeNode; announce: () => void }> {
    const node = await startNode(users.channel("room:*", room));
    const { promise, resolve: announce } = deferred();
    node.adapter.announcing = () => promise;
    return { node, announce };
  }

  it("gets its reply after the topic is announced, and before later broadcasts", async () => {
    const { node, announce } = await announcing();
    const client = await node.connect();
    expect(await client.join("room:1")).toEqual([]);
    announce();
    await turn();
    node.adapter.host?.deliver("room:1", Broadcast.of("room:1", "far", {}).encode());
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_reply ok", "null null room:1 far"]);
  });

  it("removes its topic if the client disconnects", async () => {
    const { node, announce } = await announcing();
    const client = await node.connect();
    await client.join("room:1");
    client.hangUp();
    expect(node.core.pubsub.stats().topics).toBe(1);
    announce();
    await turn();
    expect(node.core.pubsub.stats().topics).toBe(0);
    expect(node.adapter.subscribed.size).toBe(0);
  });

  it("keeps its topic if the client disconnects but another client is joining", async () => {
    const { node, announce } = await announcing();
    const [gone, stays] = [await node.connect(), await node.connect()];
    await gone.join("room:1");
    await stays.join("room:1");
    gone.hangUp();
    announce();
    await turn();
    stays.send(["1", "2", "room:1", "shout", {}]);
    expect(heads(await stays.received())).toEqual(["1 1 room:1 phx_reply ok", "null null room:1 shout"]);
    expect(node.core.pubsub.stats().topics).toBe(1);
  });

  it("gets an error reply if the engine throws", async () => {
    const node = await startNode(users.channel("room:*", room));
    node.adapter.announcing = () => {
      throw new Error("no");
    };
    const client = await node.connect();
    expect(heads(await client.join("room:1"))).toEqual(["1 1 room:1 phx_reply error"]);
    expect(node.core.pubsub.stats().topics).toBe(0);
    expect(node.core.counters.channels).toBe(0);
  });
});
