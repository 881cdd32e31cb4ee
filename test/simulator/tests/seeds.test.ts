import { describe, expect, it } from "vitest";
import { releaseVariants } from "../../support/rounds.js";
import { simulate } from "../simulate.js";
import { violationsOf } from "../violations.js";

/** Seeds that found a bug in the past. */
const found: readonly (readonly [seed: number, fault: string])[] = [
  [3, "a connection replaced a link while the node was stopping"],
];

describe("a simulated cluster on the mesh", () => {
  it.each(found)("has no violation with seed %i: %s", async (seed) => {
    expect(violationsOf([await simulate({ seed })])).toEqual([]);
  });

  it.each([101, ...releaseVariants(102, 103, 104, 105)])("has no violation with seed %i", async (seed) => {
    expect(violationsOf([await simulate({ seed })])).toEqual([]);
  });
});
