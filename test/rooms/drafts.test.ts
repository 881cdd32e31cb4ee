import { deepStrictEqual } from "node:assert";
import { inspect, isDeepStrictEqual, types } from "node:util";
import { deserialize, Serializer, serialize } from "node:v8";
import fc from "fast-check";
import { channel } from "simurgh";
import { afterEach, describe, expect, it } from "vitest";
import { z } from "zod";
import { applyChanges } from "../../src/rooms/state/changes.js";
import { CopyChoice } from "../../src/rooms/state/copy-choice.js";
import { diff } from "../../src/rooms/state/diff.js";
import { keepEqualContainers } from "../../src/rooms/state/equal-containers.js";
import { keysOf } from "../../src/rooms/state/large-objects.js";
import { plainOf } from "../../src/rooms/state/overlay.js";
import { deepFreeze } from "../../src/rooms/state/plain-json.js";
import { edit } from "../../src/rooms/state/state.js";
import { sizeAfter, sizeOf } from "../../src/rooms/state/state-size.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { isThorough, rounds, slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

const keys = fc.constantFrom("a", "b", "c", "1", "length");
const { value: values } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, 0, 1.5, true, "", "é", "é\ud83d", "é💡", 'é💡"'),
    fc.array(tie("value"), { maxLength: 4 }),
    fc.array(fc.tuple(keys, tie("value")), { maxLength: 4 }).map(Object.fromEntries),
  ),
}));

/** Any object or list. */
const loose = (value: unknown) => Object(value);
type Loose = ReturnType<typeof loose>;
type Use = (part: Loose, other: unknown, key: string, index: number) => unknown;

/** Without a replacer, Node 26 needs up to a second to notice that a value contains itself. */
const textOf = (value: unknown) => JSON.stringify(value, (_key, part) => part);

const onAny: Use[] = [
  (part) => textOf(part),
  (part) => structuredClone({ part, set: [...new Set([part])] }),
  (part) => Object.entries(part),
  (part) => Object.isFrozen(Object.freeze(part)),
  (part) => Object.seal(part) === part,
  (part, other) => part === other,
  (part, other) => [part.constructor === loose(other).constructor, part.valueOf === Object.prototype.valueOf],
  (part, _, key) => [key in part, Object.hasOwn(part, key)],
];
const onObjects: Use[] = [
  (part, other, key) => Reflect.set(part, key, other),
  (part, other, key) => Object.assign(part, { [key]: [other, { other }] }),
  (part, _, key) => Reflect.set(part, key, undefined),
  (part, _, key) => Reflect.set(part, key, -0),
  (part, _, key) => Reflect.set(part, key, structuredClone(part)),
  (part, _, key) => Reflect.set(part, key, { ...part }),
  (part, _, key) => delete part[key],
  (part) => `${part}`,
];
const onLists: Use[] = [
  (list, other) => list.push(other),
  (list, other) => list.unshift(other, 1),
  (list, other, _, index) => list.splice(index - 2, 1, other),
  (list, _, __, index) => list.splice(index, 0, ...list.splice(0, 1)),
  (list, other, _, index) => Reflect.set(list, index, other),
  (list, _, __, index) => Reflect.set(list, "length", index),
  (list, other) => list.indexOf(other),
  (list) => list.shift(),
  (list) => list.pop(),
  (list) => list.reverse(),
  (list) => list.sort((a: unknown, b: unknown) => textOf(a).length - textOf(b).length),
];

const walks = fc.array(fc.nat(3), { maxLength: 3 });
const steps = fc.record({
  to: walks,
  from: walks,
  added: fc.option(values, { nil: undefined, freq: 2 }),
  use: fc.nat(1_000),
  key: keys,
  index: fc.nat(4),
});
type Step = typeof steps extends fc.Arbitrary<infer Generated> ? Generated : never;

/** Reads no more than it needs, so that other parts stay untouched. */
function walk(root: unknown, choices: readonly number[]): Loose {
  let part = loose(root);

  for (const choice of choices) {
    const names = Object.getOwnPropertyNames(part);
    const next = names.length === 0 ? undefined : part[names[choice % names.length] ?? ""];
    if (typeof next === "object" && next !== null) part = next;
  }
  return part;
}

