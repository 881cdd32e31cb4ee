import { describe, expect, it } from "vitest";
import { useRoomCluster } from "../../support/rooms/room-cluster.js";
import { simulateRoom } from "../../support/rooms/room-simulation.js";
import { rounds, slowTest } from "../../support/rounds.js";
import { seeds } from "../../support/seed.js";

const cluster = useRoomCluster();

describe("a room with random faults", () => {
  it.each(seeds(rounds(3)))(
    "counts each push once, and shows all clients one history: seed %i",
    async (seed) => {
      expect(await simulateRoom(cluster(), seed)).toEqual([]);
    },
  );

  slowTest("does not if the store writes without a condition", async () => {
    cluster().checksTags = false;
    expect(await simulateRoom(cluster(), 1)).not.toEqual([]);
  });
});
