import { describe, it } from "vitest";
import { useRoomCluster } from "../../support/rooms/room-cluster.js";
import { rounds } from "../../support/rounds.js";
import { seeds } from "../../support/seed.js";
import { CursorSimulation } from "../cursors/simulate.js";

/** `CURSOR_SEEDS=500` searches longer. */
const seedCount = Number(process.env.CURSOR_SEEDS ?? rounds(100));

describe("cursors, while messages are lost and nodes are killed", () => {
  const cluster = useRoomCluster();

  it.each(seeds(seedCount))("never jump back, and end where their tabs have put them, with seed %i", (seed) =>
    new CursorSimulation(cluster(), seed).run(),
  );
});
