import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import type { ChannelContext, SocketRef } from "../../src/channels/channel-types.js";
import { error, reply, stop } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { heads, startNode, turn } from "../support/channels/node.js";

const users = socket();

describe("a broadcast", () => {
  it("reaches all clients before the broadcasts that its subscribers send", async () => {
    const room = channel<AnyEvents>().join(() => {});
    const node = await startNode(users.channel("room:*", room));
    const first = await node.connect();
    await first.join("room:1");
    node.core.subscribe("room:1", ({ event }) => {
      if (event === "a") node.core.pubsub.broadcast("room:1", "b", {});
    });
    const last = await node.connect();
    await last.join("room:1");
    node.core.pubsub.broadcast("room:1", "a", {});
    for (const client of [first, last]) {
      expect(heads(await client.received())).toEqual(["null null room:1 a", "null null room:1 b"]);
    }
  });

  it("that is intercepted reaches all clients in order, also if the handlers broadcast", async () => {
    const room = channel<AnyEvents>()
      .join(() => {})
      .on("go", (ch) => ch.broadcast("a", {}))
      .intercept("a", (ch, payload) => {
        ch.push("a", payload);
        ch.broadcast("b", {});
      })
      .intercept("b", (ch, payload) => ch.push("b", payload));
    const node = await startNode(users.channel("room:*", room));
    const clients = [await node.connect(), await node.connect(), await node.connect()];
    for (const client of clients) await client.join("room:1");
    clients[1]?.send(["1", "2", "room:1", "go", {}]);
    for (const client of clients) {
      const events = heads(await client.received()).map((head) => head.split(" ")[3]);
      expect(events).toEqual(["a", "b", "b", "b"]);
    }
  });

  it("reaches a channel once, even if the channel unsubscribes and subscribes again", async () => {
    const received: string[] = [];
    const room = channel<AnyEvents>()
      .join((ch) => {
        ch.subscribe("news");
        return {};
      })
      .info((ch, message) => {
        received.push((message as { event: string }).event);
        ch.unsubscribe("news");
        ch.subscribe("news");
      });
    const node = await startNode(users.channel("room:*", room));
    const client = await node.connect();
    await client.join("room:1");
    for (const event of ["one", "two"]) node.core.pubsub.broadcast("news", event, {});
    await turn();
    expect(received).toEqual(["one", "two"]);
  });

  it("does not reach a subscriber that an earlier subscriber has removed", async () => {
    const node = await startNode(users);
    const received: string[] = [];
    const ends: (() => void)[] = [];
    for (const name of ["first", "second"]) {
      const end = node.core.subscribe("news", ({ event }) => {
        received.push(`${name} ${event}`);
        for (const one of ends) one();
      });
      ends.push(end);
    }
    node.core.pubsub.broadcast("news", "one", {});
    expect(received).toEqual(["first one"]);
    expect(node.core.pubsub.stats().topics).toBe(0);
  });

  it("with broadcastFrom does not reach the sender, not even through intercept or info", async () => {
    const room = channel<AnyEvents>()
      .join((ch) => {
        ch.subscribe("room:1");
        return {};
      })
      .on("go", (ch) => ch.broadcastFrom("note", {}))
      .intercept("note", (ch) => ch.push("intercepted", {}))
      .info((ch) => ch.push("told", {}));
    const node = await startNode(users.channel("room:*", room));
    const [sender, other] = [await node.connect(), await node.connect()];
    await sender.join("room:1");
    await other.join("room:1");
    sender.send(["1", "2", "room:1", "go", {}]);
    expect(await sender.received()).toEqual([]);
    expect(heads(await other.received())).toEqual(["1 null room:1 intercepted", "1 null room:1 told"]);
  });

  it("throws in the join handler, and the join fails", async () => {
    for (const call of ["push", "broadcast", "broadcastFrom", "stop"] as const) {
      const room = channel<AnyEvents>().join((ch) => {
        ch[call]("early", {});
        return {};
      });
      const node = await startNode(users.channel("room:*", room));
      const client = await node.connect();
      expect(heads(await client.join("room:1"))).toEqual(["1 1 room:1 phx_reply error"]);
    }
  });

  it.each([["text"], [null], [[1, 2]], [7], [new Date(0)]])(
    "or push of %j, which is not an object, crashes the sending channel and is not sent",
    async (payload) => {
      const room = channel<AnyEvents>()
        .join(() => {})
        .on("broadcast", (ch) => ch.broadcast("a", payload as object))
        .on("push", (ch) => ch.push("a", payload as object));
      const node = await startNode(users.channel("room:*", room));
      const [sender, other] = [await node.connect(), await node.connect()];
      await other.join("room:1");
      for (const event of ["broadcast", "push"]) {
        await sender.join("room:1");
        sender.send(["1", "2", "room:1", event, {}]);
        expect(heads(await sender.received())).toEqual(["1 1 room:1 phx_error"]);
      }
      expect(await other.received()).toEqual([]);
      expect(node.adapter.published).toEqual([]);
    },
  );

  it("that causes thousands of further broadcasts does not block other channels", async () => {
    let passed = 0;
    const room = channel<AnyEvents>()
      .join(() => {})
      .on("go", (ch) => ch.broadcast("again", {}))
      .on("ping", () => ({}))
      .intercept("again", (ch) => {
        passed += 1;
        if (passed < 5_000) ch.broadcast("again", {});
      });
    const node = await startNode(users.channel("room:*", room));
    const [busy, other] = [await node.connect(), await node.connect()];
    await busy.join("room:1");
    await other.join("room:2");
    busy.send(["1", "2", "room:1", "go", {}]);
    expect(passed).toBeLessThan(5_000);
    other.send(["1", "2", "room:2", "ping", {}]);
    expect(heads(await other.received())).toEqual(["1 2 room:2 phx_reply ok"]);
    while (passed < 5_000) await turn();
  });
});

