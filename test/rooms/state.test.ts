import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

/** The action `set` makes a value the only part of the state. */
const roomThatStores = (value: unknown) =>
  channel()
    .state((): Record<string, unknown> => ({ isNew: true }))
    .join(() => {})
    .action("set", (room) => {
      room.state = { value };
    });

describe("the state of a room", () => {
  it("is made from its topic, by the first join or the first call", async () => {
    const named = channel()
      .state((topic) => ({ topic }))
      .join(() => {})
      .action("look", () => {});
    const node = await cluster().start(named);

    const ada = await node.join("room:joined");
    await settled(node.endpoint.room("room:called").call("look"));

    expect(ada.state).toEqual({ topic: "room:joined" });
    expect(await settled(node.endpoint.room("room:called").state())).toEqual({ topic: "room:called" });
  });

  it("can be replaced by a new one, with any JSON", async () => {
    const value = { list: [null, true, -1.5, "é💡", [], {}] };
    const ada = await (await cluster().start(roomThatStores(value))).join("room:1");

    await ada.ask("set");
    expect(ada.state).toEqual({ value });
  });

  it.each([
    ["a Date", new Date(0), "state.* is a Date"],
    ["NaN", Number.NaN, "state.* is NaN"],
    ["Infinity", Number.POSITIVE_INFINITY, "state.* is Infinity"],
    ["a function", () => {}, "state.* is a function"],
    ["a Set as the first item of a list", [new Set(), 1], "state.*[0] is a Set"],
    ["undefined as the last item of a list", [1, undefined], "state.*[1] is undefined"],
  ])("cannot hold %s, and the log names the place", async (_what, value, place) => {
    const node = await cluster().start(roomThatStores(value));
    const ada = await node.join("room:1");

    expect(await ada.ask("set")).toEqual({ status: "error", response: { reason: "action crashed" } });
    await pass(10);
    expect(ada.state).toEqual({ isNew: true });
    expect(node.log.join()).toContain(place);
  });
});

// biome-ignore lint/suspicious/noExplicitAny: each action makes a mistake.
it.each<[string, (room: any) => unknown, boolean]>([
  ["reads a missing field", (room) => room.state.votes.length, true],
  ["sets a key of a missing field", (room) => Object.assign(room.state.votes, { a: 1 }), true],
  ["loops over a missing field", (room) => [...room.state.votes], true],
  [
    "destructures a missing field",
    ({
      state: {
        votes: { a },
      },
    }) => a,
    true,
  ],
  ["looks for a key in a missing field", (room) => "a" in room.state.votes, true],
  ["misspells a timer", (room) => room.after(1, "rnig"), false],
  ["misspells a task", (room) => room.start("sned"), false],
  ["stores a Date", (room) => Object.assign(room.state, { at: new Date() }), false],
  ["broadcasts a reserved event", (room) => room.broadcast("phx_close", {}), false],
  ["is asynchronous", async () => {}, false],
])("after a restart, the advice to migrate fits an action that %s", async (_mistake, action, isAdvised) => {
  const poll = channel()
    .state(() => ({}))
    .join(() => {})
    .action("open", () => {})
    .action("act", action as () => undefined);

  const earlier = await cluster().start(poll);
  await settled(earlier.endpoint.room("room:1").call("open"));
  await settled(earlier.endpoint.stop());

  const node = await cluster().start(poll);
  await settled(node.endpoint.room("room:1").call("act"));

  expect(node.log.join()).toContain("action crashed");
  expect(node.log.join().includes("migrate")).toBe(isAdvised);
});
