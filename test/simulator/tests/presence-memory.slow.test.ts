import { describe, expect, it } from "vitest";
import { Delivery, policyFrom } from "../../../src/presence/delivery.js";
import type { TrackerOptions } from "../../../src/presence/tracker.js";
import { Cluster, type Node } from "../../presence/cluster.js";
import { collectGarbage } from "../../support/collect-garbage.js";

/** The number of presences in a round. All join before the first one leaves. */
const batch = 500;

/** The deliveries of a node to its clients. */
class Clients {
  readonly node: Node;
  readonly delivery: Delivery;
  joins = 0;
  leaves = 0;

  constructor(node: Node, { clock }: Cluster) {
    this.node = node;
    const policy = policyFrom({ keysMax: Number.POSITIVE_INFINITY, windowMs: 250 });
    this.delivery = new Delivery(
      node.tracker.topics,
      () => policy,
      clock,
      () => {},
    );
  }

  /** Delivers the diffs of the node, and deletes its messages. */
  settle(): void {
    for (const diff of this.node.diffs.splice(0)) {
      for (const [topic, changes] of diff) {
        if (!this.delivery.push(topic, changes)) continue;
        this.joins += changes.joins.length;
        this.leaves += changes.leaves.length;
      }
    }
    this.node.messages.length = 0;
  }

  /** The sizes of all collections that could grow. */
  sizes(): Record<string, number> {
    const { topics, replicaCount } = this.node.tracker;
    return {
      replicas: replicaCount,
      topics: topics.topicCount,
      waiting: this.delivery.waiting,
    };
  }
}

/** Runs joins and leaves on the first of two nodes. Measures the heap after 10 % of them, and at the end. */
async function joinAndLeave(joinsAndLeaves: number, options: Partial<TrackerOptions>) {
  const cluster = new Cluster(options);
  const clients = [
    new Clients(await cluster.start("a"), cluster),
    new Clients(await cluster.start("b"), cluster),
  ];
  const { tracker } = cluster.node("a");
  const pass = () => {
    cluster.pass(1_000);
    for (const one of clients) one.settle();
  };
  const heap: number[] = [];
  const rounds = joinsAndLeaves / 2 / batch;
  for (let round = 0; round < rounds; round++) {
    const topic = `room:${round % 7}`;
    const entries = Array.from({ length: batch }, (_, i) => {
      const entry = tracker.own.add(topic, `user${i}`, { n: i });
      tracker.settle();
      return entry;
    });
    pass();
    for (const entry of entries) {
      tracker.own.remove(entry);
      tracker.settle();
    }
    pass();
    if (round + 1 !== rounds / 10 && round + 1 !== rounds) continue;
    collectGarbage();
    heap.push(process.memoryUsage().heapUsed);
  }
  const [early = 0, late = 0] = heap;
  return { clients, bytesEach: (late - early) / (0.9 * joinsAndLeaves) };
}

/** The maximum growth of the heap for each join or leave. Smaller values are noise of the measurement. */
const bytesEachMax = 1;

describe("presence after many joins and leaves", () => {
  it("keeps no data beyond its limits, on the node of the clients and on another one", async () => {
    const { clients, bytesEach } = await joinAndLeave(1_000_000, { removalsMax: 1_000 });
    for (const one of clients) {
      expect([one.joins, one.leaves]).toEqual([500_000, 500_000]);
      expect(one.sizes()).toEqual({ replicas: 1, topics: 0, waiting: 0 });
    }
    expect(bytesEach).toBeLessThan(bytesEachMax);
  });

  it("uses more memory if the number of removals is not limited", async () => {
    const { bytesEach } = await joinAndLeave(100_000, { removalsMax: Number.MAX_SAFE_INTEGER });
    expect(bytesEach).toBeGreaterThan(bytesEachMax);
  });
});
