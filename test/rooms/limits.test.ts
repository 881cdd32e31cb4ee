import { channel } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { applyChanges } from "../../src/rooms/state/changes.js";
import { diff } from "../../src/rooms/state/diff.js";
import { counter } from "../support/rooms/room-apps.js";
import { delay, pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

const note = channel<{ room_state: object }>()
  .state(() => ({ text: "" }))
  .join(() => {})
  .action(
    "write",
    z.object({ text: z.string() }),
    (room, { text }) => void Object.assign(room.state, { text }),
  )
  .action("look", () => {})
  .action("forge", (room) => room.broadcast("room_state", { state: {} }));

describe("a busy room", () => {
  it("commits actions, although its state is read without a break", async () => {
    const room = (await cluster().start(counter)).endpoint.room("room:1");

    let isReading = true;
    const read = async (afterMs: number) => {
      await delay(afterMs);
      while (isReading) await room.state();
    };
    const readers = [read(0), read(1), read(2)];
    await pass(10);

    const reply = await settled(room.call("add"), 1_000).finally(() => {
      isReading = false;
    });
    await settled(Promise.all(readers));
    expect(reply.status).toBe("ok");
  });

  it("sends a list whose items have all changed as a whole", () => {
    const before = { cells: Array.from({ length: 127_000 }, () => 0) };
    const after = { cells: before.cells.map(() => 1) };

    const changes = diff(before, after);
    expect(changes).toHaveLength(1);
    expect(applyChanges(before, changes)).toEqual(after);
  });
});

describe("a room refuses", () => {
  it("a state that has more bytes, although it has no more characters", async () => {
    const room = (await cluster().start(note, { rooms: { stateBytesMax: 100 } })).endpoint.room("room:1");
    await settled(room.call("write", { text: "e".repeat(80) }));

    const reply = await settled(room.call("write", { text: "€".repeat(80) }));
    expect(reply.response).toEqual({ reason: "state too large" });
  });

  it("a state above 256,000 bytes if plain JavaScript sets the limit to null", async () => {
    const room = (await cluster().start(note, JSON.parse('{"rooms":{"stateBytesMax":null}}'))).endpoint.room(
      "room:1",
    );

    const reply = await settled(room.call("write", { text: "e".repeat(400_000) }));
    expect(reply.response).toEqual({ reason: "state too large" });
  });

  it("a broadcast that clients would take for the state", async () => {
    const ada = await (await cluster().start(note)).join("room:1");

    expect(await ada.ask("forge")).toMatchObject({ response: { reason: "action crashed" } });
    expect(ada.payloads("room_state")).toHaveLength(1);
  });

  it("with the code of the server's refusals, also if another node has run the action", async () => {
    for (const node of await cluster().startThree(note)) {
      const reply = await settled(node.endpoint.room("room:1").call("write", {}));
      expect(reply).toMatchObject({ code: "invalid_payload", response: { issues: [{ path: ["text"] }] } });
    }
  });

  it("a timeout after which a retried push could commit again", async () => {
    await expect(cluster().start(note, { rooms: { timeoutMs: 60_000 } })).rejects.toThrow("rooms.timeoutMs");
  });
});

describe("a room at its limits", () => {
  it("can shrink after stateBytesMax was lowered", async () => {
    const before = await cluster().start(note);
    await settled(before.endpoint.room("room:1").call("write", { text: "x".repeat(300) }));
    await settled(before.endpoint.stop());

    const room = (await cluster().start(note, { rooms: { stateBytesMax: 100 } })).endpoint.room("room:1");
    expect(await settled(room.call("write", { text: "x".repeat(200) }))).toMatchObject({ status: "ok" });
  });

  it("can move a timer", async () => {
    const ada = await (await cluster().start(counter, { rooms: { timersMax: 1 } })).join("room:1");

    await ada.ask("tick", { until: 1 });
    expect(await ada.ask("tick", { until: 1 })).toMatchObject({ status: "ok" });
  });
});

describe("a node", () => {
  it("does not end a room with clients as idle, although the store was unreachable for longer than idleMs", async () => {
    const idle = channel()
      .state(() => ({}), { idleMs: 2_000 })
      .join(() => {})
      .action("look", () => {});
    const [node] = await cluster().startThree(idle);
    const [owner, second] = await cluster().ownerAndOthers(() =>
      settled(node.endpoint.room("room:1").call("look")),
    );
    const ada = await second.join("room:1");

    cluster().split([second]);
    for (const one of cluster().live) one.storeAccess = "fails";
    await pass(5_000);
    owner.storeAccess = "ok";
    await pass(1_500);
    second.storeAccess = "ok";
    await pass(2_000);

    expect(ada.events.map(({ event }) => event)).toEqual(["room_state"]);
  });

  it("frees the room of a client that disconnects during its join, and runs what it has pushed", async () => {
    const node = await cluster().start(counter);
    const ada = await node.connect("room:1");

    void ada.push("phx_join");
    void ada.push("add");
    ada.session.onClose();
    await pass(12_000);

    expect(node.endpoint.stats().rooms?.open).toBe(0);
    expect(await settled(node.endpoint.room("room:1").state())).toMatchObject({ count: 1 });
  });

  it("that stops answers those who wait for the store, and keeps no timer", async () => {
    const node = await cluster().start(counter);
    const room = node.endpoint.room("room:1");
    node.storeAccess = "fails";

    const state = room.state().catch((cause: unknown) => Object(cause).code);
    const reply = room.call("add");
    await settled(node.endpoint.stop());

    expect(await settled(state, 10)).toBe("room_unavailable");
    await expect(settled(reply, 10)).rejects.toThrow("store unavailable");
    // The last request to the store has its own time limit.
    await pass(4_000);
    expect(vi.getTimerCount()).toBe(0);
  });
});

const objectWith = (count: number, prefix = "k") =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [prefix + index.toString(36), 0]));

