import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { SNAPSHOTS_DUE_AT_MS } from "../../src/rooms/storage/system-keys.js";
import { call, stateAt } from "../support/rooms/room-calls.js";
import { pass, passInLeaps, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();
const topic = "room:1";
const SECRET = "+1 202 555 0100";
const FIVE_MINUTES_MS = 300_000;

const board = channel()
  .state(() => ({ notes: "x".repeat(30_000), cards: [SECRET] }), { idleMs: 3_600_000 })
  .join(() => {})
  .action("look", () => {})
  .action("add", z.string(), (room, card) => void room.state.cards.push(card))
  .action("delete", (room) => {
    room.state.cards = room.state.cards.filter((card) => card !== SECRET);
  })
  .action("clear", (room) => {
    room.state = { notes: "", cards: [] };
  });

const add = (node: RoomNode, card: string) => settled(node.endpoint.room(topic).call("add", card));

async function keysWithSecret(): Promise<string[]> {
  const store = await cluster().open();
  const page = await store.list?.({ prefix: "", cursor: undefined, limit: 1_000 });
  const keys: string[] = [];

  for (const key of page?.names ?? []) if ((await store.read(key)).record?.includes(SECRET)) keys.push(key);
  return keys;
}

async function storedHead() {
  const { record = "{}" } = await (await cluster().open()).read(topic);
  const { version, revision, epoch, committedAtMs, expiresAtMs } = JSON.parse(record);
  return { version, revision, epoch, committedAtMs, expiresAtMs };
}

/** The node stores snapshots as 0.7 does: none ever expires. */
function writeAsLastRelease(node: RoomNode): void {
  node.writeFault = async (write) => {
    if (/^phx_snapshot:\d+-/.test(write.room)) return true;

    const dueAtMs = write.room.startsWith("phx_snapshot:") ? SNAPSHOTS_DUE_AT_MS : write.dueAtMs;
    return (await cluster().open()).write({ ...write, dueAtMs });
  };
}

/** Each creates the room, and leaves it with the secret. */
const pasts: Record<string, (node: RoomNode) => Promise<unknown>> = {
  "a whole record": (node) => call(node, "look"),
  "a snapshot of an unchanged room": async (node) => {
    await call(node, "look");
    await call(node, "look");
  },
  "the changes": async (node) => {
    await call(node, "delete");
    await add(node, SECRET);
  },
  "both snapshots": async (node) => {
    for (let count = 0; count < 14; count++) await add(node, String(count).repeat(900));
  },
};

describe("a card is gone within five minutes", () => {
  it.each(Object.entries(pasts))("from %s, by one rewrite that no client notices", async (_, prepare) => {
    const node = await cluster().start(board);
    await prepare(node);
    const ada = await node.join(topic);
    await call(node, "delete");
    const [before, state, events] = [await storedHead(), await stateAt(node), ada.events.length];
    expect(await keysWithSecret()).not.toEqual([]);

    await passInLeaps(FIVE_MINUTES_MS);
    expect(await keysWithSecret()).toEqual([]);
    expect(await storedHead()).toEqual({ ...before, version: before.version + 1 });
    expect([await stateAt(node), ada.events.length]).toEqual([state, events]);
    expect(await (await cluster().open()).due(0, Date.now() + FIVE_MINUTES_MS, 10)).toEqual([]);
  });

  const deaths = ["a whole record", "a snapshot of an unchanged room"].flatMap((past) =>
    ["delete", "clear"].map((action) => ({ past, action })),
  );

  slowTest.each(deaths)("from $past if the writer dies at its $action", async ({ past, action }) => {
    const nodes = [await cluster().start(board), await cluster().start(board), await cluster().start(board)];
    const [writer, other] = await cluster().ownerAndOthers(async () =>
      pasts[past]?.(nodes[0] ?? expect.fail()),
    );
    writer.writeFault = (write, passOn) => {
      if (write.room === topic) writer.kill();
      return passOn();
    };
    writer.endpoint
      .room(topic)
      .call(action)
      .catch(() => {});

    await passInLeaps(FIVE_MINUTES_MS);
    expect(writer.isDead).toBe(true);
    expect([await keysWithSecret(), await stateAt(other)]).toMatchObject([[], { cards: [] }]);
  });

  it.each(Object.entries(pasts))("from %s that 0.7 left, on a node without its code", async (_, prepare) => {
    const old = await cluster().start(board);
    await pass(1_000);
    writeAsLastRelease(old);
    await prepare(old);
    await call(old, "delete");
    old.kill();
    const before = await storedHead();

    await cluster().start(
      channel()
        .state(() => ({}))
        .join(() => {}),
    );
    await pass(2_000);
    expect(await keysWithSecret()).toEqual([]);
    expect(await storedHead()).toEqual({ ...before, version: before.version + 1 });
  });

  it("although the node rests for longer", async () => {
    cluster().idlePeriodMs = 900_000;
    const node = await cluster().start(board);
    await call(node, "look");
    await pass(5_000);
    await call(node, "delete");

    await passInLeaps(FIVE_MINUTES_MS);
    expect(await keysWithSecret()).toEqual([]);
  });
});

describe("a room is rewritten", () => {
  it("not at all if it hasn't changed, even after a restart", async () => {
    const node = await cluster().start(board);
    await pasts["a snapshot of an unchanged room"]?.(node);
    const before = await storedHead();
    node.kill();

    await cluster().start(board);
    await passInLeaps(FIVE_MINUTES_MS + 10_000);
    expect(await storedHead()).toEqual(before);
  });

  slowTest("once in five minutes if it changes every minute, however many nodes run", async () => {
    const [node] = await cluster().startThree(board);
    await call(node, "look");

    for (let minute = 0; minute < 10; minute++) {
      await add(node, "card");
      await passInLeaps(60_000);
    }
    expect((await storedHead()).version).toBe(1 + 10 + 2);
  });
});
