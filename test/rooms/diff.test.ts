import { readFileSync } from "node:fs";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { applyChanges, type Change } from "../../src/rooms/state/changes.js";
import { diff } from "../../src/rooms/state/diff.js";
import { keepEqualContainers } from "../../src/rooms/state/equal-containers.js";
import { deepFreeze } from "../../src/rooms/state/plain-json.js";
import type { Json } from "../../src/shared/json.js";
import { fixture } from "../support/program.js";
import { lastRelease } from "../support/releases/releases.js";
import { rounds } from "../support/rounds.js";

const longText = "a long text that grows";
const keys = fc.constantFrom("a", "b", "€", "0", "7", "07", "4294967295", "__proto__", "toString");

/** Few keys and values, so that two states have much in common. */
const { state: states } = fc.letrec<{ state: Json }>((tie) => ({
  state: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, 0, 1, true, 'é"\n😀\ud83d', longText, `${longText} and grows`, longText.repeat(9)),
    fc.array(tie("state"), { maxLength: 6 }),
    fc.array(fc.tuple(keys, tie("state"))).map(Object.fromEntries),
  ),
}));

/** Two lists, or two objects, that are made of the same few parts. */
const relatedStates = fc.array(states, { minLength: 1 }).chain((parts) => {
  const part = fc.constantFrom(...parts);
  const list = fc.array(part, { maxLength: 30, size: "max" });
  const object = fc.array(fc.tuple(keys, part)).map((entries): Json => Object.fromEntries(entries));
  return fc.oneof(fc.tuple(list, list), fc.tuple(object, object));
});

const pairs = fc.oneof(fc.tuple(states, states), relatedStates);

const overTheWire = <Value>(value: Value): Value => JSON.parse(JSON.stringify(value));
const bytesOf = (value: unknown) => Buffer.byteLength(JSON.stringify(value));
const listOf = <Item>(length: number, itemAt: (index: number) => Item) =>
  Array.from({ length }, (_item, index) => itemAt(index));

