import { describe, expect, it } from "vitest";
import { simulate } from "../simulate.js";
import { violationsOf } from "../violations.js";

/** Seeds that found a bug in the past. */
const found: readonly (readonly [seed: number, fault: string])[] = [
  [10, "a stopped presence kept the timeouts of its fetches"],
];

const run = (seed: number) => simulate({ seed, presence: {} });

describe("presence in a simulated cluster", () => {
  it.each(found)("has no violation with seed %i: %s", async (seed) => {
    expect(violationsOf([await run(seed)])).toEqual([]);
  });

  it.each([20, 21, 23])("sends correct lists around keysMax, with seed %i", async (seed) => {
    const topic = { keysMax: 4, windowMs: 250 };
    const result = await simulate({ seed, presence: { topic, keys: 10 } });
    expect(violationsOf([result])).toEqual([]);
    expect(result.presence?.joins).toBeGreaterThan(100);
  });

  it("has the same result for the same seed", async () => {
    expect(await run(5)).toEqual(await run(5));
  });
});
