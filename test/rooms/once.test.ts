import { channel } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { stateAt } from "../support/rooms/room-calls.js";
import {
  delay,
  pass,
  passInLeaps,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

/** Each run of the handler waits for the next of these times. */
const tally = (waitsMs: number[] = []) =>
  channel()
    .state(() => ({ count: 0 }))
    .join(() => {})
    .action("add", (room) => ({ count: ++room.state.count }))
    .on("ask_first", async (ch) => {
      await delay(waitsMs.shift() ?? 0);
      return ch.call("add");
    });

/** The time passes, and no timer runs. */
async function suspend(durationMs: number) {
  const now = performance.now.bind(performance);
  vi.spyOn(performance, "now").mockImplementation(() => now() + durationMs);
  vi.setSystemTime(Date.now() + durationMs);
  await pass(600);
}

describe("after a freeze of 190 s", () => {
  it.each(["add", "ask_first"])(
    "a push of %s that has committed elsewhere does not commit again",
    async (event) => {
      const [n1, n2] = await cluster().startThree(tally());
      const [before, after] = [await n1.join("room:1"), await n2.join("room:1")];
      await after.ask(event, {}, "late:1");

      await suspend(190_000);
      await pass(5_000);
      void before.push(event, {}, "once:1");
      await pass(1_000);

      expect(await stateAt(n2)).toEqual({ count: 1 });
      expect(before.order.at(-1)).toBe("phx_error");
      expect((await (await n1.join("room:1")).ask(event, {}, "once:2")).response).toEqual({ count: 2 });
    },
  );

  it("a call of the server that has committed elsewhere does not commit again", async () => {
    const [n1, n2] = await cluster().startThree(tally());
    const call = (node: RoomNode, id: string) =>
      settled(node.endpoint.room("room:1").call("add", {}, { id }));
    await call(n2, "1");

    await suspend(190_000);
    await expect(call(n1, "1")).rejects.toThrow("store unavailable");

    await pass(2_000);
    expect((await call(n1, "2")).response).toEqual({ count: 2 });
  });
});

describe("a handler that waits for 190 s", () => {
  it("does not commit again what its client has retried elsewhere", async () => {
    const [n1, n2] = await cluster().startThree(tally([190_000]));
    const before = await n1.join("room:1");
    void before.push("ask_first", {}, "once:1");
    void before.push("add", {}, "once:2");
    before.terminate();

    const after = await n2.join("room:1");
    await after.ask("ask_first", {}, "late:1");
    await after.ask("add", {}, "late:2");
    await passInLeaps(200_000);

    expect(await stateAt(n2)).toEqual({ count: 2 });
  });

  it("commits if its client has stayed", async () => {
    const ada = await (await cluster().start(tally([190_000]))).join("room:1");
    const reply = ada.push("ask_first", {}, "once:1");
    await passInLeaps(200_000);

    expect((await settled(reply)).response).toEqual({ count: 1 });
  });
});

it.each([true, false])(
  "counts the time of an id from its first reply (a client keeps the room open: %s)",
  async (isKeptOpen) => {
    const node = await cluster().start(tally());
    if (isKeptOpen) await node.join("room:1");

    const counts = [];
    for (let call = 0; call < 6; call++) {
      counts.push(
        Object((await settled(node.endpoint.room("room:1").call("add", {}, { id: "1" }))).response).count,
      );
      await passInLeaps(31_000);
    }
    expect(counts).toEqual([1, 1, 1, 1, 1, 2]);
  },
);

it("recognises an id that was used again, on a node that still knew its first use", async () => {
  const first = await cluster().start(tally());
  const second = await cluster().start(tally());
  const add = async (node: RoomNode, id: string) =>
    (await settled(node.endpoint.room("room:1").call("add", {}, { id }))).response;
  cluster().split([second]);
  await add(first, "reused");

  // The second node reads the log late, so it remembers the id for 100 s longer than the first.
  await passInLeaps(100_000);
  await second.join("room:1");
  await add(second, "other");
  await passInLeaps(60_000);
  expect(await add(first, "reused")).toEqual({ count: 3 });

  await passInLeaps(100_000);
  expect(await add(second, "reused")).toEqual({ count: 3 });
});