describe("messages for a channel", () => {
  it("reach its info callback in order, after the join reply and afterJoin callbacks", async () => {
    const log: unknown[] = [];
    const room = channel<AnyEvents>()
      .join((ch) => {
        ch.afterJoin(() => {
          log.push("afterJoin");
          ch.send("from afterJoin");
          ch.push("welcome", {});
        });
        ch.send("from join");
        ch.subscribe("news");
      })
      .info((_ch, message) => void log.push(message));
    const node = await startNode(users.channel("room:*", room));
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    node.core.pubsub.broadcast("news", "flash", { n: 1 });
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_reply ok", "1 null room:1 welcome"]);
    expect(log).toEqual([
      "afterJoin",
      "from join",
      "from afterJoin",
      { topic: "news", event: "flash", payload: { n: 1 } },
    ]);
  });

  it("without an info callback are logged, and the channel stays open", async () => {
    const room = channel<AnyEvents>()
      .join(() => {})
      .on("go", (ch) => ch.send("x"))
      .on("ping", () => ({}));
    const node = await startNode(users.channel("room:*", room));
    const client = await node.connect();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "go", {}]);
    client.send(["1", "3", "room:1", "ping", {}]);
    expect(heads(await client.received())).toEqual(["1 3 room:1 phx_reply ok"]);
    expect(node.logger.at("warn")).toEqual(["message for a channel without info callback"]);
  });

  it("arrive twice if it subscribed twice, and stop after one unsubscribe", async () => {
    const received: string[] = [];
    let context: ChannelContext<object, never> | undefined;
    const room = channel<AnyEvents>()
      .join((ch) => {
        context = ch as never;
        ch.subscribe("news");
        ch.subscribe("news");
        ch.subscribe("sport");
        return {};
      })
      .info((_ch, message) => void received.push((message as { event: string }).event));
    const node = await startNode(users.channel("room:*", room));
    const client = await node.connect();
    await client.join("room:1");
    node.core.pubsub.broadcast("news", "one", {});
    context?.unsubscribe("news");
    context?.unsubscribe("unknown");
    node.core.pubsub.broadcast("news", "two", {});
    node.core.pubsub.broadcast("sport", "three", {});
    await turn();
    expect(received).toEqual(["one", "one", "three"]);
    client.hangUp();
    await turn();
    expect(node.core.pubsub.stats().topics).toBe(0);
    context?.subscribe("news");
    expect(node.core.pubsub.stats().topics, "an ended channel cannot subscribe").toBe(0);
  });

  it("are discarded after unsubscribe, even if they were sent before it", async () => {
    const received: string[] = [];
    let leave = (): void => {};
    const room = channel<AnyEvents>()
      .join((ch) => {
        ch.subscribe("news");
        leave = () => ch.unsubscribe("news");
        return {};
      })
      .info((_ch, message) => void received.push((message as { event: string }).event));
    const node = await startNode(users.channel("room:*", room));
    node.core.subscribe("news", () => leave());
    await (await node.connect()).join("room:1");
    node.core.pubsub.broadcast("news", "one", {});
    await turn();
    expect(received).toEqual([]);
  });

  it.each([
    ["refuses the join", () => error({ reason: "no" })],
    ["throws", () => throwNo()],
    ["rejects", () => Promise.reject(new Error("no"))],
    ["returns a value that JSON cannot encode", () => ({ big: 1n as unknown })],
    ["returns stop()", () => stop()],
  ])("stop if the join handler %s, because its subscriptions are removed", async (_how, answer) => {
    const room = channel<AnyEvents>()
      .join((ch) => {
        ch.subscribe("news");
        return answer();
      })
      .info(() => {});
    const node = await startNode(users.channel("room:*", room));
    const client = await node.connect();
    expect(heads(await client.join("room:1"))).toEqual(["1 1 room:1 phx_reply error"]);
    expect(node.core.pubsub.stats().topics).toBe(0);
    expect(node.adapter.subscribed.size).toBe(0);
  });

  function throwNo(): never {
    throw new Error("no");
  }
});

