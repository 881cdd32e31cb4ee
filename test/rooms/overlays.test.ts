/** A node holds the next version of a large object as an overlay. Nothing outside the node may notice. */

import { inspect, types } from "node:util";
import fc from "fast-check";
import { channel } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { changedKeys } from "../../src/rooms/state/changed-keys.js";
import { applyChanges } from "../../src/rooms/state/changes.js";
import { CopyChoice } from "../../src/rooms/state/copy-choice.js";
import { diff } from "../../src/rooms/state/diff.js";
import { Drafts } from "../../src/rooms/state/draft.js";
import { stateAfter } from "../../src/rooms/state/next-version.js";
import { keysIn, knownValueIn, Overlay, plainOf, type StateValue } from "../../src/rooms/state/overlay.js";
import { deepFreeze } from "../../src/rooms/state/plain-json.js";
import { edit } from "../../src/rooms/state/state.js";
import { StateTooLarge } from "../../src/rooms/state/state-errors.js";
import { sizeAfter, sizeOf } from "../../src/rooms/state/state-size.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { rounds } from "../support/rounds.js";

const cluster = useRoomCluster();

/** Any object or list. */
const loose = (value: unknown) => Object(value);
type Loose = ReturnType<typeof loose>;

const cardsOf = (count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_card, x) => [`c${x}`, { x, y: 0 }]));

function act(state: StateValue, action: (state: Loose) => unknown, keysMax = 50_000): Loose {
  const callback = (given: unknown) => ({ result: action(given), change: { state: given } });
  return edit({
    state,
    input: [],
    choice: new CopyChoice(),
    bounds: { bytes: Infinity, containers: Infinity, integerKeyBytes: Infinity, keys: keysMax },
    callback,
  }).change?.state;
}

/** Unlike `JSON.stringify`, this leaves the overlays as they are. */
function textOf(value: StateValue): string {
  if (!(value instanceof Overlay)) return JSON.stringify(value);
  return `{${value.keys.map((key) => `"${key}":${textOf(knownValueIn(value, key))}`)}}`;
}

function isPlainData(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return true;
  return !types.isProxy(value) && !(value instanceof Overlay) && Object.values(value).every(isPlainData);
}

describe("through many commits, the owner and another node agree with plain JavaScript", () => {
  const ids = fc.constantFrom("c0", "c1", "c2", "c499", "new", "7", "0", "toJSON", "keys");
  const uses: ((cards: Loose, id: string, x: number) => unknown)[] = [
    (cards, id, x) => Reflect.set(loose(cards[id]), "x", x),
    (cards, id, x) => Reflect.set(cards, id, [null, 0, "", { x }, undefined][x % 5]),
    (cards, _id, x) => Reflect.set(cards, `c${x}`, { x: -x }),
    (cards, id) => delete cards[id],
    (cards, id, x) => delete cards[id] && Reflect.set(cards, id, { x }),
  ];
  const actions = fc.array(fc.tuple(fc.constantFrom(...uses), ids, fc.nat(499)), { maxLength: 4 });
  const commits = fc.array(fc.array(actions, { maxLength: 3 }), { minLength: 20, maxLength: 30 });

  it.each<[string, object, (state: Loose) => Loose]>([
    ["the state itself", cardsOf(520), (state) => state],
    ["around the size from which an object is large", { cards: cardsOf(500) }, (state) => state.cards],
    ["in small objects", { a: { 1: 1, b: cardsOf(520), z: [] } }, (state) => state.a.b],
    ["in a list", { a: [{ b: cardsOf(520) }] }, (state) => state.a[0].b],
    ["in a large object", { ...cardsOf(500), a: { b: cardsOf(520) } }, (state) => state.a.b],
  ])("if the cards are %s", (_where, first, cardsIn) => {
    const property = fc.property(commits, (all) => {
      let expected = JSON.stringify(first);
      let owner: StateValue = deepFreeze(JSON.parse(expected));
      let replica: StateValue = deepFreeze(JSON.parse(expected));
      let client = JSON.parse(expected);
      const earlier: [StateValue, string][] = [];

      for (const commit of all) {
        const [committed, replicated] = [owner, replica];

        for (const steps of commit) {
          const action = (state: Loose) => steps.map(([use, id, x]) => use(cardsIn(state), id, x));
          const plain = JSON.parse(expected);
          action(plain);
          expected = JSON.stringify(plain);
          owner = act(owner, action);
        }

        replica = stateAfter(replica, JSON.parse(JSON.stringify(diff(committed, owner))));
        const changes = diff(replicated, replica);
        client = applyChanges(client, changes);

        expect(isPlainData(changes)).toBe(true);
        for (const state of [owner, replica, client]) expect(textOf(state)).toBe(expected);
        expect(sizeAfter(committed, owner).jsonBytes).toBe(expected.length);
        expect(sizeAfter(replicated, replica).jsonBytes).toBe(expected.length);
        earlier.push([owner, expected]);
      }

      for (const [state, text] of earlier) expect(JSON.stringify(plainOf(state))).toBe(text);
      expect([owner, replica].map(plainOf).every(isPlainData)).toBe(true);
    });
    fc.assert(property, { numRuns: rounds(20) });
  });
});

