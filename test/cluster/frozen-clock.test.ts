import { expect, test } from "vitest";
import { ClusterClock } from "../../src/cluster/cluster-clock.js";
import { FakeClock } from "../support/fake-clock.js";

test.each([0, 60_000])("a node that is %i ms ahead keeps the cluster's time through a freeze", (aheadMs) => {
  const own = new FakeClock();
  const clock = new ClusterClock(own);
  const hearOthers = (ageMs: number) => {
    for (const node of ["b", "c"]) clock.report(node, own.now() - aheadMs - ageMs);
  };
  hearOthers(0);
  clock.tick(1_000);

  // The node wakes, takes the others for dead, and reads what they have sent meanwhile.
  own.advance(13_000);
  clock.tick(1_000);
  for (const node of ["b", "c"]) clock.forget(node);
  hearOthers(12_000);
  expect(clock.aheadMs).toBe(aheadMs);

  own.advance(1_000);
  hearOthers(2_000);
  expect(clock.aheadMs).toBe(aheadMs + 2_000);
});