describe("a socket ref", () => {
  it("can reply later, several times, and after the channel has ended", async () => {
    const refs: (SocketRef | undefined)[] = [];
    const room = channel<AnyEvents>()
      .join(() => {})
      .on("go", (ch) => void refs.push(ch.socketRef()));
    const node = await startNode(users.channel("room:*", room));
    const client = await node.connect();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "go", {}]);
    client.send(["1", null, "room:1", "go", {}]);
    await turn();
    const [ref, none] = refs;
    expect(none, "a message without ref has no socket ref").toBeUndefined();
    ref?.reply(reply("working"));
    client.send(["1", "3", "room:1", "phx_leave", {}]);
    ref?.reply({ done: true });
    expect(heads(await client.received())).toEqual([
      "1 2 room:1 phx_reply working",
      "1 3 room:1 phx_reply ok",
      "1 1 room:1 phx_close",
      "1 2 room:1 phx_reply ok",
    ]);
    client.hangUp();
    ref?.reply({});
    expect(await client.received()).toEqual([]);
  });
});

describe("assigns", () => {
  it("belong to one channel, and start with the assigns of the socket and the route", async () => {
    const named = socket({ connect: () => ({ user: "ann", seen: 0 }) });
    const room = channel<AnyEvents, { user: string; seen: number; list?: string[] }>()
      .join((ch) => {
        ch.assigns.list = [];
      })
      .on("add", (ch, payload) => {
        ch.assigns.seen += 1;
        ch.assigns.list?.push(String(payload));
        return { ...ch.assigns };
      });
    const node = await startNode(named.channel("room:*", room).channel("vip:*", room, { user: "vip" }));
    const client = await node.connect();
    await client.join("room:1", "1");
    await client.join("room:2", "2");
    await client.join("vip:1", "3");
    client.send(["1", "4", "room:1", "add", "a"]);
    client.send(["2", "5", "room:2", "add", "b"]);
    client.send(["3", "6", "vip:1", "add", "c"]);
    client.send(["1", "7", "room:1", "add", "d"]);
    const responses = (await client.received()).map(
      (message) => (message as [0, 0, 0, 0, { response: unknown }])[4].response,
    );
    expect(responses).toEqual([
      { user: "ann", seen: 1, list: ["a"] },
      { user: "ann", seen: 1, list: ["b"] },
      { user: "vip", seen: 1, list: ["c"] },
      { user: "ann", seen: 2, list: ["a", "d"] },
    ]);
    expect(client.session.assigns).toEqual({ user: "ann", seen: 0 });
  });

  it("keep the methods of a class, such as a user of the database", async () => {
    class User {
      name = "ann";
      get greeting() {
        return `Hello ${this.name}`;
      }
    }
    const room = channel<AnyEvents, User>().join((ch) => ({ greeting: ch.assigns.greeting }));
    const users = socket({ connect: () => new User() }).channel("room:*", room, { name: "bob" });
    const client = await (await startNode(users)).connect();
    expect(await client.join("room:1")).toMatchObject([
      ["1", "1", "room:1", "phx_reply", { response: { greeting: "Hello bob" } }],
    ]);
    expect(client.session.assigns).toEqual(new User());
  });
});
