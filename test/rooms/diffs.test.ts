import fc from "fast-check";
import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

type Path = readonly (string | number)[];
type Change =
  | readonly ["set", Path, unknown]
  | readonly ["delete", Path]
  | readonly ["append", Path, string]
  | readonly ["splice", Path, number, number, unknown[]];

/** Follows the table of docs/protocol.md, as the author of another client would. */
function apply(holder: { state: unknown }, change: Change): void {
  const path = ["state", ...change[1]];
  const key = path.pop() ?? "";
  const parent = path.reduce((value, step) => value[step], Object(holder));

  if (change[0] === "set") parent[key] = change[2];
  else if (change[0] === "delete") delete parent[key];
  else if (change[0] === "append") parent[key] += change[2];
  else parent[key].splice(change[2], change[3], ...change[4]);
}

/** A client that takes diffs. Its function sets the state of the room, and resolves with what the client has then. */
async function startFollower() {
  const anything = channel()
    .state((): unknown => null)
    .join(() => {})
    .internalAction("set", z.object({ json: z.string() }), (room, { json }) => {
      room.state = JSON.parse(json);
    });
  const node = await cluster().start(anything);
  const ada = await node.join("room:1");
  await ada.ask("phx_room_diffs");

  const holder = { state: ada.state };
  ada.events.length = 0;

  return async (state: unknown) => {
    await settled(node.endpoint.room("room:1").call("set", { json: JSON.stringify(state) }));
    await pass(1);

    const events = ada.events.splice(0);
    const bytes = JSON.stringify(events).length;
    for (const { event, payload } of events) {
      if (event === "room_state") holder.state = payload.state;
      else for (const change of Object(payload.changes)) apply(holder, change);
    }
    return { state: holder.state, bytes };
  };
}

const longText = "a long text that grows";

/** Few keys and values, so that two states have much in common. */
const { state: states } = fc.letrec<{ state: unknown }>((tie) => ({
  state: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, 0, 1, longText, `${longText} and grows`),
    fc.array(tie("state"), { maxLength: 4 }),
    fc.array(fc.tuple(fc.constantFrom("a", "b", "toString"), tie("state"))).map(Object.fromEntries),
  ),
}));

/** All lists of 1 and 2, up to a length. */
function listsUpTo(length: number): number[][] {
  if (length === 0) return [[]];
  return [[], ...listsUpTo(length - 1).flatMap((rest) => [1, 2].map((first) => [first, ...rest]))];
}

describe("the diffs that a client gets", () => {
  it("complete an emoji that a slice of a growing text has cut", async () => {
    const set = await startFollower();
    const text = `${longText}: yes 😀`;

    await set({ text: text.slice(0, -1) });
    expect((await set({ text })).state).toEqual({ text });
  });

  it.each<[unknown, unknown]>([
    [
      [1, 2, 2, 3],
      [1, 2, 3],
    ],
    [
      [1, 2, 3],
      [1, 2, 2, 3],
    ],
    [
      [1, 2, 3],
      [2, 3, 4],
    ],
    [
      [1, 2, 3],
      [2, 4],
    ],
    [[[1]], [[1, 2], 3]],
    [[{ a: 1 }], [{ a: 1, b: 2 }, 3]],
    [[{ a: 1, b: 1 }], [{ a: 1, b: 2 }, 3]],
    [{ a: 1, b: 1 }, { a: 1 }],
    [{ a: 1 }, { a: 1, b: null }],
    [{ a: [] }, { a: {} }],
    [longText, `${longText} and grows`],
    [longText, `not ${longText}`],
  ])("turn %j into %j", async (before, after) => {
    const set = await startFollower();

    // With a large part that stays, a diff is always shorter than the state.
    const stays = "x".repeat(1_000);
    await set({ stays, part: before });
    expect((await set({ stays, part: after })).state).toEqual({ stays, part: after });
  });

  it("turn each short list into each other one", async () => {
    const set = await startFollower();
    const lists = listsUpTo(4);

    for (const before of lists) {
      await set({ ...lists.map(() => before) });
      expect((await set({ ...lists })).state, `from ${JSON.stringify(before)}`).toEqual({ ...lists });
    }
  });

  it("turn any state into any other", async () => {
    const set = await startFollower();

    await fc.assert(
      fc.asyncProperty(states, states, async (before, after) => {
        await set(before);
        expect(JSON.stringify((await set(after)).state)).toBe(JSON.stringify(after));
      }),
    );
  });

  it("bring sorted keys in their new order", async () => {
    const set = await startFollower();
    await set({ ada: 2, bob: 1 });

    const { state } = await set({ bob: 3, ada: 2 });
    expect(Object.keys(Object(state))).toEqual(["bob", "ada"]);
  });

  const text = "x".repeat(1_000);
  const items = Array.from({ length: 200 }, (_, id) => ({ id }));

  it.each<[string, unknown, unknown]>([
    ["a key is set", { text, a: 1 }, { text, a: 2 }],
    ["a key is removed", { text, a: 1 }, { text }],
    ["a text grows", { text }, { text: `${text}y` }],
    ["an item is added", items, [...items, { id: -1 }]],
    ["an item is removed", items, items.toSpliced(100, 1)],
    ["an item changes", items, items.with(100, { id: -1 })],
    ["a list drops its first item for a new last one", items, [...items.slice(1), { id: -1 }]],
    ["a list drops its last item for a new first one", items, [{ id: -1 }, ...items.slice(0, -1)]],
    ["an item moves", items, items.toSpliced(20, 1).toSpliced(180, 0, { id: 20 })],
  ])("have only the change if %s", async (_what, before, after) => {
    const set = await startFollower();
    await set(before);

    const { state, bytes } = await set(after);
    expect(state).toEqual(after);
    expect(bytes).toBeLessThan(300);
  });
});
