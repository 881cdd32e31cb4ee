import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { sizeAfter, sizeOf } from "../../src/rooms/state/state-size.js";
import { rounds } from "../support/rounds.js";

const long = "x".repeat(30);
const texts = fc.constantFrom(
  "a",
  "constructor",
  "constructors",
  "VALUEOF",
  long,
  `${long}\ud83d`,
  `${long}💡`,
  `${long}💡"`,
);
const { value: values } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(texts, fc.constantFrom(null, 1e21, false)),
    fc.array(tie("value"), { maxLength: 3 }),
    fc.dictionary(texts, tie("value"), { maxKeys: 3 }),
  ),
}));
const copyOf = (value: unknown) => JSON.parse(JSON.stringify(value));

describe("the size of a state", () => {
  it("counts its bytes, containers and values", () => {
    expect(sizeOf({ players: ["Constructor", "é", {}], constructor: 1 })).toMatchObject({
      jsonBytes: 51,
      containers: 3,
      values: 5,
    });
  });

  it("follows any change, and leaves that of the earlier state alone", () => {
    fc.assert(
      fc.property(
        fc.tuple(texts, values).map(copyOf),
        fc.tuple(texts, values).map(copyOf),
        (before, after) => {
          expect(sizeAfter(before, after)).toEqual(sizeOf(copyOf(after)));
          expect(sizeOf(after).jsonBytes).toBe(Buffer.byteLength(JSON.stringify(after)));
          expect(sizeOf(before)).toEqual(sizeOf(copyOf(before)));
        },
      ),
      { numRuns: rounds(1_000) },
    );
  });

  it("is right after a change that is too large to follow", () => {
    const stateOf = (x: number) => ({ items: Array.from({ length: 15_000 }, () => ({ x })), last: x });

    expect(sizeAfter(stateOf(1), stateOf(100)).jsonBytes).toBe(JSON.stringify(stateOf(100)).length);
  });
});
