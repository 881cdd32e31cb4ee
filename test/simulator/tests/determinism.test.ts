import { describe, expect, it } from "vitest";
import { releaseVariants, slowTest } from "../../support/rounds.js";
import { simulate } from "../simulate.js";

describe("a simulation", () => {
  it("has the same result for the same seed", async () => {
    for (const seed of [5, ...releaseVariants(77, 2 ** 40 + 3)]) {
      const first = await simulate({ seed });
      const second = await simulate({ seed });
      expect(second).toEqual(first);
    }
  });

  slowTest("does not depend on the trace or on other simulations in the process", async () => {
    const lines: string[] = [];
    const [read, unread] = await Promise.all([
      simulate({ seed: 9, print: (line) => void lines.push(line) }),
      simulate({ seed: 9 }),
    ]);
    expect(read.hash).toBe(unread.hash);
    expect(lines.length).toBeGreaterThan(1_000);
  });

  slowTest("has different results for different seeds", async () => {
    const hashes = new Set<string>();
    for (let seed = 200; seed < 210; seed++) {
      hashes.add((await simulate({ seed })).hash);
    }
    expect(hashes.size).toBe(10);
  });
});
