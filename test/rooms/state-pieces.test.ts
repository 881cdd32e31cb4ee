import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { encodePush } from "../../src/channels/delivery/serializer.js";
import { knownStateOf } from "../../src/client/known-state.js";
import { takeRejoin } from "../../src/rooms/channel/rejoin-param.js";
import { findMatches } from "../../src/rooms/clients/block-search.js";
import { StateText } from "../../src/rooms/clients/state-text.js";
import { HASH_RANGE, hashOf, sumOf } from "../../src/rooms/state/blocks.js";
import type { Json } from "../../src/shared/json.js";
import { systemRandom } from "../../src/system/random.js";
import { rounds } from "../support/rounds.js";

/** What a client with one state makes of the pieces of another, and the bytes in both directions. */
function transfer(before: Json, after: Json) {
  const known = knownStateOf(before) ?? expect.fail("the state is too small");
  const pieces =
    new StateText(after).piecesFor(known.blocks, systemRandom) ?? expect.fail("nothing is known");
  const { text = "", byteLength } = encodePush("2.0.0", { joinRef: "1", topic: "room" }, "pieces", pieces);

  return { state: known.complete(JSON.parse(text)[4]), bytes: byteLength + known.blocks.hashes.length };
}

const numbers = (length: number) => Array.from({ length }, (_, index) => (index * 7_919) % 10_007);

const states: Record<string, Json[]> = {
  cards: numbers(1_450).map((x, id) => ({ id, x, color: "yellow", done: false, text: `card ${x * id}` })),
  "shapes with many equal fields": numbers(420).map((x, id) => ({ id, style: "a default, ".repeat(20), x })),
  "a grid of zeros": Array(50_000).fill(0),
  "equal rows": Array(250).fill(Array(100).fill("a")),
  emoji: numbers(3_000).map((x) => String.fromCodePoint(0x1f600 + (x % 64)).repeat(10 + (x % 13))),
};

describe("a state that is sent in pieces", () => {
  it.each(Object.entries(states))(
    "arrives exactly, for a 20th of its size, after one change in %s",
    (_, items) => {
      const place = fc.nat(items.length - 1);

      fc.assert(
        fc.property(
          place,
          fc.nat(1),
          fc.array(fc.jsonValue({ maxDepth: 0 }), { maxLength: 1 }),
          (at, removed, added) => {
            const after = items.toSpliced(at, removed, ...(added as Json[]));
            const { state, bytes } = transfer(items, after);

            expect(JSON.stringify(state)).toBe(JSON.stringify(after));
            expect(bytes).toBeLessThan(Buffer.byteLength(JSON.stringify(items)) / 20);
          },
        ),
        { numRuns: rounds(100) },
      );
    },
  );

  it("arrives exactly after any edits, or is sent whole", () => {
    const text = fc.string({
      unit: fc.constantFrom("a", "é", "€", "🙂", "\ud83d", "\ufeff", '"'),
      maxLength: 2_000,
      size: "max",
    });
    const edit = fc.tuple(fc.nat(20_000), fc.nat(2_000), text);
    const before = numbers(4_000)
      .map((x) => `${x}${["é", "\ufeff", "🙂"][x % 3]}`)
      .join("");
    const known = knownStateOf(before) ?? expect.fail("the state is too small");

    fc.assert(
      fc.property(fc.array(edit, { maxLength: 5 }), (edits) => {
        const after = edits.reduce(
          (last, [at, removed, added]) => last.slice(0, at) + added + last.slice(at + removed),
          before,
        );
        const pieces = new StateText(after).piecesFor(known.blocks, systemRandom);

        if (pieces !== undefined) expect(known.complete(pieces)).toBe(after);
      }),
      { numRuns: rounds(1_000) },
    );
  });

  it("is refused if a changed block has the hash of the old one", () => {
    const [before, after] = ["a", "b"].map((letter) => (states.cards ?? []).with(600, letter));
    const known = knownStateOf(before ?? null) ?? expect.fail("the state is too small");

    // The client names the blocks of the new state, as it would after a collision.
    const { blocks } = knownStateOf(after ?? null) ?? expect.fail("the state is too small");
    const pieces =
      new StateText(after ?? null).piecesFor(blocks, systemRandom) ?? expect.fail("nothing is known");

    expect(known.complete(pieces)).toBeUndefined();
  });

  it("is described alike in every release", () => {
    const { size, hashes = "" } = knownStateOf(numbers(4_000))?.blocks ?? {};

    expect([size, hashes.slice(0, 32), hashOf(Buffer.from('{"é":10}'), -7)]).toMatchInlineSnapshot(`
      [
        280,
        "1krqod7tll,aybfpicse6,6dg0th1mnc",
        2572962013,
      ]
    `);
  });

  it("costs the node little if the client names sums that match everywhere", () => {
    const text = Buffer.alloc(100_000, "a");
    const size = 1_000;
    const hashes = (sumOf(text.subarray(0, size)) * HASH_RANGE).toString(36);
    const subarray = vi.spyOn(text, "subarray");

    expect(findMatches(text, { size, hashes })).toBeUndefined();
    expect(subarray.mock.calls.length * size).toBeLessThan(text.length);
  });

  it.each([
    ["a size that would cost the node too much", { size: 1, hashes: "a" }],
    ["hashes that are no text", { size: 256, hashes: [] }],
    ["too many hashes", { size: 256, hashes: "a,".repeat(50_000) }],
    ["no object", null],
  ])("is sent whole if the blocks of the join have %s", (_, blocks) => {
    const { rejoin } = takeRejoin({ phx_room: { epoch: "a", blocks } });

    expect(rejoin).toEqual({ epoch: "a", pushes: [], anew: false, blocks: undefined });
  });
});
