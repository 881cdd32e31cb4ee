import { describe, expect, it } from "vitest";
import { Cluster, tickMs } from "../../../src/history/replicated/cluster.js";
import type { View } from "../../../src/history/replicated/frames.js";

/** Announces an available node. Its incarnation is its name, unless the view has another one. */
function announce(cluster: Cluster, name: string, view: Partial<View> = {}, isAvailable = true): void {
  const defaults = { incarnation: name, isLeaving: false, linked: [], missing: [], ping: 0, pong: 0 };
  cluster.onAnnounced(name, isAvailable, { ...defaults, ...view });
}

function pass(cluster: Cluster, ms: number): void {
  for (let passed = 0; passed < ms; passed += tickMs) cluster.tick();
}

/** Node `a`, which has been linked with these nodes for some time. */
function linkedWith(...names: string[]): Cluster {
  const cluster = new Cluster("a", "a", true);
  for (const name of names) announce(cluster, name);
  pass(cluster, 10_000);
  return cluster;
}

/** How long it takes until the condition holds, up to a minute. */
function msUntil(cluster: Cluster, condition: "isAlone" | "isComplete"): number {
  let ms = 0;
  for (; !cluster[condition] && ms < 60_000; ms += tickMs) cluster.tick();
  return ms;
}

describe("a cluster is complete", () => {
  it("only when this node is linked with all nodes that its peers are linked with", () => {
    const cluster = linkedWith();
    announce(cluster, "b", { linked: ["a", "c"] });
    expect(msUntil(cluster, "isComplete")).toBe(60_000);

    cluster.onLinked("c");
    expect(cluster.isComplete).toBe(false);
    announce(cluster, "c", { linked: ["a", "b"] });
    expect(cluster.isComplete).toBe(true);
  });

  it("at once after one failure, and 5 s after the first of two", () => {
    const cluster = linkedWith("b", "c", "d");
    cluster.onLost("b");
    expect(cluster.isComplete).toBe(true);

    pass(cluster, 2_000);
    cluster.onLost("c");
    expect(msUntil(cluster, "isComplete")).toBe(3_250);
  });

  it("when one of two missing nodes returns, but not when it has restarted", () => {
    const cluster = linkedWith("b", "c", "d");
    cluster.onLost("b");
    cluster.onLost("c");
    announce(cluster, "b", { incarnation: "b2" });
    expect(cluster.isComplete).toBe(false);

    announce(cluster, "c");
    expect(cluster.isComplete).toBe(true);
  });

  it("at once when a node returns that has failed twice, long ago", () => {
    const cluster = linkedWith("b", "c");
    cluster.onLost("b");
    announce(cluster, "b", { incarnation: "b2" });
    pass(cluster, 10_000);
    cluster.onLost("b");
    pass(cluster, 10_000);

    cluster.onLinked("b");
    cluster.tick();
    announce(cluster, "b", { incarnation: "b3" });
    expect(cluster.isComplete).toBe(true);
  });

  it("not while a peer misses two nodes that this node has never met", () => {
    const cluster = linkedWith();
    announce(cluster, "b", { missing: ["c", "d"] });
    expect(cluster.isComplete).toBe(false);
  });
});

describe("the last node of a cluster", () => {
  it("waits 1 s for the only other node", () => {
    const cluster = linkedWith("b");
    cluster.onLost("b");
    expect(msUntil(cluster, "isAlone")).toBe(1_250);
  });

  it("waits 5 s if a third node has failed before", () => {
    const cluster = linkedWith("b", "c");
    cluster.onLost("c");
    pass(cluster, 30_000);
    cluster.onLost("b");
    expect(msUntil(cluster, "isAlone")).toBe(5_250);
  });

  it("begins to wait when it gives up the links that a broker has lost", () => {
    const cluster = linkedWith("b", "c");
    for (const name of ["b", "c"]) {
      cluster.onLost(name);
      cluster.onLinked(name);
    }
    expect(msUntil(cluster, "isAlone")).toBe(60_000);

    for (const name of ["b", "c"]) cluster.onLost(name);
    expect(msUntil(cluster, "isAlone")).toBe(5_250);
  });

  it("does not wait for a node that stops", () => {
    const cluster = linkedWith("b");
    expect(cluster.isAlone).toBe(false);
    announce(cluster, "b", { isLeaving: true }, false);
    expect(cluster.isAlone).toBe(true);
    cluster.onLost("b");
    expect(cluster.isAlone).toBe(true);
  });
});

describe("a node that stops", () => {
  it("can hand over to a node that starts, but not to one that also stops", () => {
    const cluster = linkedWith("b");
    announce(cluster, "b", { isLeaving: true }, false);
    expect(cluster.hasRemainingPeers).toBe(false);
    announce(cluster, "c", {}, false);
    expect(cluster.hasRemainingPeers).toBe(true);
  });
});