/** Returns all that the program has seen. */
function run(root: unknown, program: readonly Step[]): string[] {
  return program.map(({ to, from, added, use, key, index }) => {
    const part = walk(root, to);
    const other = added === undefined ? walk(root, from) : JSON.parse(JSON.stringify(added));
    const uses = [...onAny, ...(Array.isArray(part) ? onLists : [...onObjects, ...onObjects])];

    try {
      return textOf(uses[use % uses.length]?.(part, other, key, index)) ?? "";
    } catch (cause) {
      return loose(cause).name;
    }
  });
}

/** Undefined for a value that contains itself, or has a list with a hole. */
function storedText(value: unknown): string | undefined {
  try {
    return JSON.stringify(value, function (_key, part) {
      if (Array.isArray(this) && part === undefined) throw new TypeError("a hole");
      return part;
    });
  } catch {
    return undefined;
  }
}

/** Changes a state in place, as an action does. Returns the result of the callback, and the next state as a view gets it. */
function change<Result>(state: Loose, callback: (state: Loose) => Result, choice = new CopyChoice()) {
  const edited = edit({
    state,
    input: [],
    choice,
    bounds: {
      bytes: Infinity,
      containers: Infinity,
      integerKeyBytes: Infinity,
      keys: Number.POSITIVE_INFINITY,
    },
    callback: (given) => ({ result: callback(given), change: { state: given } }),
  });
  return { result: edited.result, next: loose(plainOf(edited.change?.state ?? null)) };
}

/** These are frozen throughout, so they stay plain. Successive states share most of them. */
const plainParts = new WeakSet<object>();

/** Whether a value has no proxy, and is frozen throughout. */
function isPlainState(value: unknown): boolean {
  if (typeof value !== "object" || value === null || plainParts.has(value)) return true;

  const isPlain = !types.isProxy(value) && Object.isFrozen(value) && Object.values(value).every(isPlainState);
  if (isPlain) plainParts.add(value);
  return isPlain;
}

/** A state with this is too large for a plain copy. */
const padding = Array(1_001).fill(0);
const sizes: [string, object][] = [
  ["small", {}],
  ["large", { padding }],
];

