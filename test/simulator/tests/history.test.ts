import { describe, expect, it } from "vitest";
import { isThorough } from "../../support/rounds.js";
import { HistoryWorld } from "../history/history-world.js";

/** More on demand. */
const seeds = Number(process.env.SIMURGH_HISTORY_SEEDS ?? (isThorough ? 150 : 8));

describe("the history of a simulated cluster", () => {
  it("meets all guarantees during pauses, crashes, deploys, splits and outages", async () => {
    const broken: string[] = [];
    let [pushes, nodes, missed] = [0, 0, 0];
    // Few runs have a gap, and each change to the protocol changes which ones. So it goes on until one had.
    for (let seed = 1; seed <= seeds || (missed === 0 && seed <= 100); seed++) {
      const result = await new HistoryWorld({ seed }).run();
      if (result.violation !== undefined) broken.push(`${seed}: ${result.violation}`);
      pushes += result.pushes;
      nodes += result.nodes;
      missed += result.missed;
    }
    expect(broken).toEqual([]);
    // The runs must contain enough pushes, restarts and gaps.
    expect(pushes).toBeGreaterThan(25 * seeds);
    expect(nodes).toBeGreaterThan(5 * seeds);
    expect(missed).toBeGreaterThan(0);
  });

  it("allows an error for the pushes that fail together with one of a paused node, and for no others", () => {
    const world = new HistoryWorld({ seed: 1 });
    world.promises.onTimeout("paused", "a", 7_300);
    world.promises.onTimeout("paused", "b", 0);
    expect(() => world.promises.onTimeout("other", "c", 0)).toThrow("c was answered with an error");

    world.nowMs += 50;
    expect(() => world.promises.onTimeout("paused", "d", 0)).toThrow("d was answered with an error");
  });

  it("has the same result for the same seed", async () => {
    const run = async (seed: number) => {
      const lines: string[] = [];
      await new HistoryWorld({ seed, print: (line) => void lines.push(line) }).run();
      return lines.join("\n");
    };
    expect(await run(7)).toBe(await run(7));
    expect(await run(7)).not.toBe(await run(8));
  });
});
