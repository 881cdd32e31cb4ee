import { describe, expect, it } from "vitest";
import { faultKinds } from "../simulator/faults.js";
import type { SimulationResult } from "../simulator/simulate.js";
import { simulate } from "../simulator/simulate.js";
import { unevenKinds } from "../simulator/uneven-faults.js";
import { violationsOf } from "../simulator/violations.js";

/** Seeds that found a bug in the past. */
const found: readonly (readonly [seed: number, fault: string])[] = [
  [3, "a connection replaced a link while the node was stopping"],
];

const firstSeed = 1;
const seeds = 100;

describe("a simulated cluster on the mesh", () => {
  it.each(found)("has no violation with seed %i: %s", async (seed) => {
    expect(violationsOf([await simulate({ seed })])).toEqual([]);
  });

  it("has no violation with any fault", async () => {
    const results: SimulationResult[] = [];
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      results.push(await simulate({ seed }));
    }
    expect(violationsOf(results)).toEqual([]);
    // All kinds of faults must have occurred.
    const tried = new Set(results.flatMap(({ faults }) => Object.keys(faults)));
    expect([...tried].sort()).toEqual([...faultKinds, ...unevenKinds].sort());
    const total = (count: (result: SimulationResult) => number) =>
      results.reduce((sum, result) => sum + count(result), 0);
    expect(total(({ promised }) => promised)).toBeGreaterThan(50_000);
  });
});
