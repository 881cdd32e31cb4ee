import { describe, expect, it } from "vitest";
import { rounds } from "../../support/rounds.js";
import { seeds } from "../../support/seed.js";
import { simulateTunnels } from "../tunnels/simulate.js";
import { useWorld } from "../tunnels/use-world.js";

/** `TUNNEL_SEEDS=500` searches longer. */
const seedCount = Number(process.env.TUNNEL_SEEDS ?? rounds(50));

describe("tabs that keep their changes through long outages and reloads", () => {
  const createWorld = useWorld();

  it.each(seeds(seedCount))("store each once and in order, with seed %i", async (seed) => {
    const { violations, trace } = await simulateTunnels(createWorld(seed), seed);

    expect(violations, trace.join("\n")).toEqual([]);
  });
});
