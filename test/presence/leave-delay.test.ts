import { describe, expect, it } from "vitest";
import { presence } from "../../src/index.js";
import { type Cluster, met, type Node } from "./cluster.js";

const leaveDelayMs = 5_000;

/** The keys that the clients of a node had after each diff, from this call on. */
function watchKeys(node: Node): () => string[] {
  const refs = new Map(node.seen);
  const first = node.diffs.length;

  return () => {
    const present = new Map([...refs].map(([ref, name]) => [ref, name.replace("t ", "")]));
    return node.diffs.slice(first).map((diff) => {
      for (const { ref, key } of diff.get("t")?.joins ?? []) present.set(ref, key);
      for (const { ref } of diff.get("t")?.leaves ?? []) present.delete(ref);
      return [...present.values()].join();
    });
  };
}

/** Ada is on node a. */
async function withAda(delayMs = leaveDelayMs): Promise<Cluster> {
  const cluster = await met(["a", "b", "c"], { leaveDelayMs: delayMs });
  cluster.track("a", "ada");
  cluster.pass(100);
  return cluster;
}

const metasOn = (cluster: Cluster) =>
  [...cluster.nodes.values()].map(({ tracker }) => tracker.topics.count("t").metas);

describe("leaveDelayMs", () => {
  it("is off by default: a reload shows the user as having left", async () => {
    const cluster = await withAda(0);
    const keys = watchKeys(cluster.node("c"));

    cluster.untrack("a", "ada");
    cluster.pass(500);
    cluster.track("b", "ada");
    cluster.pass(100);
    expect(keys()).toEqual(["", "ada"]);
  });

  it.each(["a", "b"])("hides a reload that lands on node %s from all nodes", async (target) => {
    const cluster = await withAda();
    const watched = [...cluster.nodes.values()].map(watchKeys);

    cluster.untrack("a", "ada");
    cluster.pass(500);
    cluster.track(target, "ada");
    cluster.pass(2 * leaveDelayMs);

    expect(watched.map((keys) => keys())).toEqual([["ada"], ["ada"], ["ada"]]);
    const newRef = cluster.node(target).own.get("ada")?.ref;
    for (const node of cluster.nodes.values()) expect(node.refs()).toEqual([newRef]);
  });

  it("says once that a user has left who does not return", async () => {
    const cluster = await withAda();
    const watched = [...cluster.nodes.values()].map(watchKeys);

    cluster.untrack("a", "ada");
    cluster.pass(leaveDelayMs - 1);
    expect(metasOn(cluster)).toEqual([1, 1, 1]);

    cluster.pass(100);
    expect(watched.map((keys) => keys())).toEqual([[""], [""], [""]]);
    for (const { tracker } of cluster.nodes.values()) expect(tracker.topics.topicCount).toBe(0);
  });

  it("holds when a node learns of the return long after the others", async () => {
    const cluster = await withAda();
    const keys = watchKeys(cluster.node("c"));
    cluster.fate = (from, to) => [from === "b" && to === "c" ? 2_000 : 1];

    cluster.track("b", "ada");
    cluster.pass(100);
    cluster.untrack("a", "ada");
    cluster.pass(2 * leaveDelayMs);
    expect(keys()).toEqual(["ada"]);
  });

  it("removes one of two tabs at once, and waits if both close at the same time", async () => {
    const cluster = await withAda();
    cluster.track("b", "ada");
    cluster.track("c", "ada");
    cluster.pass(100);

    cluster.untrack("c", "ada");
    cluster.pass(100);
    expect(metasOn(cluster)).toEqual([2, 2, 2]);

    cluster.untrack("a", "ada");
    cluster.untrack("b", "ada");
    cluster.pass(leaveDelayMs - 1);
    expect(metasOn(cluster)).toEqual([1, 1, 1]);
    cluster.pass(100);
    expect(metasOn(cluster)).toEqual([0, 0, 0]);
  });

  it("begins again with each reload", async () => {
    const cluster = await withAda();

    cluster.untrack("a", "ada");
    cluster.pass(3_000);
    cluster.track("b", "ada");
    cluster.pass(1_000);
    cluster.untrack("b", "ada");
    cluster.pass(leaveDelayMs - 1);
    expect(metasOn(cluster)).toEqual([1, 1, 1]);
    cluster.pass(100);
    expect(metasOn(cluster)).toEqual([0, 0, 0]);
  });

  it("hides the move from a node that stops, and reports those who stay away in one diff", async () => {
    const cluster = await withAda();
    cluster.track("a", "bob");
    cluster.track("a", "cy");
    cluster.pass(100);
    const keys = watchKeys(cluster.node("c"));

    cluster.stop("a");
    cluster.pass(1_000);
    cluster.track("b", "ada");
    cluster.pass(leaveDelayMs);

    expect(keys()).toEqual(["bob,cy,ada", "ada"]);
  });

  it("hides a partition that ends in time", async () => {
    const cluster = await withAda();
    const keys = watchKeys(cluster.node("c"));

    cluster.fate = () => [];
    cluster.report("c", "node_down", "a");
    cluster.pass(8_000);
    expect(cluster.node("c").tracker.replicaCount).toBe(1);

    cluster.fate = () => [1];
    cluster.report("a", "node_up", "c");
    cluster.pass(2 * leaveDelayMs);
    expect(keys()).toEqual([]);
    expect(metasOn(cluster)).toEqual([1, 1, 1]);
  });

  it("keeps the position of a key in the list", async () => {
    const cluster = await withAda();
    cluster.track("a", "bob");
    cluster.untrack("a", "ada");
    cluster.track("a", "ada");

    expect([...cluster.node("a").tracker.topics.keys("t")]).toEqual(["ada", "bob"]);
  });

  it.each([-1, 300_001])("refuses %i", (value) => {
    expect(() => presence({ leaveDelayMs: value })).toThrow(/leaveDelayMs/);
  });
});
