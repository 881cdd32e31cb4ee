import { describe, expect, it } from "vitest";
import { useRoomCluster } from "../../support/rooms/room-cluster.js";
import { simulateRoom } from "../../support/rooms/room-simulation.js";
import { seeds } from "../../support/seed.js";

const cluster = useRoomCluster();

const seedCount = Number(process.env.SIMURGH_ROOM_SEEDS ?? 12);

describe("a room with random faults", () => {
  it.each(seeds(seedCount))(
    "counts each push once, and shows all clients one history: seed %i",
    async (seed) => {
      expect(await simulateRoom(cluster(), seed)).toEqual([]);
    },
  );
});
