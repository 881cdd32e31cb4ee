import { describe, expect, it } from "vitest";
import { faultKinds } from "../faults.js";
import type { SimulationResult } from "../simulate.js";
import { simulate } from "../simulate.js";
import { unevenKinds } from "../uneven-faults.js";
import { violationsOf } from "../violations.js";

const firstSeed = 1;
const seeds = 100;

describe("a simulated cluster on the mesh", () => {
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
