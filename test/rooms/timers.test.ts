import { channel, error, type HandlerResult, type Room } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { counter } from "../support/rooms/room-apps.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

type Bell = Room<{ rung: string[] }, object>;

/** A room that notes the key of each timer that fires, and then does what the test says. */
async function startBell(onRing: (room: Bell, key: string) => HandlerResult = () => {}) {
  const bell = channel()
    .state(() => ({ rung: [] as string[] }))
    .join(() => {})
    .timer("ring", (room, key) => {
      room.state.rung.push(key);
      return onRing(room, key);
    })
    .action("set", z.record(z.string(), z.number()), (room, delaysMs) => {
      for (const [key, delayMs] of Object.entries(delaysMs)) room.after(delayMs, "ring", key);
    });

  let node = await cluster().start(bell);
  const room = () => node.endpoint.room("room:1");

  return {
    set: (delaysMs: Record<string, number>) => settled(room().call("set", delaysMs)),
    rung: async () => Object(await settled(room().state())).rung,
    /** Afterwards, all timers of that time are due together. */
    async goDownFor(downMs: number) {
      await settled(node.endpoint.stop());
      await pass(downMs);
      node = await cluster().start(bell);
      await pass(1_000);
    },
  };
}

describe("a timer", () => {
  it("fires at its time, and not before", async () => {
    const { set, rung } = await startBell();
    await set({ a: 2_250 });

    await pass(2_200);
    expect(await rung()).toEqual([]);
    await pass(100);
    expect(await rung()).toEqual(["a"]);
  });

  it("fires on time in a room that no node has open, although a later one is set", async () => {
    const keys = new Set<string>();
    const { set, goDownFor } = await startBell((_room, key) => void keys.add(key));
    await set({ late: 60_000, early: 2_000 });

    await goDownFor(0);
    await pass(1_100);
    expect([...keys]).toEqual(["early"]);
  });

  it("is not the timer whose name and key make the same text", async () => {
    const seats = channel<{ freed: { seat: string } }>()
      .state(() => ({}))
      .join(() => {})
      .timer("row", (room, key) => room.broadcast("freed", { seat: `row ${key}` }))
      .timer("row1", (room, key) => room.broadcast("freed", { seat: `row1 ${key}` }))
      .action("hold", (room) => {
        room.after(100, "row", "12");
        room.after(200, "row1", "2");
      });
    const ada = await (await cluster().start(seats)).join("room:1");

    await ada.ask("hold");
    await pass(300);
    expect(ada.payloads("freed")).toEqual([{ seat: "row 12" }, { seat: "row1 2" }]);
  });

  it("that returns error(…) changes nothing, and does not fire again", async () => {
    const timesMs = new Set<number>();
    const { set, rung } = await startBell((room) => {
      timesMs.add(room.now);
      return error({ reason: "too late" });
    });

    await set({ a: 100 });
    await pass(5_000);
    expect(await rung()).toEqual([]);
    expect(timesMs.size).toBe(1);
  });

  it("is at most two seconds late if its node has died, and nobody has noticed", async () => {
    const [node] = await cluster().startThree(counter);
    const [owner, second] = await cluster().ownerAndOthers(() =>
      settled(node.endpoint.room("room:1").call("tick", { until: 1 })),
    );
    const ada = await second.join("room:1");

    const thaw = owner.freeze();
    await pass(1_000 + 2_000);
    thaw();
    expect(ada.payloads("counted")).toEqual([{ count: 1 }]);
  });

  it.each([
    ["later", 1_000, 3_000],
    ["earlier", 3_000, 1_000],
  ])("that is set again moves to the %s time", async (_when, firstMs, secondMs) => {
    const { set, rung } = await startBell();
    await set({ a: firstMs });
    await set({ a: secondMs });

    await pass(secondMs - 100);
    expect(await rung()).toEqual([]);
    await pass(200);
    expect(await rung()).toEqual(["a"]);
    await pass(3_000);
    expect(await rung()).toEqual(["a"]);
  });
});

describe("timers that are due together", () => {
  it("fire in the order of their times, each with its key", async () => {
    const { set, rung, goDownFor } = await startBell();
    await set({ b: 200, c: 300, a: 100 });

    await goDownFor(1_000);
    expect(await rung()).toEqual(["a", "b", "c"]);
  });

  it("do not fire if an earlier one has cancelled them", async () => {
    const { set, rung, goDownFor } = await startBell((room) => room.cancel("ring", "b"));
    await set({ a: 100, b: 200 });

    await goDownFor(1_000);
    expect(await rung()).toEqual(["a"]);
  });

  it("wait if an earlier one has moved them", async () => {
    const { set, rung, goDownFor } = await startBell((room, key) => {
      if (key === "a") room.after(2_000, "ring", "b");
    });
    await set({ a: 100, b: 200 });

    await goDownFor(1_000);
    expect(await rung()).toEqual(["a"]);
    await pass(2_000);
    expect(await rung()).toEqual(["a", "b"]);
  });

  it("do not fire if an earlier one has ended the room", async () => {
    const { set, rung, goDownFor } = await startBell((room, key) => {
      if (key === "a") room.end();
    });
    await set({ a: 100, b: 200 });

    await goDownFor(1_000);
    expect(await rung()).toBeUndefined();
  });
});