const tally = channel()
  .state(() => ({ votes: {} }))
  .join(() => {})
  .action("look", () => {})
  .action("merge", (room, payload) => void Object.assign(room.state.votes, payload));

describe("the payload of a push", () => {
  it.each([
    ["many objects with the same key", (more: number) => ({ list: Array(29_996 + more).fill({ x: 0 }) })],
    ["one large object", (more: number) => objectWith(29_999 + more)],
    [
      "the same keys after different first keys",
      (more: number) => ({
        a: { x: 0, ...objectWith(14_996) },
        b: { y: 0, ...objectWith(14_997 + more) },
      }),
    ],
  ])("can have 30,000 objects, lists and keys, as %s", async (_limit, payloadWith) => {
    const node = await cluster().start(tally);
    const ada = await node.join("room:1");

    const replies = await settled(Promise.all([1, 0].map((more) => ada.push("look", payloadWith(more)))));

    expect(replies).toEqual([
      { status: "error", response: { reason: "payload too large" } },
      { status: "ok", response: {} },
    ]);
    expect(node.log.join()).toContain("of a payload");
  });

  it("is refused as invalid if it is binary, with few bytes or many", async () => {
    const ada = await (await cluster().start(tally)).join("room:1");
    const write = vi.spyOn(ada, "write");
    const head = Buffer.concat([Buffer.from([0, 1, 1, 6, 4]), Buffer.from("19room:1look")]);

    for (const bytes of [1, 31_000]) {
      ada.session.onBinary(Buffer.concat([head, Buffer.alloc(bytes)]));
      await pass(100);
    }

    const reasons = write.mock.calls.map(([{ text = "" }]) => JSON.parse(text).at(-1).response.reason);
    expect(reasons).toEqual(["invalid payload", "invalid payload"]);
  });

  slowTest("counts the keys of each kind of object once, if several kinds alternate", async () => {
    const ada = await (await cluster().start(tally)).join("room:1");
    const list = Array(9_000)
      .fill([{ x: 0 }, { y: 0 }, { z: 0 }])
      .flat();

    expect(await ada.ask("look", { list })).toMatchObject({ status: "ok" });
  });

  it.each([
    ["can have more if the application has raised", 2_000_000, "ok"],
    ["keeps its limit if the application has set the default for", 1_000_000, "error"],
    ["keeps its limit if the application has lowered", 10_000, "error"],
  ])("%s the size of a state", async (_rule, stateBytesMax, status) => {
    const node = await cluster().start(tally, { rooms: { stateBytesMax } });
    const ada = await node.join("room:1");

    expect(await ada.ask("look", objectWith(30_000))).toMatchObject({ status });
  });
});