describe("an overlay", () => {
  const baseOf = (object: Loose) => Overlay.layersOf(object).base;

  it("spares the owner and other nodes a copy of the cards", () => {
    const first = deepFreeze({ cards: cardsOf(600) });
    const next = act(first, ({ cards }) => [cards.c1.x++, delete cards.c2, Object.assign(cards, { new: 1 })]);

    for (const state of [next, stateAfter(first, diff(first, next))])
      expect(baseOf(knownValueIn(state, "cards"))).toBe(first.cards);
  });

  it("outlives a commit on another node, where the object around it takes more memory", () => {
    const first = deepFreeze({ cards: cardsOf(600) });
    let state: Loose = first;
    for (const x of [5, 6]) state = stateAfter(state, [["set", ["cards", "c1", "x"], x]]);

    expect(baseOf(knownValueIn(state, "cards"))).toBe(first.cards);
    expect(sizeOf(state).heapBytes).toBeGreaterThan(sizeOf(first).heapBytes);
  });

  it.each<[string, (board: Loose) => object]>([
    ["is edited", (board) => board],
    ["is rebuilt with an undefined integer key", (board) => ({ ...board, 900: undefined })],
  ])("that %s leaves the estimate when the object around it becomes large, and so plain", (_how, rebuild) => {
    const first = deepFreeze({ ...cardsOf(498), board: { 1: "", cards: cardsOf(600) } });
    const actions = [
      (state: Loose) => [state.board.cards.c1.y++, Reflect.set(state, "board", rebuild(state.board))],
      (state: Loose) => Reflect.set(state, "extra", 1),
      (state: Loose) => delete state.extra,
    ];

    let state: StateValue = first;
    for (const action of actions) {
      const next = act(state, action);
      sizeAfter(state, next);
      state = next;
    }
    expect(sizeOf(state).heapBytes).toBe(sizeOf(first).heapBytes);
  });

  it("is part of the estimate of a state's memory", () => {
    const [a = 0, b = 0, c = 0] = [498, 499, 500].map((count) => sizeOf(cardsOf(count)).heapBytes);

    expect(c - b - (b - a)).toBe(500 * 24);
  });

  it.each<[string, object, (cards: Loose) => unknown]>([
    ["a long text that was replaced", { big: "x".repeat(5_000) }, (cards) => Reflect.set(cards, "big", "")],
    ["a long list that was deleted", { big: Array(5_000).fill(0) }, (cards) => delete cards.big],
    ["a long key that was deleted", { ["k".repeat(5_000)]: 0 }, (cards) => delete cards["k".repeat(5_000)]],
  ])("doesn't keep %s in memory", (_what, more, action) => {
    const first = deepFreeze({ ...cardsOf(600), ...more });
    const next = act(first, action);

    for (const state of [next, stateAfter(first, diff(first, next))]) {
      expect(state).not.toBeInstanceOf(Overlay);
      expect([...(changedKeys(first, state) ?? [])].join().length).toBeLessThan(100);
    }
  });

  it("doesn't grow with keys that come and go", () => {
    let state: Loose = deepFreeze(cardsOf(600));
    for (let id = 0; id < 300; id++)
      state = act(state, (cards) => [delete cards[`n${id}`], Reflect.set(cards, `n${id + 1}`, 0)]);

    expect(Overlay.layersOf(state).changed.size).toBeLessThan(100);
  });

  it.each([
    ["the replaced values add up", 600, "x".repeat(1_000), 4],
    ["it has many changes", 900, 0, 91],
  ])("becomes a copy when %s", (_when, count, value, actions) => {
    let state: Loose = deepFreeze(Object.fromEntries(Object.keys(cardsOf(count)).map((id) => [id, value])));
    for (let id = 1; id < actions; id++) state = stateAfter(state, [["set", [`c${id}`], 1]]);

    expect(state).toBeInstanceOf(Overlay);
    expect(stateAfter(state, [["set", ["c0"], 1]])).not.toBeInstanceOf(Overlay);
  });

  it("is merged once, and the next version starts from that copy", () => {
    const state = act(deepFreeze(cardsOf(600)), (cards) => cards.c1.x++);
    const plain = plainOf(state);

    expect(plainOf(state)).toBe(plain);
    expect(baseOf(act(state, (cards) => cards.c2.x++))).toBe(plain);
  });

  it("remembers only its recent changes", () => {
    const states: Loose[] = [deepFreeze(cardsOf(600))];
    for (let count = 0; count < 100; count++) states.push(act(states.at(-1), (cards) => cards.c1.x++));

    expect(changedKeys(states[99], states[100])).toEqual(new Set(["c1"]));
    expect(changedKeys(states[0], states[100])).toBeUndefined();
  });

  it.each<[string, (state: Loose) => unknown]>([
    ["moves to a new key", (state) => Object.assign(state, { moved: state.cards })],
    [
      "joins a rebuilt large object",
      (state) => Object.assign(state, { all: { ...state.all, in: state.cards } }),
    ],
  ])("is plain in the diff and the state if it %s", (_what, move) => {
    const first = deepFreeze({ cards: cardsOf(600), all: cardsOf(600) });
    const next = act(first, (state) => [state.cards.c1.x++, move(state)]);

    expect(isPlainData([diff(first, next), plainOf(next)])).toBe(true);
  });

  it.each(["constructor", "__proto__"])("takes %s as a key", (word) => {
    const next = act(deepFreeze(cardsOf(600)), (counts) =>
      Reflect.set(counts, word, (counts[word] ?? 0) + 1),
    );

    expect(Object.entries(loose(plainOf(next))).at(-1)).toEqual([word, 1]);
  });

  it("counts the integer keys of the objects around it", () => {
    const first = deepFreeze({ 1000: cardsOf(600) });
    const next = act(first, (state) => state[1000].c1.x++);

    for (const state of [next, plainOf(next)])
      expect(sizeAfter(first, state).heapBytes - sizeOf(first).heapBytes).toBeGreaterThan(12_000);
  });

  it("keeps to the limit on keys", () => {
    const add = (id: string) => (cards: Loose) => Reflect.set(cards, id, 0);
    const full = act(deepFreeze(cardsOf(600)), add("a"), 601);

    expect(keysIn(full)).toHaveLength(601);
    expect(() => act(full, add("b"), 601)).toThrow(StateTooLarge);
  });

  it("is logged as its cards by an action that hasn't touched it", () => {
    const state = act(
      deepFreeze({ board: { cards: { 0: null, ...cardsOf(600) } } }),
      ({ board }) => board.cards.c1.y++,
    );
    const contentOf = (value: unknown) => inspect(value, { depth: null }).match(/\w+:|\d+/g);
    let logged: unknown;
    act(state, (draft) => {
      // The second log meets the complete copy, with its `null` at index 0.
      contentOf(draft);
      logged = contentOf(draft);
    });

    expect(logged).toEqual(contentOf(plainOf(state)));
  });
});

