/** A room that has gone back in time never overwrites newer rows by itself. A crash or a failover of the store stops no room. */

import { beforeEach, describe, expect, it } from "vitest";
import type { AnyChannel } from "../../src/index.js";
import { Ids } from "../../src/rooms/room-context.js";
import { recordRestore } from "../../src/rooms/saves/restore-watch.js";
import { systemRandom } from "../../src/system/random.js";
import {
  delay,
  pass,
  passInLeaps,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { BoardTable, backUp, boardChannel } from "../support/rooms/saved-board.js";

const cluster = useRoomCluster();
const TOPIC = "room:1";

let table = new BoardTable();
beforeEach(() => {
  table = new BoardTable();
});

const board = () => boardChannel(table.load).save(table.save);
const call = (node: RoomNode, name: string, card = "") =>
  settled(node.endpoint.room(TOPIC).call(name, { card }));
const resolve = (node: RoomNode, choice: "reload" | "overwrite" | "give-up") =>
  settled(node.endpoint.storedRooms.resolve("room:*", choice));
const stopAll = () => settled(Promise.all(cluster().live.map(({ endpoint }) => endpoint.stop())));
const markRestored = async () => {
  const store = await cluster().open();
  const read = async (room: string) => ({ ...(await store.read(room)), epoch: cluster().storeEpoch ?? "" });
  await recordRestore(
    { ...store, read, write: (write) => store.write(write) },
    Date.now(),
    new Ids(systemRandom),
  );
};

/** What the room does when the backup is taken. */
const moments = {
  "is saved": (node) => call(node, "add", "old").then(() => pass(3_000)),
  "waits for its save": (node) => call(node, "add", "old"),
  "is being saved": async (node) => {
    table.before = () => delay(500);
    await call(node, "add", "old");
    await pass(1_200);
  },
  "has ended, and waits for its save": async (node) => {
    table.before = () => delay(500);
    await call(node, "add_and_end", "old");
    await pass(100);
  },
} satisfies Record<string, (node: RoomNode) => Promise<unknown>>;

type Restore = (node: RoomNode) => Promise<() => Promise<RoomNode>>;

/** Each takes a backup, and returns what restores it. */
const restores = {
  "while the nodes run": async (node) => {
    const restore = await backUp(cluster());
    return () => restore().then(() => node);
  },
  "while the nodes run, in a store that doesn't notice": async (node) => {
    const restore = await backUp(cluster());
    return async () => {
      await restore();
      cluster().storeEpoch = undefined;
      await pass(3_000);
      return node;
    };
  },
  "while the nodes are stopped": async () => {
    const restore = await backUp(cluster());
    return async () => {
      await stopAll();
      await restore();
      return (await cluster().startThree(board()))[0];
    };
  },
  "with simurgh restored": async () => {
    const restore = await backUp(cluster());
    return async () => {
      await stopAll();
      await restore();
      await markRestored();
      return (await cluster().startThree(board()))[0];
    };
  },
  "from an export": async (node) => {
    const exporting = async (lines: string[] = []) => {
      for await (const line of node.endpoint.storedRooms.export()) lines.push(line);
      return lines;
    };
    const lines = await settled(exporting());
    return async () => {
      await cluster().loseRoom(TOPIC);
      await passInLeaps(200_000);
      expect((await settled(node.endpoint.storedRooms.import(lines))).imported).toBe(1);
      return node;
    };
  },
} satisfies Record<string, Restore>;

async function rollBack(prepare: (node: RoomNode) => Promise<unknown>, takeBackup: Restore) {
  const [first] = await cluster().startThree(board());
  await prepare(first);
  const restore = await takeBackup(first);

  await pass(3_000);
  await call(first, "add", "new");
  await pass(5_000);
  expect(table.cardsOf(TOPIC)).toEqual(["old", "new"]);

  table.calls.length = 0;
  return restore();
}

describe.each(Object.entries(restores))("a store that is restored %s", (_how, takeBackup) => {
  describe.each(Object.entries(moments))("to when the room %s", (moment, prepare) => {
    const hasEnded = moment.startsWith("has ended");

    async function held() {
      const node = await rollBack(prepare, takeBackup);
      await expect(call(node, "add", "refused")).rejects.toThrow(hasEnded ? /unavailable/ : /room restored/);
      await passInLeaps(70_000);

      expect(table.calls).toEqual([]);
      expect(
        cluster()
          .nodes.flatMap(({ log }) => log)
          .join(),
      ).toMatch(/simurgh rooms resolve/);
      expect((await settled(node.endpoint.storedRooms.list())).rooms).toMatchObject([{ isOnHold: true }]);
      expect(await resolve(node, "give-up")).toEqual({ resolved: 0 });
      return node;
    }

    it("holds the room until an operator reloads it", async () => {
      const node = await held();
      expect(await resolve(node, "reload")).toEqual({ resolved: 1 });
      await pass(3_000);

      await call(node, "add", "next");
      await pass(3_000);
      expect(table.cardsOf(TOPIC)).toEqual(["old", "new", "next"]);
    });

    it("holds the room until an operator lets it overwrite", async () => {
      const node = await held();
      expect(await resolve(node, "overwrite")).toEqual({ resolved: 1 });
      await pass(4_000);
      expect(table.cardsOf(TOPIC)).toEqual(["old"]);

      await call(node, "add", "next");
      await pass(3_000);
      expect(table.cardsOf(TOPIC)).toEqual(["old", "next"]);
    });
  });

  it("lets a room go on that equals its rows, and its first action waits for the check", async () => {
    const [first] = await cluster().startThree(board());
    await call(first, "add", "old");
    await pass(3_000);
    const restore = await takeBackup(first);
    await pass(8_000);
    const node = await restore();

    expect((await call(node, "add", "next")).status).toBe("ok");
    await pass(3_000);
    expect(table.cardsOf(TOPIC)).toEqual(["old", "next"]);
  });
});

describe("after a restore", () => {
  const rolledBack = () => rollBack(moments["is saved"], restores["with simurgh restored"]);

  it("an operator can reload the rooms that no node has opened yet, and no room without a save", async () => {
    const node = await rolledBack();
    const line = JSON.stringify({ topic: "other:1", state: {} });
    await settled(node.endpoint.storedRooms.import(line));

    expect(await settled(node.endpoint.storedRooms.resolve("*", "reload"))).toEqual({ resolved: 1 });
    expect((await call(node, "read")).response).toEqual({ count: 2 });
    expect(await resolve(node, "reload")).toEqual({ resolved: 0 });
  });

  it("the clients of a room that is reloaded get the next room", async () => {
    const node = await rolledBack();
    const client = await node.join(TOPIC);
    expect((await client.ask("add", { card: "refused" })).response).toEqual({ reason: "room restored" });

    await resolve(node, "reload");
    await pass(3_000);
    expect(client.payloads("room_state").at(-1)).toMatchObject({
      state: { cards: ["old", "new"] },
      recovered: false,
    });
  });

  /** The store and all nodes go down together, and nothing is lost. */
  async function crashAll(next: AnyChannel, downMs = 0) {
    for (const node of cluster().live) node.kill();
    await passInLeaps(downMs);
    cluster().storeEpoch = "after the crash";
    return cluster().start(next);
  }

  it.each([0, 10_000])(
    "a saved room keeps its timer, through reload and %i ms without nodes",
    async (downMs) => {
      const first = await cluster().start(board());
      await call(first, "add", "old");
      await pass(3_000);
      await call(first, "later");

      await resolve(await crashAll(board(), downMs), "reload");
      await pass(8_000);
      expect(table.cardsOf(TOPIC)).toEqual(["old", "timer"]);
    },
  );

  it("a saved room waits for a database that starts later, and changes nothing meanwhile", async () => {
    const withMembers = () => board().enter((room) => void room.state.cards.push("enter"));
    const first = await cluster().start(withMembers());
    await call(first, "add", "old");
    await pass(3_000);
    await call(first, "later");

    table.isDown = true;
    const node = await crashAll(withMembers(), 10_000);
    await expect(node.join(TOPIC)).rejects.toThrow("room restored");
    const writes = node.writes;
    await pass(10_000);
    expect(node.writes - writes).toBeLessThan(30);

    table.isDown = false;
    await pass(12_000);
    expect(table.cardsOf(TOPIC)).toEqual(["old", "timer"]);
  });

  it("reload leaves a room whose channel has no save any more", async () => {
    await call(await cluster().start(board()), "add", "old");
    await pass(3_000);
    await crashAll(board());
    await stopAll();

    const node = await cluster().start(boardChannel(() => ({ cards: [] })));
    await resolve(node, "reload");
    await pass(3_000);
    expect((await call(node, "read")).response).toEqual({ count: 1 });
  });

  it("the retry of an imported save that was given up checks first", async () => {
    const node = await cluster().start(board());
    await call(node, "add", "new");
    await pass(3_000);

    const jobs = [{ name: "phx_save", status: "given up", atMs: Date.now() }];
    const line = JSON.stringify({ topic: TOPIC, ended: "a-1", state: { cards: ["old"] }, jobs });
    await settled(node.endpoint.storedRooms.import(line));
    await pass(3_000);
    expect(await settled(node.endpoint.storedRooms.retry(TOPIC))).toEqual({ retried: 1 });
    await pass(3_000);
    expect(table.cardsOf(TOPIC)).toEqual(["new"]);
  });

  it.each([
    ["the nodes have an idle period", 60_000, true],
    ["the store doesn't notice", 0, false],
  ])("an action right away overwrites nothing, although %s", async (_name, idlePeriodMs, hasNewEpoch) => {
    cluster().idlePeriodMs = idlePeriodMs;
    const node = await rollBack(moments["is saved"], restores["while the nodes run"]);
    if (!hasNewEpoch) cluster().storeEpoch = undefined;

    await call(node, "add", "next").catch((cause) => expect(String(cause)).toContain("room restored"));
    await pass(10_000);
    expect(table.calls).toEqual([]);
  });

  it.each([
    ["has an idle period", 600_000, "ok", undefined],
    ["couldn't reach the store", 0, "fails", undefined],
    ["has missed a failover too", 0, "fails", "after a failover"],
  ] as const)("the only node left notices it, although it %s", async (_name, idlePeriodMs, access, epoch) => {
    cluster().idlePeriodMs = idlePeriodMs;
    const nodes = await cluster().startThree(board());
    const [owner, witness, third] = await cluster().ownerAndOthers(() => call(nodes[0], "add", "old"));
    await pass(6_000);
    const restore = await backUp(cluster());

    witness.storeAccess = access;
    cluster().storeEpoch = epoch;
    await pass(3_000);
    await call(owner, "add", "new");
    await pass(10_000);
    for (const node of [owner, third]) node.kill();
    await restore();
    witness.storeAccess = "ok";

    await expect(call(witness, "add", "refused")).rejects.toThrow("room restored");
    expect(table.cardsOf(TOPIC)).toEqual(["old", "new"]);
  });

  it.each([0, 60_000])(
    "the other nodes notice it, although one that has missed a save looks first (idle period: %i)",
    async (idlePeriodMs) => {
      cluster().idlePeriodMs = idlePeriodMs;
      const nodes = await cluster().startThree(board());
      const [owner, stale, third] = await cluster().ownerAndOthers(() => call(nodes[0], "add", "old"));
      await pass(6_000);
      const restore = await backUp(cluster());

      Object.assign(stale, { missesMessages: true, storeAccess: "fails" });
      await call(owner, "add", "new");
      await pass(4_000);
      for (const node of [owner, third]) node.storeAccess = "fails";
      await restore();

      Object.assign(stale, { missesMessages: false, storeAccess: "ok" });
      await settled(stale.core.rooms?.served?.host.restoreWatch.look() ?? expect.fail("no rooms"));
      await pass(100);
      for (const node of [owner, third]) node.storeAccess = "ok";
      await pass(3_000);

      await expect(call(owner, "add", "refused")).rejects.toThrow("room restored");
      expect(table.cardsOf(TOPIC)).toEqual(["old", "new"]);
    },
  );

  it("overwrite also works for an ended room that no node has checked", async () => {
    const node = await rollBack(moments["has ended, and waits for its save"], async () => {
      const restore = await backUp(cluster());
      return async () => {
        await stopAll();
        await restore();
        await markRestored();
        return cluster().start(board());
      };
    });

    expect(await resolve(node, "overwrite")).toEqual({ resolved: 1 });
    await passInLeaps(70_000);
    expect([table.cardsOf(TOPIC), table.ignored]).toEqual([["old"], 0]);
  });

  it("overwrite doesn't rank an ended room whose save was given up above the next room", async () => {
    table.before = ({ state }) =>
      state.cards.includes("ended") ? Promise.reject(new Error("no")) : delay(10);
    const first = await cluster().start(board());
    await call(first, "add_and_end", "ended");
    await pass(3_000);
    await resolve(first, "give-up");
    await call(first, "add", "live");
    await passInLeaps(30_000);

    const node = await crashAll(board());
    await resolve(node, "overwrite");
    table.before = () => delay(10);
    await call(node, "read");
    await pass(5_000);
    await settled(node.endpoint.storedRooms.retry(TOPIC));
    await pass(5_000);
    expect([table.cardsOf(TOPIC), table.ignored]).toEqual([["live"], 1]);
  });

  it("a task that was running in the backup can't change the room", async () => {
    const mailing = board()
      .action("mail", (room) => room.start("mail"))
      .task("mail", (task) =>
        delay(2_500).then(() => task.update((room) => void room.state.cards.push("mail"))),
      );
    const node = await cluster().start(mailing);
    await call(node, "add", "old");
    await pass(3_000);
    await call(node, "mail");
    const restore = await backUp(cluster());
    await pass(8_000);

    await restore();
    await node.join(TOPIC);
    await pass(15_000);
    expect(await settled(node.endpoint.room(TOPIC).state())).toEqual({ cards: ["old"] });

    await resolve(node, "overwrite");
    await pass(8_000);
    expect(table.cardsOf(TOPIC)).toEqual(["old", "mail"]);
  });

  it("rooms set chooses its state", async () => {
    const node = await rolledBack();
    await expect(call(node, "read")).rejects.toThrow(/room restored/);

    await settled(node.endpoint.storedRooms.set(TOPIC, { cards: ["set"] }));
    await pass(4_000);
    expect(table.cardsOf(TOPIC)).toEqual(["set"]);
  });

  it("a timer that ends the room doesn't save it", async () => {
    const ending = () =>
      board()
        .action("close", (room) => room.after(30_000, "close"))
        .timer("close", (room) => room.end());
    const first = await cluster().start(ending());
    await call(first, "add", "old");
    await call(first, "close");
    await pass(3_000);
    const restore = await backUp(cluster());
    await call(first, "add", "new");
    await pass(5_000);

    await restore();
    await passInLeaps(70_000);
    expect(table.calls.map(({ state }) => state.cards)).toEqual([["old"], ["old", "new"]]);
  });

  it("a room from before the save was deployed is held too", async () => {
    const old = await cluster().start(boardChannel(table.load));
    await call(old, "add", "old");
    await stopAll();
    const restore = await backUp(cluster());

    await call(await cluster().start(board()), "add", "new");
    await pass(3_000);
    await stopAll();
    await restore();
    await markRestored();

    await expect(call(await cluster().start(board()), "read")).rejects.toThrow(/room restored/);
    expect(table.cardsOf(TOPIC)).toEqual(["old", "new"]);
  });
});

describe("a store that fails, and returns in a new epoch with all its data", () => {
  it.each([false, true])(
    "isn't taken for a restore during an idle period (a lost message: %s)",
    async (isLost) => {
      cluster().idlePeriodMs = 60_000;
      const nodes = await cluster().startThree(board());
      await pass(20_000);
      const [, other] = await cluster().ownerAndOthers(() => call(nodes[0], "add", "old"));
      other.missesMessages = isLost;
      await pass(5_000);
      other.missesMessages = false;

      cluster().storeEpoch = "after the crash";
      await settled(other.core.rooms?.served?.host.restoreWatch.look() ?? expect.fail("no rooms"));
      await passInLeaps(200_000);
      expect(nodes.flatMap(({ log }) => log).join()).not.toMatch(/restored/);
    },
  );

  const cases = Object.entries(moments).flatMap(([moment, prepare]) =>
    [1_000, 120_000].map((ms) => [moment, ms, prepare] as const),
  );

  it.each(cases)("stops no room that %s, after %i ms", async (_moment, outageMs, prepare) => {
    const nodes = await cluster().startThree(board());
    await pass(10_000);
    await prepare(nodes[0]);

    table.isDown = true;
    for (const node of nodes) node.storeAccess = "fails";
    await passInLeaps(outageMs);
    cluster().storeEpoch = "after the crash";

    // This node knows nothing of the time before, and is the first to reach the store.
    const late = await cluster().start(board());
    await pass(2_000);
    table.isDown = false;
    for (const node of nodes) node.storeAccess = "ok";
    await passInLeaps(70_000);

    expect((await call(late, "add", "next")).status).toBe("ok");
    await pass(3_000);
    expect(table.cardsOf(TOPIC)).toEqual(["old", "next"]);
    expect(
      cluster()
        .nodes.flatMap(({ log }) => log)
        .join(),
    ).not.toMatch(/restored/);
  });
});