/** The client of the last release does not export its `applyChanges`, so this evaluates a part of its bundle. */
function releasedApplyChanges(): typeof applyChanges {
  const bundle = readFileSync(fixture(`release-clients/${lastRelease}.mjs`), "utf8");
  const modules = bundle.split(/^(?=\/\/ src\/)/m);
  const needed = modules.filter((text) => /^\/\/ src\/(shared|rooms\/state)\//.test(text));
  return new Function(`${needed.join("")} return applyChanges;`)();
}

/** Counts how often all keys of an object are read, as a copy or a comparison does. */
function spyOn(object: Json) {
  const spy = {
    reads: 0,
    object: new Proxy(Object(deepFreeze(object)), {
      ownKeys(target) {
        spy.reads++;
        return Reflect.ownKeys(target);
      },
    }),
  };
  return spy;
}

describe("the changes between two states", () => {
  it.each([
    ["this release", applyChanges],
    ["the last release", releasedApplyChanges()],
  ])("give the first the text of the second in a client of %s", (_release, apply) => {
    fc.assert(
      fc.property(pairs, fc.boolean(), ([before, second], sharesParts) => {
        const after = sharesParts ? second : overTheWire(second);
        const result = apply(deepFreeze(overTheWire(before)), overTheWire(diff(before, after)));

        expect(JSON.stringify(result)).toBe(JSON.stringify(after));
        expect(diff(result, after)).toEqual([]);
      }),
      { numRuns: rounds(1_000) },
    );
  });

  it("are never larger than one set of the state", () => {
    fc.assert(
      fc.property(pairs, ([before, after]) => {
        expect(bytesOf(diff(before, after))).toBeLessThanOrEqual(bytesOf([["set", [], after]]));
      }),
      { numRuns: rounds(1_000) },
    );
  });

  it("are as right and as bounded if other diffs have compared their parts", () => {
    fc.assert(
      fc.property(pairs, ([first, second]) => {
        const common = { has: (part: unknown) => part === first || part === second, compared: new Map() };

        for (const key of ["a", longText.repeat(9)]) {
          const [before, after] = [{ [key]: first }, { [key]: second }];
          const changes = diff(before, after, common);

          expect(JSON.stringify(applyChanges(before, changes))).toBe(JSON.stringify(after));
          expect(bytesOf(changes)).toBeLessThanOrEqual(bytesOf([["set", [], after]]));
        }
      }),
    );
  });

  it("do not repeat a long key for each of many numbers", () => {
    const key = "k".repeat(240_000);
    const after = { [key]: listOf(1_000, () => 1) };

    const changes = diff({ [key]: listOf(1_000, () => 0) }, after);
    expect(changes.length).toBe(1);
    expect(bytesOf(changes)).toBeLessThanOrEqual(bytesOf([["set", [], after]]));
  });

  const [a, b, c, d] = [longText, `b${longText}`, `c${longText}`, `d${longText}`];

  it.each<[Json, Json, Change[]]>([
    [{ a: 1, b: [1] }, { a: 2, b: [1] }, [["set", ["a"], 2]]],
    [{ a, b }, { a }, [["delete", ["b"]]]],
    [{ 2: a, b }, { 1: 0, 2: a, b }, [["set", ["1"], 0]]],
    [{ text: "The answer so far" }, { text: "The answer so far is" }, [["append", ["text"], " is"]]],
    [[a, b, c], [a, b, c, d], [["splice", [], 3, 0, [d]]]],
    [[a, b, c], [a, c], [["splice", [], 1, 1, []]]],
    [[{ x: 1 }, { x: 2 }], [{ x: 1 }, { x: 3 }], [["set", [1, "x"], 3]]],
    [
      [a, b, c],
      [b, c, d],
      [
        ["splice", [], 0, 1, []],
        ["splice", [], 2, 0, [d]],
      ],
    ],
    [
      { first: 1, a, b },
      { a, b, first: 1 },
      [
        ["delete", ["first"]],
        ["set", ["first"], 1],
      ],
    ],
  ])("of %j and %j are small", (before, after, changes) => {
    expect(diff(before, after)).toEqual(changes);
  });

  const cards = listOf(2_000, (id) => ({ id, text: `card ${id}` }));
  const card = { id: -1, text: "new" };
  const digits = listOf(200_000, (index) => (index * index) % 97);

  it.each<[string, Json, Json]>([
    ["a move to the front", cards, [...cards.slice(-1), ...cards.slice(0, -1)]],
    [
      "a swap",
      cards,
      cards.toSpliced(5, 1, ...cards.slice(900, 901)).toSpliced(900, 1, ...cards.slice(5, 6)),
    ],
    ["unshift with pop", cards, [card, ...cards.slice(0, -1)]],
    [
      "an insertion, a change and a removal",
      cards,
      cards.toSpliced(1_500, 50).with(700, card).toSpliced(9, 0, card),
    ],
    ["shift with push among repeated values", digits, [...digits.slice(1), 5]],
    ["two changes among repeated values", digits, digits.with(9, -1).with(190_000, -1)],
  ])("have less than 300 bytes for %s", (_what, before, after) => {
    for (const next of [after, overTheWire(after)]) {
      const changes = diff(before, next);

      expect(bytesOf(changes)).toBeLessThan(300);
      expect(JSON.stringify(applyChanges(before, changes))).toBe(JSON.stringify(after));
    }
  });

  const nested = (value: number) =>
    listOf(90, () => value).reduce<Json>((inner) => [value, inner, value], digits.with(150_000, value));

  it.each<[string, (value: number) => Json]>([
    ["a large list in many others", nested],
    ["a grid in which every cell changes", (value) => listOf(300, () => listOf(300, () => value))],
    ["a long list that is reversed", (value) => (value === 0 ? digits : digits.toReversed())],
  ])("stay right when the work runs out on %s", (_what, stateOf) => {
    const [before, after] = [stateOf(0), stateOf(1)];
    const changes = diff(before, after);

    expect(JSON.stringify(applyChanges(before, changes))).toBe(JSON.stringify(after));
    expect(bytesOf(changes)).toBeLessThanOrEqual(bytesOf([["set", [], after]]));
    expect(diff(after, overTheWire(after))).toEqual([]);
  });
});

describe("applying changes", () => {
  it("keeps the objects that have not changed, and freezes the others", () => {
    const before = { players: [{ x: 1 }, { x: 2 }] };
    const after = Object(applyChanges(before, [["set", ["players", 1, "x"], [[]]]]));

    expect(after.players[0]).toBe(before.players[0]);
    expect(before.players[1]).toEqual({ x: 2 });
    expect([after, after.players, after.players[1], after.players[1].x[0]].every(Object.isFrozen)).toBe(true);
  });

  it("reads no part that it does not touch", () => {
    const spy = spyOn({ a: 1 });
    const before = deepFreeze({ untouched: spy.object, count: 0 });

    spy.reads = 0;
    applyChanges(before, [["set", ["count"], 1]]);
    expect(spy.reads).toBe(0);
  });

  // With a copy for each change, this would take many minutes.
  it("copies a large object once for all its changes", () => {
    const names = listOf(30_000, (index) => `key ${index}`);
    const before = Object.fromEntries(names.map((name) => [name, 0]));

    const changes = names.map((name): Change => ["set", [name], 1]);
    expect(new Set(Object.values(Object(applyChanges(before, changes))))).toEqual(new Set([1]));
  });

  it("has the same effect in one call as in several", () => {
    fc.assert(
      fc.property(relatedStates, states, ([first, second], third) => {
        const changes = [
          ...diff(first, second),
          ...diff(second, first),
          ...diff(first, third),
          ...diff(third, second),
        ];
        const text = JSON.stringify([first, changes]);

        expect(JSON.stringify(applyChanges(first, changes))).toBe(JSON.stringify(second));
        expect(JSON.stringify([first, changes])).toBe(text);
      }),
      { numRuns: rounds(500) },
    );
  });

  it.each<[Change]>([
    [["set", ["__proto__", "polluted"], 1]],
    [["set", ["list", 1], 1]],
    [["set", ["list", "length"], 0]],
    [["append", ["list"], "text"]],
    [["splice", [], 0, 0, []]],
  ])("refuses %j, which does not fit", (change) => {
    expect(() => applyChanges({ list: [0] }, [change])).toThrow("does not fit the state");
  });
});

describe("keeping equal parts", () => {
  it("leaves the text of the new state as it is, and returns the old state for an equal one", () => {
    fc.assert(
      fc.property(pairs, ([before, after]) => {
        expect(JSON.stringify(keepEqualContainers(before, overTheWire(after)))).toBe(JSON.stringify(after));
        expect(keepEqualContainers(before, overTheWire(before))).toBe(before);
      }),
      { numRuns: rounds(1_000) },
    );
  });
});