it("the diff of a long list has each item that was edited, swapped or restored", () => {
  const indexes = fc.constantFrom(0, 3, 4, 5, 9, 10, 100, 599);
  const edits = fc.array(fc.tuple(indexes, indexes, fc.nat(2)), { maxLength: 5 });
  const first = deepFreeze(Object.values(cardsOf(600)));

  const property = fc.property(edits, (all) => {
    let state: Loose = first;
    for (const [a, b, y] of all) {
      state = act(state, (list) => {
        if (y === 2) [list[a], list[b]] = [list[b], list[a]];
        else list[a].y = y;
      });
    }
    expect(textOf(applyChanges(first, diff(first, state)))).toBe(textOf(state));
  });
  fc.assert(property, { numRuns: rounds(500) });
});

it("an assignment to an object that inherits from a draft leaves the state alone", () => {
  const first = deepFreeze(cardsOf(600));
  let previews: object[] = [];
  const next = act(first, (cards) => {
    previews = [cards, cards.c1].map((part) => Object.assign(Object.create(part), { x: 99 }));
  });

  expect(next).toBe(first);
  expect(previews.map(Object.entries)).toEqual([[["x", 99]], [["x", 99]]]);
});

it("an action that catches a stack overflow while it lists the state stores nothing", () => {
  const first = act(deepFreeze({ title: "", cards: cardsOf(600) }), ({ cards }) => cards.c1.y++);

  const listing = (state: Loose) => {
    // Listing the state opens a draft for its cards.
    const open = vi.spyOn(Drafts.prototype, "open").mockImplementation(() => {
      throw new RangeError("Maximum call stack size exceeded");
    });
    expect(() => Object.keys(state)).toThrow("Maximum call stack size exceeded");
    open.mockRestore();
  };

  expect(() => act(first, listing)).toThrow("the stack overflowed while room.state was being read");
});

