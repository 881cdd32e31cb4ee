import { afterEach, beforeEach, vi } from "vitest";
import { useRoomCluster } from "../../support/rooms/room-cluster.js";
import { World } from "./world.js";

/** A new world for each test, in fake time. Call it within `describe`. */
export function useWorld(): (seed?: number) => World {
  const cluster = useRoomCluster();
  let world: World | undefined;

  // The client reports the outages.
  beforeEach(() => void vi.spyOn(console, "warn").mockImplementation(() => {}));
  afterEach(() => {
    world?.close();
    vi.restoreAllMocks();
    vi.unstubAllGlobals();
  });

  return (seed) => {
    world = new World(cluster(), seed);
    return world;
  };
}