describe("the state of a callback", () => {
  const wide = Array.from({ length: 500 }, (_, index) => [`k${index}`, index]);

  it.each<[string, object, number]>([
    ["a small state", {}, 1_000],
    ["a large state", { padding }, 200],
    ["a state with an inherited name", { name: "isPrototypeOf" }, 1_000],
    ["a state with a list of numbers", { pixels: Array(20).fill(0), more: { padding } }, 200],
    ["a state with a long list", { items: wide.slice(0, 200), more: { padding } }, 100],
    ["a wide state", Object.fromEntries(wide), 50],
    ["a wide state with __proto__", Object.fromEntries([...wide, ["__proto__", 7]]), 100],
  ])("behaves as a JSON copy of %s does, action after action", (_size, further, numRuns) => {
    const actions = fc.array(fc.array(steps, { maxLength: 6 }), { minLength: 1, maxLength: 3 });

    fc.assert(
      fc.property(values, values, actions, (a, b, programs) => {
        let state = deepFreeze(JSON.parse(JSON.stringify({ a, b: [b, a], ...further })));

        for (const program of programs) {
          const before = JSON.stringify(state);
          const copy = JSON.parse(before);
          const seen = run(copy, program);
          const expected = storedText(copy);

          const runs: string[][] = [];
          const act = () => change(state, (given) => runs.push(run(given, program))).next;
          const next = expected === undefined ? void expect(act).toThrow() : act();

          expect(runs[0]).toEqual(seen);
          expect(JSON.stringify(state)).toBe(before);
          if (expected === undefined) continue;

          expect(runs).toHaveLength(1);
          expect(JSON.stringify(next)).toBe(expected);
          deepStrictEqual(next, JSON.parse(expected));
          expect(sizeAfter(state, next).jsonBytes).toBe(Buffer.byteLength(expected));
          expect(sizeAfter(state, next).containers).toBe(expected.match(/[[{]/g)?.length);
          expect(sizeAfter(state, next).heapBytes).toBe(sizeOf(JSON.parse(expected)).heapBytes);
          expect(JSON.stringify(applyChanges(state, diff(state, next)))).toBe(expected);
          state = next;
        }
      }),
      { numRuns: rounds(numRuns) },
    );
  });

  it("behaves as plain JavaScript in an object by id, with the order of its keys, for nodes and clients", () => {
    const ids = fc.constantFrom("k0", "k1", "k499", "new", "newer", "7", "3", "4294967295", "length");
    const byId: ((cards: Loose, id: string, other: string, value: unknown) => unknown)[] = [
      (cards, id) => [cards[id], id in cards, Object.hasOwn(cards, id)],
      (cards, id, _, value) => Reflect.set(cards, id, structuredClone(value)),
      (cards, id) => Reflect.set(cards, id, { x: 0, tags: [{}] }),
      (cards, id, other) => Reflect.set(cards, id, cards[other]),
      (cards, id) => Reflect.set(cards, id, undefined),
      (cards, id) => Reflect.set(loose(cards[id]), "x", 1),
      (cards, id) => Reflect.deleteProperty(cards, id),
      (cards, id) => Reflect.deleteProperty(cards, id),
      (cards, id, other) => (id === other ? onAny[id.length % onAny.length]?.(cards, cards, id, 0) : 0),
    ];
    const uses = fc.array(fc.tuple(fc.constantFrom(...byId), ids, ids, values), { maxLength: 6 });
    const cards = Object.fromEntries([...wide.map(([id]) => [id, { x: 0, tags: [{}] }]), ["7", 7]]);
    const first = deepFreeze({ cards, padding });

    fc.assert(
      fc.property(fc.array(fc.array(uses, { maxLength: 4 }), { minLength: 1, maxLength: 3 }), (commits) => {
        let state: Loose = first;
        let shown: Loose = first;

        for (const commit of commits) {
          let expected = JSON.stringify(state);
          let next: Loose = state;

          for (const action of commit) {
            const runAll = ({ cards }: Loose) =>
              action.map(([use, id, other, value]) => textOf(use(cards, id, other, value)));
            const copy = JSON.parse(expected);
            const { result, next: after } = change(next, runAll);

            expect(result).toEqual(runAll(copy));
            expected = JSON.stringify(copy);
            expect(sizeAfter(next, after).jsonBytes).toBe(Buffer.byteLength(expected));
            next = after;
          }

          const changes = JSON.parse(JSON.stringify(diff(state, next)));
          const applied: Loose = applyChanges(shown, changes);
          const kept: Loose = keepEqualContainers(shown, applied);

          expect(changes.length === 0).toBe(expected === JSON.stringify(state));
          expect(kept === shown).toBe(changes.length === 0);
          expect(kept.cards.k2).toBe(shown.cards.k2);
          for (const [before, after] of [
            [state, next],
            [shown, applied],
            [shown, kept],
          ]) {
            expect(JSON.stringify(after) === expected, "the text").toBe(true);
            expect(keysOf(after.cards).join()).toBe(Object.keys(after.cards).join());
            expect(sizeAfter(before, after).jsonBytes).toBe(Buffer.byteLength(expected));
            expect(isPlainState(after)).toBe(true);
          }
          [state, shown] = [next, kept];
        }

        // A commit has one diff for all its actions.
        expect(JSON.stringify(applyChanges(first, diff(first, state))) === JSON.stringify(state)).toBe(true);
      }),
      { numRuns: isThorough ? 300 : 15 },
    );
  });

  it.each<[string, (state: Loose) => unknown]>([
    ["moves it into a list", (state) => state.list.unshift([state.cards])],
    ["puts it in two places", (state) => Object.assign(state, { twin: state.cards })],
    ["puts it into a large object", (state) => Object.assign(state.others, { k1: { inner: state.cards } })],
    ["clones it", (state) => Object.assign(state, { clone: structuredClone(state) })],
    ["logs it", (state) => Object.assign(state, { log: inspect(state).match(/k\d+: -?\d+/g) })],
    [
      "sorts it",
      (state) => Object.assign(state, { cards: Object.fromEntries(Object.entries(state.cards).sort()) }),
    ],
    ["changes many keys", (state) => wide.map(([id = ""]) => Reflect.set(state.cards, id, 1))],
    ["changes something else", (state) => state.list.push(1)],
  ])(
    "is plain JSON after a commit in which one action changes a large object, and the next %s",
    (_what, use) => {
      const cards = Object.fromEntries(wide);
      const first = deepFreeze(structuredClone({ cards, others: { ...cards }, list: [], padding }));
      const actions = [
        ({ cards }: Loose) => [cards.k7--, delete cards.k8],
        use,
        ({ cards }: Loose) => cards.k9++,
      ];

      let [next, expected]: Loose[] = [first, structuredClone(first)];
      for (const action of actions) {
        next = change(next, action).next;
        action(expected);
        expected = JSON.parse(JSON.stringify(expected));
      }

      expect(JSON.stringify(next)).toBe(JSON.stringify(expected));
      expect(JSON.stringify(applyChanges(first, diff(first, next)))).toBe(JSON.stringify(expected));
      expect(isPlainState(next)).toBe(true);
    },
  );

  slowTest(
    "has the right size and diff after any number of actions on a long list and a large object",
    () => {
      const first = deepFreeze({ items: wide.map(([id]) => ({ id })), cards: Object.fromEntries(wide) });
      let [state, committed]: Loose[] = [first, first];

      for (let count = 1; count <= 700; count++) {
        const { next } = change(state, ({ items, cards }) => {
          items[(count * 7) % 500].id = "x".repeat(count % 9);
          cards[`k${count}`] = count * 1_000;
        });
        sizeAfter(state, next);
        state = next;
        if (count % 70 !== 0) continue;

        expect(sizeOf(state).jsonBytes).toBe(JSON.stringify(state).length);
        expect(JSON.stringify(applyChanges(committed, diff(committed, state)))).toBe(JSON.stringify(state));
        committed = state;
      }
    },
  );

  it.each(sizes)("is logged with the values of plain data, if it is %s", (_size, further) => {
    // Node 26 writes `Proxy(…)` around every proxy.
    const show = (part: unknown, options: object) => inspect(part, options).replaceAll(/Proxy\(|\)/g, "");
    const options = [{ depth: null }, { depth: null, customInspect: false }];
    const log = (state: Loose) => {
      state.cards.k7++;
      state.board[2] = { by: state.seats[1] };
      return [state.cards, state, state.board, state.seats].flatMap((part) =>
        options.map((one) => show(part, one)),
      );
    };
    const create = () => ({
      board: [null, null, null],
      seats: { 0: null, 1: { name: "Ada" } },
      deck: [[1]],
      cards: Object.fromEntries(wide),
      ...further,
    });

    expect(change(deepFreeze(create()), log).result).toEqual(log(create()));
  });

  it.each(sizes)(
    "keeps its unchanged parts, and leaves the application's objects unfrozen, if it is %s",
    (_size, further) => {
      const state = deepFreeze({ items: [{ x: 1 }, { x: 2 }, { x: 3 }], ...further });
      const own = { x: 0 };

      const { items } = change(state, ({ items }) => {
        items.find(({ x }: Loose) => x === 2).x = 5;
        items.unshift(own);
      }).next;

      expect(items).toEqual([{ x: 0 }, { x: 1 }, { x: 5 }, { x: 3 }]);
      expect(items[1]).toBe(state.items[0]);
      expect(items[3]).toBe(state.items[2]);
      expect([Object.isFrozen(own), Object.isFrozen(items[0])]).toEqual([false, true]);
    },
  );

  it.each(sizes)(
    "keeps the parts that the callback has replaced by equal ones, if it is %s",
    (_size, further) => {
      const state = deepFreeze({ items: [{ x: 1 }, { x: 2 }], ...further });

      const { items } = change(state, (given) => {
        given.items = structuredClone(given.items);
        given.items[1].x = 5;
      }).next;

      expect(items).toEqual([{ x: 1 }, { x: 5 }]);
      expect(items[0]).toBe(state.items[0]);
    },
  );

  it.each(sizes)(
    "refuses a Map in place of an empty object, and a huge index, if it is %s",
    (_size, further) => {
      const state = deepFreeze({ seats: {}, list: [], ...further });

      expect(() => change(state, (given) => Reflect.set(given, "seats", new Map()))).toThrow(
        "state.* is a Map",
      );
      expect(() => change(state, ({ list }) => Reflect.set(list, 4_000_000_000, 1))).toThrow(
        "state.*[0] is undefined",
      );
    },
  );
});

it.each<[string, (list: Loose, key: string) => unknown]>([
  ["__proto__", (list, key) => Object.assign(list[key], { isTaken: true, every: 1 })],
  ["constructor", (list, key) => Reflect.set(list[key], "isArray", 1)],
  ["constructor", (list, key) => delete list[key].of],
])("fails rather than change a built-in object through %s of a list", (pick, use) => {
  const builtIns = () => [Array, Array.prototype].map(Object.getOwnPropertyDescriptors);
  const before = builtIns();

  const state = deepFreeze({ seats: Array(20).fill(null), pick });
  expect(() => change(state, ({ seats, pick }) => use(seats, pick))).toThrow("on a built-in object");
  expect(isDeepStrictEqual(builtIns(), before)).toBe(true);
});

it("gives a callback a long list of numbers without a proxy, and keeps the list if it is unchanged", () => {
  const state = deepFreeze({ padding, count: 0 });
  const { result, next } = change(state, (given) => {
    given.count = given.padding.length;
    return types.isProxy(given.padding);
  });

  expect(result).toBe(false);
  expect(next.padding).toBe(state.padding);
});

it("lets a callback change an object in a long list that begins with null, in one run", () => {
  const state = deepFreeze({ seats: [...Array(20).fill(null), { score: 0 }], padding });
  let runs = 0;
  const { next } = change(state, ({ seats }) => {
    runs++;
    seats[20].score++;
  });

  expect(runs).toBe(1);
  expect(next.seats[20]).toEqual({ score: 1 });
});

describe("a callback that has used much of a large state", () => {
  const padding = Array.from({ length: 1_001 }, () => ({}));
  const readAll = (state: Loose) => {
    for (let pass = 0; pass < 5; pass++) state.padding.includes(1);
    return types.isProxy(state);
  };

  it("gets plain copies from then on, in all rooms, while other actions keep their drafts", async () => {
    const room = channel()
      .state(() => ({ padding }))
      .join(() => {})
      .action("scan", ({ state }) => ({ isDraft: readAll(state) }))
      .action("peek", ({ state }) => ({ isDraft: types.isProxy(state.padding) }));
    const { endpoint } = await cluster().start(room);
    const isDraft = async (topic: string, action: string) =>
      loose((await settled(endpoint.room(topic).call(action))).response).isDraft;

    expect(await isDraft("room:1", "scan")).toBe(true);
    expect(await isDraft("room:1", "scan")).toBe(false);
    expect(await isDraft("room:2", "scan")).toBe(false);
    expect(await isDraft("room:1", "peek")).toBe(true);
  });

  slowTest("returns to drafts when it has used little for long", () => {
    const choice = new CopyChoice();
    const state = deepFreeze({ padding });
    change(state, readAll, choice);

    const wereDrafts = Array.from({ length: 1_200 }, () => change(state, types.isProxy, choice).result);

    expect(wereDrafts.slice(0, 500)).not.toContain(true);
    expect(wereDrafts.slice(1_000)).not.toContain(false);
  });

  it.each([
    ["a draft of a state that is far larger", { rows: Array(20).fill(padding) }, true],
    ["a copy of a state with an inherited name", { padding, name: "constructor" }, false],
  ])("gets %s", (_what, state, isDraft) => {
    const choice = new CopyChoice();
    change(deepFreeze({ padding }), readAll, choice);

    expect(change(deepFreeze(state), types.isProxy, choice).result).toBe(isDraft);
  });
});

/** Runs one action with this body, and returns its response and the state afterwards. */
async function act(state: object, body: (room: Loose, name: string) => unknown, name = "") {
  const room = channel()
    .state(() => state)
    .join(() => {})
    .timer("ring", () => {})
    .action("look", () => {})
    .action("act", z.object({ name: z.string() }), (room, { name }) => ({ result: body(room, name) }));
  const handle = (await cluster().start(room)).endpoint.room("room:1");

  await settled(handle.call("look"));
  const { response } = await settled(handle.call("act", { name }));
  return { response, text: JSON.stringify(await settled(handle.state())) };
}

describe("a large object by id", () => {
  it("is a plain object for views and tasks, after actions that share a commit", async () => {
    const clones: unknown[] = [];
    const board = channel()
      .state(() => ({ cards: Object.fromEntries(padding.map((_, id) => [`c${id}`, 0])) }))
      .join(() => {})
      .view((state) => ({ first: structuredClone(state).cards.c0 }))
      .action("add", (room) => {
        room.state.cards.c0 = (room.state.cards.c0 ?? 0) + 1;
      })
      .action("finish", (room) => {
        room.state.cards.c1 = 1;
        room.start("save");
        room.end();
      })
      .task("save", async ({ state }) => clones.push(structuredClone(state).cards.c0));
    const node = await cluster().start(board);
    const client = await node.join("room:1");

    await settled(Promise.all([1, 2, 3].map(() => client.push("add"))));
    expect(client.payloads("room_state").at(-1)?.state).toEqual({ first: 3 });

    await settled(Promise.all([client.push("add"), client.push("finish")]));
    await pass(1_000);
    expect(clones).toEqual([4]);
  });
});

describe("an action", () => {
  const cloneAtImport = structuredClone;
  const { writeValue } = Serializer.prototype;
  const cloneOrNothing = (value: unknown, clone = structuredClone) => {
    try {
      return clone(value);
    } catch {
      return null;
    }
  };

  it.each<[string, (state: Loose) => unknown]>([
    ["structuredClone inside try", cloneOrNothing],
    ["structuredClone of a Map with its parts", (state) => structuredClone(new Map([[1, state]])).get(1)],
    ["structuredClone by another name", (state) => cloneAtImport(state)],
    ["v8.serialize inside try", (state) => cloneOrNothing(state, (value) => deserialize(serialize(value)))],
    ["a method that objects inherit", (state) => state.valueOf()],
  ])("can use %s on a large state", async (_what, clone) => {
    const state = { list: [{ x: 1 }], padding };

    expect((await act(state, (room) => clone(room.state))).response).toEqual({ result: state });
    expect(structuredClone).toBe(cloneAtImport);
    expect(Serializer.prototype.writeValue).toBe(writeValue);
  });

  it("gets plain objects once it has used much of a small state, which stay its own afterwards", () => {
    const state = deepFreeze({ list: padding.slice(2) });
    const choice = new CopyChoice();
    change(state, (given) => Array.from({ length: 600 }, () => given.list), choice);

    const { result: kept } = change(state, (given) => given, choice);

    expect(cloneOrNothing(kept, cloneAtImport)).toEqual(state);
    expect(deserialize(serialize(kept))).toEqual(state);
  });

  it("can compare a part of the state as libraries do, and runs once", async () => {
    let runs = 0;
    const compare = ({ state }: Loose) => {
      runs++;
      return [
        state.seat.constructor === {}.constructor,
        state.seat.toString(),
        isDeepStrictEqual(state.seat, { x: 1 }),
      ];
    };

    expect((await act({ seat: { x: 1 }, padding }, compare)).response).toEqual({
      result: [true, "[object Object]", true],
    });
    expect(runs).toBe(1);
  });

  it.each(["__proto__", "constructor"])(
    "can use the key %s in a run that needs plain objects",
    async (name) => {
      const deal = ({ state }: Loose, name: string) => {
        cloneAtImport(state);
        state.players[name] ??= {};
        state.players[name].card = 7;
      };

      expect((await act({ players: {} }, deal, name)).text).toBe(`{"players":{"${name}":{"card":7}}}`);
    },
  );

  it("counts a key that it has made of the letters of a name", async () => {
    const count = ({ state: { counts } }: Loose, name: string) => {
      const word = name.toLowerCase().replace(/\W/g, "");
      counts[word] = (counts[word] ?? 0) + 1;
    };

    expect((await act({ counts: {} }, count, "Con-Struc tor")).text).toBe('{"counts":{"constructor":1}}');
  });

  it.each<[string, (player: Loose) => unknown, string]>([
    ["replace Object.entries", (player) => Object.assign(player, { entries: 1 }), '{"cards":[],"entries":1}'],
    ["fail at Object.name", (player) => Object.assign(player, { name: "" }), '{"cards":[],"name":""}'],
    ["miss a part", (player) => player.cards.push(7), '{"cards":[7]}'],
  ])("runs again if a name from elsewhere makes it %s", async (_what, use, player) => {
    const { entries } = Object;
    const seat = ({ state }: Loose) => {
      const name: string = "constructor";
      state.players[name] ??= { cards: [] };
      use(state.players[name]);
    };

    expect((await act({ players: {} }, seat)).text).toBe(`{"players":{"constructor":${player}}}`);
    expect(Object.entries).toBe(entries);
  });

  it("gets a fresh payload when it runs again", async () => {
    const room = channel()
      .state(() => ({ padding }))
      .join(() => {})
      .action("first", z.object({ words: z.array(z.string()) }), ({ state }, { words }) => {
        const word = words.shift();
        cloneAtImport(state);
        return { word };
      });
    const handle = (await cluster().start(room)).endpoint.room("room:1");

    expect((await settled(handle.call("first", { words: ["a", "b"] }))).response).toEqual({ word: "a" });
  });

  describe.each(["__proto__", "constructor", "toString", "valueOf", "hasOwnProperty"])(
    "with the key %s",
    (name) => {
      const deal = (players: Loose, name: string) => {
        players[name] ??= {};
        players[name].card = 7;
      };
      const uses: [string, (players: Loose, name: string) => unknown, string][] = [
        ["adds an object", deal, '{"card":7}'],
        [
          "only adds an entry",
          (players, name) => {
            players[name] ??= { card: 7 };
          },
          '{"card":7}',
        ],
        ["counts", (players, name) => Reflect.set(players, name, (players[name] ?? 0) + 1), "1"],
        [
          "adds a list",
          (players, name) => {
            players[name] ??= [];
            players[name].push(7);
          },
          "[7]",
        ],
      ];

      afterEach(() => expect(loose({})[name].card).toBeUndefined());

      it.each(uses)("%s for a name in its payload", async (_what, use, value) => {
        const { text } = await act({ players: {} }, ({ state }, name) => void use(state.players, name), name);

        expect(text).toBe(`{"players":{"${name}":${value}}}`);
      });

      // These uses leave no trace. troubleshooting.md says so.
      const noticed = uses.filter(([what]) => what !== "only adds an entry");
      const noticedInCopy = noticed.filter(([what]) => name !== "__proto__" || what !== "counts");

      it.each(noticed)("%s in a large state, for a name from elsewhere", async (_what, use, value) => {
        const { text } = await act({ players: {}, padding }, ({ state }) => void use(state.players, name));

        expect(text).toContain(`{"players":{"${name}":${value}},`);
      });

      it.each(noticedInCopy)("%s in a small state, for a name from elsewhere", async (_what, use, value) => {
        const { text } = await act({ players: {} }, ({ state }) => void use(state.players, name));

        expect(text).toBe(`{"players":{"${name}":${value}}}`);
      });

      it.each(uses)("%s in an object that it has just put into the state", async (_what, use, value) => {
        const game = { players: {} };
        const begin = ({ state }: Loose, name: string) => {
          state.game = game;
          use(game.players, name);
        };

        expect((await act({}, begin, name)).text).toBe(`{"game":{"players":{"${name}":${value}}}}`);
        expect(Object.getPrototypeOf(game.players)).toBe(Object.prototype);
      });

      it("takes the name for free if it then adds it", async () => {
        const claim = ({ state: { players } }: Loose, name: string) =>
          name in players ? "taken" : Reflect.set(players, name, `${players}`);

        expect((await act({ players: {} }, claim, name)).text).toBe(
          `{"players":{"${name}":"[object Object]"}}`,
        );
      });

      it("finds nothing under the name if it would otherwise fail", async () => {
        const deal = ({ state }: Loose, name: string) =>
          state.players[name]?.cards.push(7) ?? "no such player";

        expect((await act({ players: {} }, deal, name)).response).toEqual({ result: "no such player" });
      });

      it("can still call the inherited method", async () => {
        const call = ({ state }: Loose) => [state.toString(), state.valueOf() === state];

        expect((await act({}, call, name)).response).toEqual({ result: ["[object Object]", true] });
      });

      it("fails rather than change a built-in object through an object that is not in the state", async () => {
        const { response } = await act({}, (_room, name) => deal({}, name), name);

        expect(response).toEqual({ reason: "action crashed" });
      });
    },
  );

  it("is refused with the reason if it moves a part below the deepest level", async () => {
    const deep = JSON.parse(`${"[".repeat(100)}${"]".repeat(100)}`);
    const { response } = await act(
      { deep },
      ({ state }) => void Object.assign(state, { deep: [state.deep] }),
    );

    expect(response).toEqual({ reason: "state too deep" });
  });

  it.each([
    [99, { result: "moved" }],
    [100, { reason: "state too deep" }],
  ])(
    "counts the new place of a part of %i levels that it moves in a large state",
    async (levels, expected) => {
      const deep = JSON.parse(`${"[".repeat(levels)}${"]".repeat(levels)}`);
      const { response } = await act({ deep, padding }, ({ state }) => {
        state.deep = [state.deep];
        return "moved";
      });

      expect(response).toEqual(expected);
    },
  );

  it("is refused with the reason if the key of a timer is too long", async () => {
    const { response } = await act({}, (room, name) => room.after(1, "ring", name), "x".repeat(201));

    expect(response).toEqual({ reason: "key too long" });
  });
});
