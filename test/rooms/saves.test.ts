/** `.save(…)`: whatever changes a room, and whatever fails, the application's table ends up equal to the room. */

import { beforeEach, describe, expect, it, vi } from "vitest";
import { channel, error } from "../../src/index.js";
import {
  delay,
  forEver,
  pass,
  passInLeaps,
  type RoomNode,
  runningTasks,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { BoardTable, boardChannel } from "../support/rooms/saved-board.js";

const cluster = useRoomCluster();
const TOPIC = "room:1";

let table = new BoardTable();
beforeEach(() => {
  table = new BoardTable();
});

const board = (options = {}) => boardChannel(table.load, options).save(table.save);
const call = (node: RoomNode, name: string, card = "") =>
  settled(node.endpoint.room(TOPIC).call(name, { card }));
const stateOf = (node: RoomNode) => settled(node.endpoint.room(TOPIC).state());
const jobsOf = async (node: RoomNode) => (await settled(node.endpoint.storedRooms.show(TOPIC)))?.jobs;
const replace = (node: RoomNode, cards: string[]) =>
  settled(
    node.endpoint.storedRooms.import(JSON.stringify({ topic: TOPIC, state: { cards } }), { replace: true }),
  );

describe("a save follows", () => {
  const changes: Record<string, [change: (node: RoomNode) => Promise<unknown>, cards: string[]]> = {
    "an action": [(node) => call(node, "add", "b"), ["a", "b"]],
    "a push": [async (node) => (await node.join(TOPIC)).ask("add", { card: "b" }), ["a", "b"]],
    "a timer": [(node) => call(node, "later"), ["a", "timer"]],
    "a task": [(node) => call(node, "work"), ["a", "task"]],
    "the action that ends the room": [(node) => call(node, "add_and_end", "b"), ["a", "b"]],
    "an action right before the end": [
      (node) => call(node, "add", "b").then(() => call(node, "end")),
      ["a", "b"],
    ],
    "rooms set": [(node) => settled(node.endpoint.storedRooms.set(TOPIC, { cards: ["set"] })), ["set"]],
    "import --replace": [(node) => replace(node, ["imported"]), ["imported"]],
    "import --replace after the room has gone": [
      async (node) => {
        await call(node, "end");
        await passInLeaps(200_000);
        await replace(node, ["imported"]);
      },
      ["imported"],
    ],
    "an action of the next room": [
      async (node) => {
        await call(node, "end");
        await passInLeaps(200_000);
        await call(node, "add", "b");
      },
      ["a", "b"],
    ],
  };

  describe.each([1, 3])("on %i nodes", (count) => {
    it.each(Object.entries(changes))("%s", async (_name, [change, cards]) => {
      const node = await cluster().start(board());
      for (let more = 1; more < count; more++) await cluster().start(board());
      await call(node, "add", "a");
      // The nodes close the room.
      await passInLeaps(20_000);
      expect(table.cardsOf(TOPIC)).toEqual(["a"]);

      await change(node);
      await pass(8_000);
      expect(table.cardsOf(TOPIC)).toEqual(cards);
      expect(table.calls).toHaveLength(2);
      expect(cluster().nodes.flatMap(({ log }) => log)).toEqual([]);
    });
  });

  it("enter, leave and idle", async () => {
    const node = await cluster().start(
      board({ idleMs: 5_000 })
        .enter((room) => void room.state.cards.push("enter"))
        .leave({ afterMs: 0 }, (room) => void room.state.cards.push("leave"))
        .idle((room) => void room.state.cards.push("idle")),
    );
    const client = await node.join(TOPIC);
    await pass(2_000);
    await client.ask("phx_leave");
    await passInLeaps(30_000);

    expect(table.calls.map(({ state }) => state.cards.at(-1))).toEqual(["enter", "leave", "idle"]);
  });

  it("givenUp", async () => {
    const node = await cluster().start(
      board()
        .action("fail", (room) => room.start("fail"))
        .task("fail", { retryMs: 0 }, () => Promise.reject(new Error("no")))
        .givenUp((room, { name }) => void room.state.cards.push(name)),
    );
    await call(node, "fail");
    await pass(5_000);
    expect(table.cardsOf(TOPIC)).toEqual(["fail"]);
  });

  it("a migration", async () => {
    const old = await cluster().start(board());
    await call(old, "add", "a");
    await pass(2_000);
    await settled(old.endpoint.stop());

    const node = await cluster().start(board({ version: 2, migrate: () => ({ cards: ["migrated"] }) }));
    await pass(6_000);
    await call(node, "read");
    await pass(2_000);
    expect(table.cardsOf(TOPIC)).toEqual(["migrated"]);
  });

  it.each(["is joined", "expires"])("a change by code without the save, once the room %s", async (what) => {
    const old = await cluster().start(boardChannel(table.load, { idleMs: 20_000 }));
    await call(old, "add", "a");
    await settled(old.endpoint.stop());

    const node = await cluster().start(board({ idleMs: 20_000 }));
    if (what === "is joined") await node.join(TOPIC);
    await passInLeaps(what === "is joined" ? 3_000 : 30_000);
    expect(table.calls.map(({ state }) => state.cards)).toEqual([["a"]]);
  });

  it("a change by code without the save, while a save is running", async () => {
    table.before = () => delay(3_000);
    const node = await cluster().start(board());
    await call(node, "add", "a");
    await pass(1_500);

    cluster().side = 1;
    await call(await cluster().start(boardChannel(table.load)), "add", "b");
    await pass(10_000);
    expect(table.cardsOf(TOPIC)).toEqual(["a", "b"]);
  });
});

describe("after a rollback to code with its own task named save", () => {
  it.each(["the hook returns", "an operator gives the save up"])(
    "an unsaved room stays until %s",
    async (until) => {
      cluster().storeName = "shared";
      const first = await cluster().start(board({ idleMs: 5_000 }));
      await call(first, "add", "a");
      await settled(first.endpoint.stop());

      const old = await cluster().start(
        boardChannel(table.load, { idleMs: 5_000 }).task("save", async () => {}),
      );
      await passInLeaps(90_000);
      expect(await stateOf(old)).toEqual({ cards: ["a"] });

      if (until === "the hook returns") await cluster().start(board({ idleMs: 5_000 }));
      else await settled(old.endpoint.storedRooms.resolve(TOPIC, "give-up"));
      await pass(30_000);
      expect([await stateOf(old), table.cardsOf(TOPIC)]).toEqual([
        undefined,
        until === "the hook returns" ? ["a"] : undefined,
      ]);
    },
  );
});

describe("no save follows", () => {
  it.each([
    ["loads", () => board({ idleMs: 5_000 })],
    ["begins empty", () => boardChannel(() => ({ cards: [] }), { idleMs: 5_000 }).save(table.save)],
  ])("a join, a read, a refusal or the expiry of a room that %s", async (_name, create) => {
    const node = await cluster().start(
      create().action("refuse", (room) => {
        room.state.cards.push("refused");
        return error({ reason: "no" });
      }),
    );
    await call(node, "read");
    const client = await node.join(TOPIC);
    await call(node, "refuse");
    await client.ask("phx_leave");
    await passInLeaps(30_000);

    expect(await stateOf(node)).toBeUndefined();
    expect(table.calls).toEqual([]);
  });

  it("an erase, also of an unsaved room", async () => {
    table.isDown = true;
    const node = await cluster().start(boardChannel(() => ({ cards: [] })).save(table.save));
    await call(node, "add", "a");
    await pass(2_000);

    await settled(node.endpoint.storedRooms.erase(TOPIC));
    table.isDown = false;
    await passInLeaps(70_000);
    expect(table.rows.size).toBe(0);
    expect(await jobsOf(node)).toBeUndefined();
  });
});

describe("the saves of a busy room", () => {
  it.each([10, 2_500])("run one at a time and a second apart if each takes %i ms", async (durationMs) => {
    table.before = () => delay(durationMs);
    const nodes = await cluster().startThree(board());

    for (let card = 0; card < 100; card++) {
      await call(nodes[card % 3] ?? nodes[0], "add", String(card));
      await pass(100);
    }
    await pass(8_000);

    expect(table.cardsOf(TOPIC)).toHaveLength(100);
    expect(table.runningMax).toBe(1);
    expect(table.calls.length).toBeGreaterThan(10_000 / (durationMs + 1_200));
    for (const [index, { atMs, revision }] of table.calls.slice(1).entries()) {
      expect(atMs - (table.calls[index]?.atMs ?? 0)).toBeGreaterThanOrEqual(1_000);
      expect(revision).toBeGreaterThan(table.calls[index]?.revision ?? 0);
      expect(Number.isSafeInteger(revision)).toBe(true);
    }
  });
});

describe("a save that fails", () => {
  it("is reported, and retried with the latest state, and its room stays", async () => {
    const onError = vi.fn();
    const node = await cluster().start(board({ idleMs: 5_000 }), { onError });
    await call(node, "add", "a");
    table.isDown = true;
    await passInLeaps(400_000);
    await call(node, "add", "b");

    expect(onError).toHaveBeenCalledWith(new Error("the database is down"), {
      kind: "task",
      topic: TOPIC,
      event: "phx_save",
    });
    expect(node.log[0]).toMatch(/task crashed.*"name":"phx_save".*the database is down/);
    expect(node.endpoint.stats().rooms?.save_failures_total).toBe(table.calls.length);
    expect(new Set(table.calls.map(({ revision }) => revision)).size).toBe(1);

    table.isDown = false;
    await passInLeaps(80_000);
    expect(table.cardsOf(TOPIC)).toEqual(["a", "b"]);
    expect(await stateOf(node)).toBeUndefined();
  });

  it("is aborted after a minute, and can't undo the next one", async () => {
    table.before = () => delay(table.calls.length === 1 ? 90_000 : 10);
    const node = await cluster().start(board());
    await call(node, "add", "a");
    await passInLeaps(59_000);
    await call(node, "add", "b");
    expect(table.calls.map(({ signal }) => signal.aborted)).toEqual([false]);

    await passInLeaps(40_000);
    expect(table.calls[0]?.signal.aborted).toBe(true);
    expect(node.log).toEqual([expect.stringContaining("the save hasn't finished within 60000 ms")]);
    expect([table.cardsOf(TOPIC), table.ignored]).toEqual([["a", "b"], 1]);
  });

  it("goes on after more lost nodes than any other task", async () => {
    table.before = () => (table.calls.length <= 6 ? forEver() : delay(10));
    let node = await cluster().start(board());
    await call(node, "add", "a");

    for (let lost = 0; lost < 6; lost++) {
      for (let step = 0; step < 50 && runningTasks(node) === 0; step++) await passInLeaps(3_100);
      node.kill();
      node = await cluster().start(board());
    }
    await passInLeaps(120_000);
    expect(table.cardsOf(TOPIC)).toEqual(["a"]);
  });

  it("moves to another node when its own stops", async () => {
    table.before = () => (table.calls.length === 1 ? forEver() : delay(10));
    cluster().storeName = "shared";
    const old = await cluster().start(board());
    await call(old, "add", "a");
    await pass(1_500);

    await cluster().start(board());
    await settled(old.endpoint.stop());
    await pass(2_000);
    expect(table.calls[0]?.signal.aborted).toBe(true);
    expect(table.cardsOf(TOPIC)).toEqual(["a"]);
  });

  it.each([
    ["loads", () => board()],
    ["begins empty", () => boardChannel(() => ({ cards: [] })).save(table.save)],
  ])("holds back the next room, which %s", async (_name, create) => {
    table.before = () => (table.calls.length <= 2 ? Promise.reject(new Error("no")) : delay(10));
    const node = await cluster().start(create());
    await call(node, "add_and_end", "a");

    expect((await call(node, "add", "b")).status).toBe("ok");
    expect(table.cardsOf(TOPIC)).toEqual(["a"]);
    await pass(2_000);
    expect({ cards: table.cardsOf(TOPIC) }).toEqual(await stateOf(node));
  });

  describe("can be given up", () => {
    async function giveUp(action: string) {
      table.before = ({ state }) =>
        state.cards.includes("bad") ? Promise.reject(new Error("no")) : delay(10);
      const node = await cluster().start(board({ idleMs: 20_000 }));
      await call(node, action, "bad");
      await settled(node.endpoint.room("room:2").call("add", { card: "good" }));
      await pass(4_000);
      await settled(node.endpoint.room("room:2").call("add", { card: "waiting" }));

      expect(await settled(node.endpoint.storedRooms.resolve("room:*", "give-up"))).toEqual({ resolved: 1 });
      expect(await jobsOf(node)).toMatchObject([
        { name: "phx_save", status: "given up", lastError: "Error: no" },
      ]);
      return node;
    }

    it.each(["add", "add_and_end"])("after %s, so that the next room loads", async (action) => {
      const node = await giveUp(action);
      await passInLeaps(30_000);
      expect((await call(node, "read")).response).toEqual({ count: 0 });
      expect(table.cardsOf("room:2")).toEqual(["good", "waiting"]);
    });

    it.each<[string, (node: RoomNode) => Promise<unknown>]>([
      ["a retry", (node) => settled(node.endpoint.storedRooms.retry(TOPIC))],
      ["the next change", (node) => call(node, "add", "b")],
    ])("until %s", async (_name, again) => {
      const node = await giveUp("add");
      table.before = () => delay(10);
      await again(node);
      await pass(3_000);

      expect({ cards: table.cardsOf(TOPIC) }).toEqual(await stateOf(node));
      expect(await jobsOf(node)).toEqual([]);
    });

    it("and a late retry doesn't undo the next room's save", async () => {
      const node = await giveUp("add_and_end");
      await call(node, "add", "b");
      await pass(2_000);

      table.before = () => delay(10);
      await settled(node.endpoint.storedRooms.retry(TOPIC));
      await pass(3_000);
      expect([table.cardsOf(TOPIC), table.ignored]).toEqual([["b"], 1]);
    });
  });
});

describe("a node that stops with the memory store", () => {
  it.each([
    ["waits for its save", "add", 0],
    ["is being saved", "add", 1_200],
    ["has just ended", "add_and_end", 0],
  ])("first saves a room that %s", async (_name, action, waitMs) => {
    table.before = () => delay(400);
    const node = await cluster().start(board());
    await call(node, "add", "a");
    await pass(waitMs);
    await call(node, action, "b");

    await settled(node.endpoint.stop(), 3_000);
    expect([table.cardsOf(TOPIC), node.log]).toEqual([["a", "b"], []]);
  });

  it("tries a save again that has failed before", async () => {
    const node = await cluster().start(board());
    await call(node, "add", "a");
    table.isDown = true;
    await pass(5_000);
    table.isDown = false;

    await settled(node.endpoint.stop(), 500);
    expect(table.cardsOf(TOPIC)).toEqual(["a"]);
  });

  it.each([
    ["fails", () => Promise.reject(new Error("no")), 500],
    ["hangs", forEver, 5_500],
  ])("says so if the save %s", async (_name, before, limitMs) => {
    table.before = before;
    const node = await cluster().start(board());
    await call(node, "add", "a");

    await settled(node.endpoint.stop(), limitMs);
    expect(node.log.at(-1)).toMatch(/lost with the memory store.*"name":"phx_save"/);
  });
});

describe("misuse", () => {
  it.each<[() => unknown, RegExp]>([
    [() => channel().save(async () => {}), /call \.state\(…\) before it/],
    [() => board().save(async () => {}), /save was called twice/],
    [() => boardChannel(table.load).save({} as never), /save has no handler/],
  ])("is refused at the start: %#", (define, message) => {
    expect(define).toThrow(message);
  });

  it.each(["start", "cancel"] as const)("room.%s can't touch the save", async (method) => {
    const node = await cluster().start(board().action("touch", (room) => room[method]("phx_save")));
    await call(node, "add", "a");

    expect((await call(node, "touch")).response).toEqual({ reason: "action crashed" });
    await pass(2_000);
    expect(table.cardsOf(TOPIC)).toEqual(["a"]);
  });

  it("give-up leaves an application's own task named save", async () => {
    const own = boardChannel(table.load)
      .action("start", (room) => room.start("save"))
      .task("save", () => Promise.reject(new Error("no")));
    const node = await cluster().start(own);
    await call(node, "start");
    await pass(2_000);

    expect(await settled(node.endpoint.storedRooms.resolve("*", "give-up"))).toEqual({ resolved: 0 });
  });

  it("resolve refuses an unknown choice", async () => {
    const { endpoint } = await cluster().start(board());
    await expect(endpoint.storedRooms.resolve("*", "keep" as never)).rejects.toThrow(
      /reload, overwrite, give-up/,
    );
  });
});
