import { channel, memoryStore } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { call } from "../support/rooms/room-calls.js";
import { pass, passInLeaps, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();
const DAY_MS = 86_400_000;

/** Its task and its timer fail until `mend` is called, and become failed jobs after two attempts. */
function shop(error = "the mail server is down") {
  const sent: string[] = [];
  let isBroken = true;

  const room = channel()
    .state(() => ({ orders: 0, reminders: 0 }), { idleMs: 20_000 })
    .join(() => {})
    .action("order", (room) => room.start("mail", `order ${++room.state.orders}`))
    .action("remind", (room) => room.after(0, "remind"))
    .action("cancel", (room) => room.cancel("mail", "order 1"))
    .action("close", (room) => room.end())
    .action("orderAndClose", (room) => {
      room.start("mail", `order ${++room.state.orders}`);
      room.end();
    })
    .timer("remind", { retryMs: 1 }, (room) => {
      if (isBroken) throw new TypeError("no such customer");
      room.state.reminders++;
    })
    .task("mail", { retryMs: 1 }, async ({ topic, key, state }) => {
      if (isBroken) throw new Error(error);
      sent.push(`${topic}: ${key} of ${state.orders}`);
    });

  const mend = () => {
    isBroken = false;
  };
  return { room, sent, mend };
}

const show = (node: RoomNode) => settled(node.endpoint.storedRooms.show("room:1"));

async function passDays(days: number) {
  vi.setSystemTime(Date.now() + days * DAY_MS);
  await pass(5_000);
}

describe("a timer or task that keeps failing", () => {
  it("shows its attempts and its last error, while it waits and when it has failed for good", async () => {
    const node = await cluster().start(shop().room);
    await call(node, "order");
    await call(node, "remind");
    const mail = { name: "mail", key: "order 1", lastError: "Error: the mail server is down" };
    const remind = { name: "remind", lastError: "TypeError: no such customer" };
    const jobs = async () => (await show(node))?.jobs.toSorted((a, b) => a.name.localeCompare(b.name));

    await pass(300);
    expect(await jobs()).toMatchObject(
      [mail, remind].map((job) => ({ ...job, status: "waiting", attempts: 1 })),
    );

    await pass(3_000);
    expect(await jobs()).toMatchObject(
      [mail, remind].map((job) => ({ ...job, status: "given up", attempts: 2 })),
    );
    expect(node.endpoint.stats().rooms?.given_up_total).toBe(2);
  });

  it("runs once after a retry that names it", async () => {
    const { room, sent, mend } = shop();
    const [a, b, c] = await cluster().startThree(room);
    for (const action of ["order", "order", "remind"]) await call(a, action);
    await call(a, "order", "room:2");
    await pass(3_000);
    mend();

    const twice = [b, c].map(({ endpoint }) => endpoint.storedRooms.retry("room:1", { key: "order 2" }));
    expect((await settled(Promise.all(twice))).map(({ retried }) => retried).sort()).toEqual([0, 1]);
    await pass(1_000);
    expect(sent).toEqual(["room:1: order 2 of 2"]);

    expect(await settled(b.endpoint.storedRooms.retry("room:*", { name: "mail" }))).toEqual({ retried: 2 });
    expect(await settled(b.endpoint.storedRooms.retry("*"))).toEqual({ retried: 1 });
    await pass(1_000);
    expect(sent).toHaveLength(3);
    expect(await show(a)).toMatchObject({ jobs: [], state: { reminders: 1 } });
  });

  it("is forgotten when the application cancels it", async () => {
    const node = await cluster().start(shop().room);
    await call(node, "order");
    await pass(3_000);

    await call(node, "cancel");
    expect(await show(node)).toMatchObject({ jobs: [] });
  });

  const ends = [
    ["is idle", ["order"]],
    ["ends afterwards", ["order", "close"]],
    ["has ended before", ["orderAndClose"]],
  ] as const;

  async function giveUpAndEnd(actions: readonly string[]) {
    const app = shop();
    const node = await cluster().start(app.room);
    for (const action of actions) {
      await call(node, action);
      await pass(3_000);
    }

    await passInLeaps(30_000);
    expect(await settled(node.endpoint.room("room:1").state())).toBeUndefined();
    return { ...app, node };
  }

  it.each(ends)(
    "can be retried after six days, with the last state of a room that %s",
    async (_, actions) => {
      const { node, sent, mend } = await giveUpAndEnd(actions);
      await passDays(6);
      const { rooms } = await settled(node.endpoint.storedRooms.list("room:*"));
      expect(rooms).toMatchObject([{ topic: "room:1", hasEnded: true, givenUp: 1 }]);

      mend();
      await settled(node.endpoint.storedRooms.retry("room:1"));
      await pass(5_000);
      expect(sent).toEqual(["room:1: order 1 of 1"]);
      expect(await show(node)).toBeUndefined();
    },
  );

  it.each(ends)("is gone after seven days, with the last state of a room that %s", async (_, actions) => {
    const { node } = await giveUpAndEnd(actions);

    await passDays(7);
    expect(await show(node)).toBeUndefined();
  });

  slowTest("never makes its record too large for the store", async () => {
    const memory = memoryStore();
    const recordBytesMax = 5_000;
    cluster().store = {
      name: "memory",
      rooms: async (host) => Object.assign(await memory.rooms(host), { recordBytesMax }),
    };
    const node = await cluster().start(shop("€".repeat(1_000)).room);

    let largest = 0;
    node.writeFault = ({ record }, passOn) => {
      largest = Math.max(largest, Buffer.byteLength(record));
      return passOn();
    };
    for (let order = 0; order < 60; order++) {
      expect((await call(node, "order")).status).toBe("ok");
      await pass(100);
    }
    await pass(3_000);

    expect(largest).toBeLessThanOrEqual(recordBytesMax);
    expect((await show(node))?.jobs.at(-1)).toMatchObject({ key: "order 60", status: "given up" });
    expect(node.log.join()).toContain("room has no space to keep a given-up timer or task");
  });
});
