import { describe, expect, it } from "vitest";
import { LARGE_FROM_KEYS } from "../../src/rooms/state/large-objects.js";
import { stateAfter } from "../../src/rooms/state/next-version.js";
import { Overlay, type StateValue } from "../../src/rooms/state/overlay.js";
import { deepFreeze } from "../../src/rooms/state/plain-json.js";
import { copyOf } from "../../src/rooms/state/state.js";

const stateOf = (text: string): StateValue => deepFreeze(JSON.parse(text));

function containersIn(value: unknown): object[] {
  return typeof value === "object" && value !== null
    ? [value, ...Object.values(value).flatMap(containersIn)]
    : [];
}

describe("the copy of a state", () => {
  const cards = Object.fromEntries(
    Array.from({ length: LARGE_FROM_KEYS }, (_, id) => [`card ${id}`, { id }]),
  );
  const large = stateOf(JSON.stringify({ cards }));
  const overlay = stateAfter(large, [["set", ["cards", "card 1"], { id: -1 }]]);
  const twice = { n: 1 };

  it("is tested with an overlay", () => {
    expect(overlay).toBeInstanceOf(Overlay);
  });

  it.each<[string, StateValue]>([
    ["null", null],
    ["a text with half of an emoji", "a\ud83d"],
    ["nested lists and objects", stateOf('[[{"a":[1,{}]}],[],null]')],
    ["inherited names as keys", stateOf('{"__proto__":{"__proto__":1},"constructor":[],"toJSON":{}}')],
    ["integer keys", stateOf('{"b":{},"1000000":{},"2":{}}')],
    ["one object in two places", deepFreeze({ a: twice, b: twice })],
    ["a large object", large],
    ["an overlay", overlay],
  ])("is what parsing its text would give, for %s", (_what, state) => {
    const copy = copyOf(state);
    const containers = containersIn(copy);

    expect(JSON.stringify(copy)).toBe(JSON.stringify(state));
    expect(new Set(containers).size).toBe(containers.length);
    for (const container of containers) {
      expect(Object.isExtensible(container)).toBe(true);
      expect(Object.getPrototypeOf(container)).toBe(
        Array.isArray(container) ? Array.prototype : Object.prototype,
      );
      expect(
        Object.values(Object.getOwnPropertyDescriptors(container)).every(({ writable }) => writable),
      ).toBe(true);
    }
  });
});
