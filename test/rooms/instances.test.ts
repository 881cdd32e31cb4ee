import { channel } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { call, stateAt } from "../support/rooms/room-calls.js";
import { delay, pass, type RoomClient, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const table = (options: { idleMs?: number } = {}) =>
  channel<{ seated: object }>()
    .state(() => ({ seats: 0, isWon: false, deck: "hidden" }), options)
    .action("seat", (room) => {
      room.state.seats++;
      room.broadcast("seated", {});
    })
    .join(z.strictObject({ sits: z.boolean().optional() }), async (ch, { sits }) => {
      if (sits) await ch.call("seat");
    })
    .view(({ seats, isWon }) => ({ seats, isWon }))
    .action("win", (room) => {
      room.state.isWon = true;
      room.end();
    })
    .on("sit_later", async (ch) => {
      await delay(3_000);
      return ch.call("seat");
    });

const ended = { status: "error", response: { reason: "room ended" } };

/** Disconnects a client. Returns the params of its next join. */
function disconnect(client: RoomClient) {
  client.terminate();
  return { phx_room: { epoch: client.payloads("room_state").at(-1)?.epoch } };
}

async function skip(durationMs: number) {
  vi.setSystemTime(Date.now() + durationMs);
  await pass(3_000);
}

describe("a client whose handler waits", () => {
  it.each([0, 1, 2] as const)("neither changes nor hears the next room, on node %i", async (index) => {
    const node = (await cluster().startThree(table()))[index];
    const ada = await node.join("room:1");

    const replies = Promise.all([ada.push("sit_later"), ada.push("seat")]);
    await call(node, "win");
    await call(node, "seat");

    expect(await settled(replies)).toEqual([ended, ended]);
    expect(await stateAt(node)).toMatchObject({ seats: 1 });
    expect(ada.events.slice(1)).toMatchObject([
      { event: "room_state", payload: { state: { seats: 0, isWon: true } } },
      { event: "phx_close", payload: { room: "ended" } },
    ]);
  });

  it("goes on after the store has lost the room, without its earlier pushes", async () => {
    const node = await cluster().start(table());
    const ada = await node.join("room:1");

    const replies = Promise.all([ada.push("sit_later"), ada.push("seat")]);
    await cluster().loseRoom("room:1");

    expect(await settled(replies)).toEqual([ended, ended]);
    expect(ada.payloads("room_state").at(-1)).toMatchObject({ recovered: false, state: { seats: 0 } });
    expect((await ada.ask("seat")).status).toBe("ok");
  });
});

it("gives the last state to the clients of a node that has missed the end", async () => {
  const [first] = await cluster().startThree(table());
  const [owner, second] = await cluster().ownerAndOthers(() => call(first, "seat"));
  const ada = await second.join("room:1");

  cluster().split([second]);
  for (const action of ["win", "seat", "seat", "win", "seat"]) await call(owner, action);
  await pass(2_000);

  expect(ada.order.slice(2)).toEqual(["room_state", "phx_close"]);
  expect(ada.state).toEqual({ seats: 1, isWon: true });
});

describe("a join that names the client's room", () => {
  it.each([
    ["at once", [], 0, undefined],
    ["when further rooms have followed", ["seat", "win", "seat"], 0, 1],
    ["after 59 minutes", [], 59 * 60_000, undefined],
  ])("gets the last view and `room ended` %s", async (_when, actions, waitMs, seats) => {
    const [n1, n2] = await cluster().startThree(table());
    const params = disconnect(await n1.join("room:1"));
    for (const action of ["win", ...actions]) await call(n1, action);
    await skip(waitMs);

    const ada = await n2.connect("room:1");
    expect(await ada.ask("phx_join", { ...params, sits: true })).toEqual(ended);
    expect(ada.order).toEqual(["room_state", "phx_reply"]);
    expect(ada.state).toEqual({ seats: 0, isWon: true });
    expect(Object(await stateAt(n1)).seats).toBe(seats);
  });

  it("begins the next room after an hour, when the store has nothing left of the last", async () => {
    const node = await cluster().start(table());
    const store = await cluster().open();
    const params = disconnect(await node.join("room:1"));
    await call(node, "win");

    await skip(160_000);
    expect(await store.due(0, Number.MAX_SAFE_INTEGER, 10)).toHaveLength(1);
    await skip(3_600_000);
    expect(await store.due(0, Number.MAX_SAFE_INTEGER, 10)).toEqual([]);

    const ada = await node.join("room:1", "Ada", params);
    expect(ada.order).toEqual(["phx_room_lost", "phx_reply", "room_state"]);
  });

  it("goes on after an idle end, also if a later room has ended", async () => {
    const node = await cluster().start(table({ idleMs: 1_000 }));
    const params = disconnect(await node.join("room:1"));
    await pass(2_000);
    for (const action of ["seat", "win"]) await call(node, action);

    const ada = await node.join("room:1", "Ada", { ...params, sits: true });
    expect(ada.order).toEqual(["phx_room_lost", "phx_reply", "room_state"]);
    expect(ada.state).toEqual({ seats: 1, isWon: false });
  });

  it("finds the same room after restarts of the store", async () => {
    const node = await cluster().start(table());
    const params = disconnect(await node.join("room:1"));

    for (const storeEpoch of ["second", "third"]) {
      cluster().storeEpoch = storeEpoch;
      await stateAt(node);
      await call(node, "seat");
    }

    const ada = await node.join("room:1", "Ada", params);
    expect(ada.order).toEqual(["phx_reply", "room_state"]);
    expect(ada.payloads("room_state")[0]?.epoch).not.toBe(params.phx_room.epoch);
    expect((await ada.ask("seat")).status).toBe("ok");
  });

  it("is an ordinary join without an epoch", async () => {
    const ada = await (await cluster().start(table())).join("room:1", "Ada", { phx_room: {} });
    expect(ada.order).toEqual(["phx_reply", "room_state"]);
  });

  it.each(["a-1", { epoch: 1 }, { epoch: "a:room" }, { epoch: "a", pushes: [1] }])(
    "is refused with %j",
    async (phx_room) => {
      const ada = await (await cluster().start(table())).connect("room:1");
      expect((await ada.ask("phx_join", { phx_room })).response.reason).toBe("invalid payload");
    },
  );
});

describe("a room with idleMs", () => {
  it.each([150, 20, 6, 2])("keeps a client that joins %i ms before its end", async (leadMs) => {
    const [first] = await cluster().startThree(table({ idleMs: 1_000 }));
    const [, second] = await cluster().ownerAndOthers(() => call(first, "seat"));
    const { record = "" } = await (await cluster().open()).read("room:1");

    await pass(JSON.parse(record).expiresAtMs - leadMs - Date.now());
    const ada = await second.join("room:1");
    await pass(3_000);

    expect(ada.order).toEqual(["phx_reply", "room_state"]);
    expect(await stateAt(first)).toMatchObject(Object(ada.state));
  });

  it("can be joined long before its end, although the store takes no writes", async () => {
    const node = await cluster().start(table({ idleMs: 3_600_000 }));
    await call(node, "seat");
    await skip(1_800_000);

    node.writeFault = () => Promise.reject(new Error("read-only"));
    expect((await node.join("room:1")).state).toMatchObject({ seats: 1 });
  });

  it("lets a client go on whose node could not postpone the end", async () => {
    const [first] = await cluster().startThree(table({ idleMs: 1_000 }));
    const [, second] = await cluster().ownerAndOthers(() => call(first, "seat"));
    const ada = await second.join("room:1");

    const thaw = second.freeze();
    await pass(3_000);
    thaw();
    await pass(2_000);

    expect(ada.events.at(-1)?.payload).toMatchObject({ recovered: false, state: { seats: 0 } });
    expect((await ada.ask("seat")).status).toBe("ok");
  });
});
