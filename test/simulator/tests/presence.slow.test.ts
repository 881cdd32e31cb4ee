import { describe, expect, it } from "vitest";
import { faultKinds } from "../faults.js";
import { type SimulationResult, simulate } from "../simulate.js";
import { unevenKinds } from "../uneven-faults.js";
import { violationsOf } from "../violations.js";

const firstSeed = 1_006;
const seeds = 16;

/** Seeds that found a bug in the past. */
const found: readonly (readonly [seed: number, fault: string])[] = [
  [10, "a stopped presence kept the timeouts of its fetches"],
];

const run = (seed: number) => simulate({ seed, presence: {} });

describe("presence in a simulated cluster", () => {
  it.each(found)("has no violation with seed %i: %s", async (seed) => {
    expect(violationsOf([await run(seed)])).toEqual([]);
  });

  it("has no violation with any fault", async () => {
    const results: SimulationResult[] = [];
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) results.push(await run(seed));
    expect(violationsOf(results)).toEqual([]);
    // All kinds of faults must have occurred.
    const tried = new Set(results.flatMap(({ faults }) => Object.keys(faults)));
    expect([...tried].sort()).toEqual([...faultKinds, ...unevenKinds].sort());
    const limits = new Set(results.map(({ presence }) => presence?.plan.topic.keysMax));
    for (const keysMax of [0, Number.POSITIVE_INFINITY]) expect(limits).toContain(keysMax);
    expect(limits.size).toBeGreaterThan(3);
    const total = (count: (presence: NonNullable<SimulationResult["presence"]>) => number) =>
      results.reduce((sum, { presence }) => sum + (presence === undefined ? 0 : count(presence)), 0);
    expect(total(({ tracked }) => tracked)).toBeGreaterThan(4_000);
    expect(total(({ updated }) => updated)).toBeGreaterThan(500);
    expect(total(({ joins, leaves }) => Math.min(joins, leaves))).toBeGreaterThan(8_000);
    expect(total(({ agreed }) => agreed)).toBeGreaterThan(10_000);
    expect(total(({ removed }) => removed)).toBeGreaterThan(200);
  });
});
