import { channel, memoryStore, type Store } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { counter } from "../support/rooms/room-apps.js";
import { stateAt } from "../support/rooms/room-calls.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

/** A client in a room whose count is 1. */
async function joinCounter() {
  const node = await cluster().start(counter);
  const ada = await node.join("room:1");
  await ada.ask("add");

  return { ada, add: () => settled(node.endpoint.room("room:1").call("add")) };
}

async function loseRoom(): Promise<void> {
  await cluster().loseRoom("room:1");
  await pass(2_000);
}

describe("a client that has missed something", () => {
  it("is told in one state, and not in the later ones", async () => {
    const { ada, add } = await joinCounter();

    await loseRoom();
    await add();
    await pass(10);

    expect(ada.payloads("room_state").map(({ recovered }) => recovered)).toEqual([true, true, false, true]);
  });

  it("is the only one who is told, although others get the same state", async () => {
    const node = await cluster().start(counter);
    const ada = await node.join("room:1");
    await ada.ask("add");
    await loseRoom();

    const bob = await node.join("room:1", "Bob");

    expect(ada.payloads("room_state").at(-1)).toMatchObject({ recovered: false });
    expect(bob.payloads("room_state")).toMatchObject([{ state: ada.state, recovered: true }]);
  });

  it("is told before the next broadcast, also if it reads slowly", async () => {
    const { ada, add } = await joinCounter();
    ada.isReading = false;
    await add();
    await pass(10);
    ada.events.length = 0;

    await loseRoom();
    await add();
    ada.isReading = true;
    ada.session.writer.drained();
    await pass(600);

    expect(ada.events.slice(0, 2)).toMatchObject([{ payload: { recovered: false } }, { event: "counted" }]);
  });
});

describe("a retry of an action that the store has lost", () => {
  it("runs again, instead of getting the reply of the lost commit", async () => {
    const node = await cluster().start(counter);
    const ada = await node.join("room:1");
    await ada.ask("add", {}, "once:1");

    await loseRoom();

    expect(await ada.ask("add", {}, "once:1")).toMatchObject({ status: "ok", response: { count: 1 } });
    expect(await stateAt(node)).toMatchObject({ count: 1 });
  });
});

describe("a client that takes diffs", () => {
  it("gets the changes of all commits that it has skipped by reading slowly", async () => {
    const form = channel()
      .state(() => ({ title: "long enough for a diff".repeat(20), a: "", b: "", c: "" }))
      .join(() => {})
      .action("fill", z.object({ field: z.enum(["a", "b", "c"]) }), (room, { field }) => {
        room.state[field] = `value of ${field}`;
      });
    const node = await cluster().start(form);
    const ada = await node.join("room:1");
    await ada.ask("phx_room_diffs");

    ada.isReading = false;
    for (const field of ["a", "b", "c"]) await settled(node.endpoint.room("room:1").call("fill", { field }));
    ada.isReading = true;
    ada.session.writer.drained();
    await pass(600);

    expect(JSON.stringify(ada.payloads("room_diff").at(-1))).toMatch(/value of b.*value of c/);
  });

  it("gets a whole state when the epoch changes, because a diff has none", async () => {
    const inner = memoryStore();
    let epoch = "before a restart";
    const store: Store = {
      name: "restarting",
      rooms: async (host) => {
        const rooms = await inner.rooms(host);
        const read = rooms.read.bind(rooms);
        return Object.assign(rooms, { read: async (room: string) => ({ ...(await read(room)), epoch }) });
      },
    };
    const node = await cluster().start(counter, { store });
    const ada = await node.join("room:1");
    await ada.ask("phx_room_diffs");

    epoch = "after a restart";
    await settled(node.endpoint.room("room:1").state());
    await ada.ask("add");

    const [before, after] = ada.payloads("room_state");
    expect(after).toMatchObject({ state: { count: 1 } });
    expect(after?.epoch).not.toBe(before?.epoch);
  });
});
