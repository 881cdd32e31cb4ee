import { describe, expect, it } from "vitest";
import { releaseVariants, slowTest } from "../../support/rounds.js";
import { simulate } from "../simulate.js";
import { violationsOf } from "../violations.js";

const run = (seed: number) => simulate({ seed, presence: {} });

describe("presence in a simulated cluster", () => {
  it.each([23, ...releaseVariants(20, 21)])(
    "sends correct lists around keysMax, with seed %i",
    async (seed) => {
      const topic = { keysMax: 4, windowMs: 250 };
      const result = await simulate({ seed, presence: { topic, keys: 10 } });
      expect(violationsOf([result])).toEqual([]);
      expect(result.presence?.joins).toBeGreaterThan(100);
    },
  );

  slowTest("has the same result for the same seed", async () => {
    expect(await run(5)).toEqual(await run(5));
  });
});