describe("an object of the state", () => {
  async function mergeOneTooMany(options: object) {
    const room = (await cluster().start(tally, options)).endpoint.room("room:1");

    expect(await settled(room.call("merge", objectWith(50_000)))).toMatchObject({ status: "ok" });
    return settled(room.call("merge", objectWith(1, "other")));
  }

  slowTest("can have 50,000 keys", async () => {
    expect(await mergeOneTooMany({})).toMatchObject({ response: { reason: "state too large" } });
  });

  it("can have more if the application has raised the size of a state", async () => {
    expect(await mergeOneTooMany({ rooms: { stateBytesMax: 2_000_000 } })).toMatchObject({ status: "ok" });
  });
});

describe("the objects and lists of a state", () => {
  it.each([
    ["are limited to 50,000", {}, "error"],
    ["keep that limit if the application has set the default size", { stateBytesMax: 1_000_000 }, "error"],
    ["can be more if it has raised the size", { stateBytesMax: 2_000_000 }, "ok"],
  ])("%s", async (_rule, rooms, status) => {
    const room = (await cluster().start(tally, { rooms })).endpoint.room("room:1");

    expect(await settled(room.call("merge", { list: Array(49_997).fill({}) }))).toMatchObject({
      status: "ok",
    });
    expect(await settled(room.call("merge", { more: [] }))).toMatchObject({ status });
  });
});

it.each([2, 1])(
  "lets a room with two timers replace one, but add none, if timersMax becomes %i",
  async (timersMax) => {
    const alarm = channel()
      .state(() => ({}))
      .join(() => {})
      .timer("ring", () => {})
      .action("set", z.object({ key: z.string(), replaces: z.string() }), (room, { key, replaces }) => {
        room.cancel("ring", replaces);
        room.after(60_000, "ring", key);
      });
    const set = (node: RoomNode, key: string, replaces = "unknown") =>
      settled(node.endpoint.room("room:1").call("set", { key, replaces }));
    const old = await cluster().start(alarm);
    for (const key of ["a", "b"]) await set(old, key);
    await settled(old.endpoint.stop());

    const node = await cluster().start(alarm, { rooms: { timersMax } });
    expect((await set(node, "c")).response).toEqual({ reason: "too many timers" });
    expect((await set(node, "c", "a")).status).toBe("ok");
  },
);

describe.each([
  ["keys", () => objectWith(50_010)],
  ["objects", () => Object.fromEntries(Array.from({ length: 25_005 }, (_item, id) => [`k${id}`, [[]]]))],
  ["bytes", () => ({ ...objectWith(10), text: "x".repeat(1_100_000) })],
])("a stored room with too many %s", (_limit, make) => {
  // biome-ignore lint/suspicious/noExplicitAny: each change has its own view of the state.
  type Loose = any;

  it.each<[string, (room: Loose, key: string) => unknown, string]>([
    ["can be edited", ({ state }, key) => Reflect.set(state, key, 0), "ok"],
    ["can be shrunk", ({ state }, key) => Reflect.deleteProperty(state, key), "ok"],
    [
      "can be shrunk after its keys were listed",
      ({ state }, key) => Object.keys(state) && Reflect.deleteProperty(state, key),
      "ok",
    ],
    [
      "can be replaced by a smaller copy",
      (room, key) => Reflect.set(room, "state", { ...room.state, [key]: undefined }),
      "ok",
    ],
    ["can't grow", ({ state }) => Reflect.set(state, "more", [[]]), "error"],
  ])("%s", async (_name, change, status) => {
    const [key = ""] = Object.keys(make());
    const large = channel()
      .state((): object => make())
      .join(() => {})
      .action("open", () => {})
      .action("change", (room) => void change(room, key));

    const earlier = await cluster().start(large, { rooms: { stateBytesMax: 4_000_000 } });
    await settled(earlier.endpoint.room("room:1").call("open"));
    await settled(earlier.endpoint.stop());

    const { endpoint } = await cluster().start(large, { rooms: { stateBytesMax: 1_000_000 } });
    expect(await settled(endpoint.room("room:1").call("change"))).toMatchObject({ status });
  });
});

describe("a thousand copies of objects with small integer keys", () => {
  const cards = Array(1_000).fill(Array(45).fill({ 1000: 0 }));
  const board = channel()
    .state((): object => ({}))
    .join(() => {})
    .action("store", (room) => void Object.assign(room.state, { cards }));

  it.each([
    ["a state", {}, "state too large"],
    ["the payload of a call", { cards }, "payload too large"],
  ])("are refused in %s", async (_place, payload, reason) => {
    const room = (await cluster().start(board)).endpoint.room("room:1");
    expect(await settled(room.call("store", payload))).toMatchObject({ response: { reason } });
  });
});
