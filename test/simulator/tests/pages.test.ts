import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { openReactPage } from "../../support/browser/react-page.js";
import { useRoomCluster } from "../../support/rooms/room-cluster.js";
import { rounds } from "../../support/rounds.js";
import { seeds } from "../../support/seed.js";
import { simulatePages } from "../pages/simulate.js";

vi.mock("svelte", () => import("../pages/svelte-lifecycle.js"));

/** `PAGE_SEEDS=500` searches longer. */
const seedCount = Number(process.env.PAGE_SEEDS ?? rounds(100));

describe("pages that use every feature while connections, nodes and tokens fail", () => {
  const cluster = useRoomCluster();

  // The client reports the outages.
  beforeEach(() => void vi.spyOn(console, "warn").mockImplementation(() => {}));
  afterEach(() => {
    vi.restoreAllMocks();
    vi.unstubAllGlobals();
  });

  it.each(seeds(seedCount))("lose nothing, and show nothing of another user, with seed %i", async (seed) => {
    await openReactPage();
    const { violations, confirmed, trace } = await simulatePages(cluster(), seed);

    expect(violations, trace.join("\n")).toEqual([]);
    expect(confirmed).toBeGreaterThan(0);
  });
});
