import { deepStrictEqual } from "node:assert";
import fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { parseInSteps } from "../../src/shared/json-in-steps.js";
import { rounds } from "../support/rounds.js";

function parse(text: string, pieceLength?: number): unknown {
  const steps = parseInSteps(text, pieceLength);

  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

function outcomeOf(read: () => unknown) {
  try {
    const value = read();
    // The text shows the order of keys.
    return { value, text: JSON.stringify(value) };
  } catch (cause) {
    return Object(cause).name;
  }
}

function compare(text: string, pieceLength: number): void {
  deepStrictEqual(
    outcomeOf(() => parse(text, pieceLength)),
    outcomeOf(() => JSON.parse(text)),
  );
}

const space = fc.constantFrom("", "", " ", "\n\t   ");
const quoted = (...texts: string[]) => fc.constantFrom(...texts).map((text) => JSON.stringify(text));

// No key has a backslash: `JSON.parse` itself can misread later keys then, in Node 24.16 and 26.10.
const keys = quoted("a", "b", "1", "__proto__", '",', "]}", "[{");
const strings = fc.oneof({ arbitrary: keys, weight: 7 }, { arbitrary: quoted("\\"), weight: 1 });
const joined = (...parts: fc.Arbitrary<string>[]) => fc.tuple(...parts).map((texts) => texts.join(""));

const { json } = fc.letrec<{ json: string }>((tie) => {
  const items = (item: fc.Arbitrary<string>) => joined(space, fc.array(item, { maxLength: 4 }).map(String));
  const value = fc.oneof(
    { maxDepth: 4 },
    fc.oneof(strings, fc.constantFrom("null", "true", "-0", "1e400", "12.5")),
    items(tie("json")).map((text) => `[${text}]`),
    items(joined(keys, space, fc.constant(":"), tie("json"))).map((text) => `{${text}}`),
  );
  return { json: joined(space, value, space) };
});
const pieceLengths = fc.integer({ min: 1, max: 30 });

describe("parsing in steps", () => {
  it("gives what JSON.parse gives, wherever the text is cut", () => {
    fc.assert(fc.property(json, pieceLengths, compare), { numRuns: rounds(2_000) });
  });

  it("refuses the same damaged texts", () => {
    const inserts = fc.constantFrom("", ...'[]{},:"\\1\u00a0', "[1,2]");

    fc.assert(
      fc.property(
        json,
        pieceLengths,
        fc.nat(),
        fc.nat(1),
        inserts,
        (text, pieceLength, place, removed, insert) => {
          const at = place % (text.length + 1);
          compare(text.slice(0, at) + insert + text.slice(at + removed), pieceLength);
        },
      ),
      { numRuns: rounds(5_000) },
    );
  });

  it.each(["", "[1,]", "[,[1]]", "[[1][2]]", "[1][2]", "[1}", "{[1]:2}", "[[1]", "[1]]", "[[  ]  ,1]"])(
    "agrees with JSON.parse on %j",
    (text) => {
      for (const pieceLength of [1, 2, 3]) expect(() => compare(text, pieceLength)).not.toThrow();
    },
  );

  it.each([
    ["a long list", JSON.stringify(Array(100_000).fill({}))],
    ["a wide object", `{${Array.from({ length: 30_000 }, (_, index) => `"k${index}":0`)}}`],
    ["nested lists", `${`[${"{},".repeat(3_000)}`.repeat(30)}0${"]".repeat(30)}`],
  ])("parses only a little of %s in each step", (_shape, text) => {
    const spy = vi.spyOn(JSON, "parse");
    onTestFinished(() => spy.mockRestore());
    const steps = parseInSteps(text);

    for (let isDone = false; !isDone; spy.mockClear()) {
      isDone = steps.next().done === true;
      expect(spy.mock.calls.join("").length).toBeLessThan(50_000);
    }
  });
});
