/** A room that has gone back in time never overwrites newer rows by itself. A crash or a failover of the store stops no room. */

import { beforeEach, describe, expect, it } from "vitest";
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
const moments: Record<string, (node: RoomNode) => Promise<unknown>> = {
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
};

type Restore = (node: RoomNode) => Promise<() => Promise<RoomNode>>;

/** Each takes a backup, and returns what restores it. */
const restores: Record<string, Restore> = {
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
};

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

describe.each(Object.entries(restores))("a store that is restored %s", (how, takeBackup) => {
  describe.each(Object.entries(moments))("to when the room %s", (moment, prepare) => {
    const hasEnded = moment.startsWith("has ended");

    async function held() {
      const node = await rollBack(prepare, takeBackup);
      await expect(call(node, "add", "refused")).rejects.toThrow(hasEnded ? /unavailable/ : /room restored/);
      await passInLeaps(70_000);

      // Without a new epoch, the nodes need a moment to notice. A save in that time has its old revision.
      expect(table.calls).toHaveLength(how.endsWith("doesn't notice") ? table.ignored : 0);
      expect(table.cardsOf(TOPIC)).toEqual(["old", "new"]);
      expect(
        cluster()
          .nodes.flatMap(({ log }) => log)
          .join(),
      ).toMatch(/simurgh rooms resolve/);
      expect(await resolve(node, "give-up")).toEqual({ resolved: 0 });
      return node;
    }

    it("holds the room until an operator reloads it", async () => {
      const node = await held();
      expect(await resolve(node, "reload")).toEqual({ resolved: 1 });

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
    // A change before the running nodes have noticed would make the room differ from its rows.
    if (node === first) await pass(3_000);

    expect((await call(node, "add", "next")).status).toBe("ok");
    await pass(3_000);
    expect(table.cardsOf(TOPIC)).toEqual(["old", "next"]);
  });
});

describe("after a restore", () => {
  const rolledBack = () => rollBack(moments["is saved"] ?? pass, restores["with simurgh restored"] ?? pass);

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
    await pass(2_000);
    expect(client.payloads("room_state").at(-1)).toMatchObject({
      state: { cards: ["old", "new"] },
      recovered: false,
    });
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
    const restore = await backUp(cluster());
    await call(first, "add", "new");
    await pass(5_000);

    await restore();
    await passInLeaps(70_000);
    expect(table.calls).toHaveLength(1);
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
  const cases = Object.keys(moments).flatMap((moment) => [1_000, 120_000].map((ms) => [moment, ms] as const));

  it.each(cases)("stops no room that %s, after %i ms", async (moment, outageMs) => {
    const nodes = await cluster().startThree(board());
    await pass(10_000);
    await moments[moment]?.(nodes[0]);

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