it("a draft takes __proto__ as a key through the application's own proxy", () => {
  const next = act(deepFreeze(cardsOf(600)), (cards) => Reflect.set(new Proxy(cards, {}), "__proto__", 1));

  expect(keysIn(next).at(-1)).toBe("__proto__");
});

it("another node doesn't list the keys of a small object for each change", () => {
  const ownKeys = vi.fn(Reflect.ownKeys);
  const cards = new Proxy<Loose>(deepFreeze(cardsOf(400)), { ownKeys });
  stateAfter(
    Object.freeze({ cards }),
    Object.keys(cards).map((id) => ["set", ["cards", id, "x"], -1]),
  );

  expect(ownKeys.mock.calls.length).toBeLessThan(10);
});

it("operators, and tasks that share their state, get plain objects", async () => {
  const seen: Loose[] = [];
  // Only four copies of this state fit into the node's budget for tasks.
  const first = () => ({ cards: cardsOf(600), text: "x".repeat(900_000) });
  const board = channel()
    .state(first)
    .join()
    .action("move", (room) => void loose(room.state.cards.c1).y++)
    .action("start", (room) => {
      for (const key of "abcdef") room.start("look", key);
    })
    .task("look", ({ state, signal }) => {
      seen.push(state);
      return new Promise((resolve) => signal.addEventListener("abort", resolve));
    });
  const { endpoint } = await cluster().start(board);
  const room = endpoint.room("room:1");

  await settled(room.call("move"));
  await settled(room.call("move"));
  await settled(room.call("start"));
  await pass(1_000);

  expect(seen).toHaveLength(6);
  expect(seen.filter(({ cards }) => Object.isFrozen(cards))).toHaveLength(2);

  for (const state of [...seen, (await settled(endpoint.storedRooms.show("room:1")))?.state]) {
    expect(isPlainData(state)).toBe(true);
    expect(state.cards).toEqual({ ...cardsOf(600), c1: { x: 1, y: 2 } });
  }
});
