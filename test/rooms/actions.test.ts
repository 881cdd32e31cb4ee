import { channel, createEndpoint, error, socket } from "simurgh";
import { connect } from "simurgh/testing";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { auction, counter, countsUpTo } from "../support/rooms/room-apps.js";
import { pass, passInLeaps, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

describe("a room", () => {
  it("sends the state after the join, and then broadcasts, state and reply of each action", async () => {
    const [n1, n2] = await cluster().startThree(auction);
    const ada = await n1.join("room:1", "Ada");
    const bob = await n2.join("room:1", "Bob");

    expect(await bob.ask("bid", { amount: 5 })).toEqual({ status: "ok", response: { amount: 5 } });
    expect(bob.state).toEqual({ amount: 5, by: "Bob", isOpen: true });

    await pass(10_100);
    expect(ada.events).toMatchObject([
      { event: "room_state", payload: { state: { amount: 0 }, version: 1, recovered: true } },
      { event: "bid", payload: { amount: 5 } },
      { event: "room_state", payload: { state: { amount: 5, isOpen: true }, version: 2 } },
      { event: "sold", payload: { amount: 5, by: "Bob" } },
      { event: "room_state", payload: { state: { isOpen: false }, version: 3 } },
    ]);
    expect(bob.events).toEqual(ada.events);
  });

  it("accepts one of three equal bids on three nodes", async () => {
    const nodes = await cluster().startThree(auction);
    const clients = [];
    for (const node of nodes) clients.push(await node.join("room:1"));

    const replies = await settled(Promise.all(clients.map((client) => client.push("bid", { amount: 5 }))));
    expect(replies.map(({ status }) => status).sort()).toEqual(["error", "error", "ok"]);
  });

  it("fires a due timer before an action that arrives after its time", async () => {
    const node = await cluster().start(auction);
    const ada = await node.join("room:1");
    await ada.ask("bid", { amount: 1 });

    vi.setSystemTime(Date.now() + 11_000);
    expect(await ada.ask("bid", { amount: 2 })).toEqual({ status: "error", response: { reason: "too low" } });
  });

  it("replies also if the action returns nothing", async () => {
    const ada = await (await cluster().start(counter)).join("room:1");
    expect(await ada.ask("tick", { until: 1 })).toEqual({ status: "ok", response: {} });
  });

  it("checks the payload, and gives the action the output of the schema", async () => {
    const calendar = channel()
      .state(() => ({ year: 0 }))
      .join(() => {})
      .action("set", z.object({ at: z.coerce.date() }), (room, { at }) => {
        room.state.year = at.getUTCFullYear();
      });

    for (const node of await cluster().startThree(calendar)) {
      const ada = await node.join("room:1");
      expect(await ada.ask("set", { at: "never" })).toMatchObject({
        response: { reason: "invalid payload" },
      });
      expect(await ada.ask("set", { at: "2030-05-05" })).toMatchObject({ status: "ok" });
      expect(ada.state).toEqual({ year: 2030 });
    }
  });

  it("reaches the subscribers of a node without clients", async () => {
    const nodes = await cluster().startThree(counter);
    const heard = nodes.map(({ endpoint }) => {
      const payloads: unknown[] = [];
      endpoint.subscribe("room:1", ({ payload }) => payloads.push(payload));
      return payloads;
    });
    await pass(10);

    await settled(nodes[0].endpoint.room("room:1").call("add"));
    await pass(10);
    expect(heard).toEqual([countsUpTo(1), countsUpTo(1), countsUpTo(1)]);
  });

  it("passes its broadcasts through intercept", async () => {
    const odd = counter.intercept("counted", (ch, payload) => {
      if (payload.count % 2 === 1) ch.push("counted", payload);
    });
    const ada = await (await cluster().start(odd)).join("room:1");

    for (let count = 0; count < 3; count++) await ada.ask("add");
    await pass(5);
    expect(ada.payloads("counted")).toEqual([{ count: 1 }, { count: 3 }]);
  });
});

describe("an action that fails", () => {
  const failing: Record<
    string,
    (room: { state: Record<string, unknown>; after(ms: number, name: string): void }) => unknown
  > = {
    refuses: () => error({ reason: "no" }),
    throws: () => JSON.parse("{"),
    "returns a promise": async () => {},
    "returns the room": (room) => room,
    "stores a Map": (room) => Object.assign(room.state, { players: { all: new Map() } }) && undefined,
    "stores too much": (room) => Object.assign(room.state, { text: "x".repeat(1_000) }) && undefined,
    "replies too much": () => "x".repeat(1_000),
    "sets an unknown timer": (room) => room.after(1, "typo"),
    "sets too many timers": (room) => room.after(1, "second"),
  };
  const room = channel<{ changed: object }>()
    .state((): Record<string, unknown> => ({ count: 0 }))
    .join(() => {})
    .timer("first", (room) => room.broadcast("changed", {}))
    .timer("second", () => {})
    .action("fail", z.object({ how: z.string() }), (room, { how }) => {
      room.state.count = 1;
      room.broadcast("changed", {});
      room.after(10, "first");
      return failing[how]?.(room) as undefined;
    });

  it.each([
    ["refuses", "no", ""],
    ["throws", "action crashed", "SyntaxError"],
    ["returns a promise", "action crashed", "must return its value, not a promise"],
    ["returns the room", "action crashed", "a room cannot be sent"],
    ["stores a Map", "action crashed", "state.*.* is a Map"],
    ["stores too much", "state too large", "rooms.stateBytesMax"],
    ["replies too much", "broadcasts too large", "rooms.stateBytesMax"],
    ["sets an unknown timer", "action crashed", "the channel has no timer"],
    ["sets too many timers", "too many timers", "rooms.timersMax"],
  ])("changes nothing if it %s", async (how, reason, logged) => {
    const node = await cluster().start(room, { rooms: { stateBytesMax: 500, timersMax: 1 } });
    const ada = await node.join("room:1");

    expect(await ada.ask("fail", { how })).toEqual({ status: "error", response: { reason } });
    await pass(2_000);
    expect(ada.events).toMatchObject([{ event: "room_state", payload: { state: { count: 0 } } }]);
    expect(node.log.join()).toContain(logged);
  });

  it("is refused if too many wait", async () => {
    const node = await cluster().start(counter, { rooms: { waitingMax: 2 } });
    const add = () => node.endpoint.room("room:1").call("add");
    const waiting = Promise.all([add(), add()]);
    await expect(add()).rejects.toThrow("room busy");
    expect((await settled(waiting)).map(({ response }) => response)).toEqual(countsUpTo(2));
  });
});

describe("a retried push", () => {
  it("is not the push of another user with the same ref", async () => {
    const node = await cluster().start(counter);
    await (await node.join("room:1", "Bob")).ask("add", {}, "once:1");
    expect(await (await node.join("room:1", "Ada")).ask("add", {}, "once:1")).toMatchObject({
      response: { count: 2 },
    });
  });

  slowTest(
    "gets its first reply on another node after 119 s, behind thousands of others, when the owner has died",
    async () => {
      const nodes = await cluster().startThree(counter);
      const first = await nodes[0].join("room:1");
      const [owner, second] = await cluster().ownerAndOthers(() => first.ask("add", {}, "once:a"));

      for (let round = 0; round < 2; round++) {
        await settled(Promise.all(countsUpTo(1_000).map(() => owner.endpoint.room("room:1").call("add"))));
      }
      await passInLeaps(118_000);
      owner.kill();

      const again = await second.join("room:1");
      expect(await again.ask("add", {}, "once:a")).toEqual({ status: "ok", response: { count: 1 } });
      expect(again.state).toMatchObject({ count: 2_001 });
    },
  );

  it("gets its first refusal, although it would be accepted now", async () => {
    const gate = channel()
      .state(() => ({ isOpen: false }))
      .join(() => {})
      .action("open", (room) => void Object.assign(room.state, { isOpen: true }))
      .action("enter", (room) => (room.state.isOpen ? undefined : error({ reason: "closed" })));
    const ada = await (await cluster().start(gate)).join("room:1");

    await ada.ask("enter", {}, "once:a");
    await ada.ask("open");
    expect(await ada.ask("enter", {}, "once:a")).toEqual({ status: "error", response: { reason: "closed" } });
  });

  it("commits each action that its handler calls once", async () => {
    const twice = counter.on("twice", async (ch) => {
      await ch.call("add");
      return ch.call("add");
    });
    const ada = await (await cluster().start(twice)).join("room:1");

    expect(await ada.ask("twice", {}, "once:a")).toMatchObject({ response: { count: 2 } });
    expect(await ada.ask("twice", {}, "once:a")).toMatchObject({ response: { count: 2 } });
    expect(ada.payloads("counted")).toEqual(countsUpTo(2));
  });

  it("does not begin a room anew that it has ended", async () => {
    const node = await cluster().start(counter);
    const room = node.endpoint.room("room:1");
    await settled(room.call("add", {}, { id: "a" }));
    await settled(room.call("end"));

    expect(await settled(room.call("add", {}, { id: "a" }))).toMatchObject({ response: { count: 1 } });
    expect(await settled(room.state())).toBeUndefined();
  });
});

describe("the server", () => {
  it("calls actions that clients cannot push, and reads the state", async () => {
    const withReset = counter.internalAction("set", z.object({ count: z.number() }), (room, { count }) => {
      room.state.count = count;
    });
    const [n1, n2] = await cluster().startThree(withReset);
    const ada = await n1.join("room:1");

    expect(await ada.ask("set", { count: 9 })).toMatchObject({ response: { reason: "unmatched event" } });
    expect(await settled(n2.endpoint.room("room:1").call("set", { count: 7 }))).toMatchObject({
      status: "ok",
    });
    expect(await settled(n1.endpoint.room("room:1").state())).toMatchObject({ count: 7 });
    expect(await settled(n1.endpoint.room("room:2").state())).toBeUndefined();
    expect(() => n1.endpoint.room("lobby")).toThrow(/room_unknown/);
  });

  it("calls an action from join", async () => {
    const seats = channel<object, { name: string }>()
      .state(() => ({ seated: [] as string[] }))
      .action("sit", (room, _payload, { name }) => {
        if (room.state.seated.length > 0) return error({ reason: "full" });
        room.state.seated.push(name);
        return undefined;
      })
      .join((ch) => ch.call("sit"));
    const node = await cluster().start(seats);

    expect((await node.join("room:1", "Ada")).state).toEqual({ seated: ["Ada"] });
    await expect(node.join("room:1", "Bob")).rejects.toThrow("full");
  });
});

describe("the state that a client gets", () => {
  const cards = channel<object, { name: string }>()
    .state(() => ({ hands: {} as Record<string, number[]> }))
    .join(() => {})
    .view(({ hands }, { name }) => (name === "Eve" ? JSON.parse("{") : { own: hands[name] ?? [] }))
    .action("draw", (room, _payload, { name }) => {
      room.state.hands[name] = [...(room.state.hands[name] ?? []), 7];
    });

  it("is its view, and only if that has changed", async () => {
    const [n1, n2] = await cluster().startThree(cards);
    const ada = await n1.join("room:1", "Ada");
    const bob = await n2.join("room:1", "Bob");

    await ada.ask("draw");
    await pass(10);
    expect(ada.payloads("room_state").map(({ state }) => state)).toEqual([{ own: [] }, { own: [7] }]);
    expect(bob.payloads("room_state").map(({ state }) => state)).toEqual([{ own: [] }]);
  });

  it("ends only the channel whose view throws", async () => {
    const node = await cluster().start(cards);
    const eve = await node.join("room:1", "Eve");
    const ada = await node.join("room:1", "Ada");

    await ada.ask("draw");
    expect(eve.events).toEqual([{ event: "phx_close", payload: { reason: "view crashed" } }]);
    expect(ada.state).toEqual({ own: [7] });
  });

  it("is a diff, if the client asks for that", async () => {
    const ada = await (await cluster().start(counter)).join("room:1");
    await ada.ask("phx_room_diffs");
    await ada.ask("add");

    const [diff] = ada.payloads("room_diff");
    expect(diff).toEqual({ changes: [["set", ["count"], 1]], version: 2 });
  });

  it("skips states for a slow client, but no broadcast, and ends with the newest", async () => {
    const node = await cluster().start(counter);
    const slow = await node.join("room:1");
    const fast = await node.join("room:1");

    slow.isReading = false;
    for (let count = 0; count < 10; count++) await fast.ask("add");
    slow.isReading = true;
    slow.session.writer.drained();
    await pass(600);

    expect(slow.payloads("counted")).toEqual(countsUpTo(10));
    expect(slow.payloads("room_state").map(({ state }) => Object(state).count)).toEqual([0, 1, 10]);
  });
});

describe("the end of a room", () => {
  it("closes its channels after the reply, and leaves nothing in the store", async () => {
    const [n1, n2] = await cluster().startThree(counter);
    const ada = await n1.join("room:1");
    const bob = await n2.join("room:1");
    await ada.ask("tick", { until: 5 });

    const replies = await settled(Promise.all([ada.push("end"), ada.push("add")]));
    expect(replies).toMatchObject([
      { status: "ok" },
      { status: "error", response: { reason: "room ended" } },
    ]);
    await pass(10);
    for (const client of [ada, bob]) expect(client.events.at(-1)?.event).toBe("phx_close");

    await passInLeaps(180_000);
    const store = await cluster().open();
    expect(await store.tags(["room:1"])).toEqual([undefined]);
    expect(cluster().nodes.map(({ endpoint }) => endpoint.stats().rooms?.open)).toEqual([0, 0, 0]);
  });

  it("comes after idleMs without clients, actions and timers", async () => {
    const idle = channel()
      .state(() => ({}), { idleMs: 4_000 })
      .join(() => {})
      .timer("later", () => {})
      .action("wait", (room) => room.after(20_000, "later"));
    const [n1, n2] = await cluster().startThree(idle);
    const exists = async () => (await settled(n2.endpoint.room("room:1").state())) !== undefined;

    const ada = await n1.join("room:1");
    await pass(20_000);
    expect(ada.events).toHaveLength(1);

    await ada.ask("wait");
    await ada.ask("phx_leave");
    await pass(23_500);
    expect(await exists()).toBe(true);

    await pass(2_500);
    expect(await exists()).toBe(false);
  });
});

describe("a channel with state", () => {
  it("runs in simurgh/testing, with fake time and without a store", async () => {
    const app = socket({ connect: () => ({ name: "Ada" }) }).channel("auction:*", auction);
    const endpoint = createEndpoint({ sockets: { "/socket": app }, logger: false });
    const room = (await connect(endpoint)).channel("auction:1");

    await room.join();
    expect(await room.push("bid", { amount: 3 })).toEqual({ amount: 3 });
    await vi.advanceTimersByTimeAsync(10_000);
    expect(await room.received("sold")).toEqual([{ amount: 3, by: "Ada" }]);
    await endpoint.stop();
  });

  it("names mistakes in its definition", () => {
    const stateful = channel().state(() => ({}));
    const twoRooms = {
      "/a": socket().channel("room:*", counter),
      "/b": socket().channel(
        "room:*",
        stateful.join(() => {}),
      ),
    };

    expect(() => channel().action("a", () => {})).toThrow("call .state(…) before it");
    expect(() => stateful.timer("a", () => {}).task("a", async () => {})).toThrow("two timers or tasks");
    expect(() => stateful.action("a", () => {}).on("a", () => {})).toThrow("twice");
    expect(() => channel().state(() => ({}), { version: 2 })).toThrow("no migrate");
    expect(() => createEndpoint({ sockets: twoRooms })).toThrow("different channels with state");
  });
});
