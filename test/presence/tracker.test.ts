import { describe, expect, test } from "vitest";
import { slowTest } from "../support/rounds.js";
import { type Cluster, met } from "./cluster.js";

function views(cluster: Cluster): string[][] {
  return [...cluster.nodes.values()].map((each) => each.refs());
}

function keys(cluster: Cluster, name: string): string[] {
  return [...cluster.node(name).tracker.topics.list("t").keys()].sort();
}

/** Cuts the network between the given nodes and the others. */
function cut(cluster: Cluster, ...names: string[]): void {
  cluster.fate = (from, to) => (names.includes(from) === names.includes(to) ? [1] : []);
}

describe("changes", () => {
  test("reach other nodes at the end of the flush window, in one message and one diff", async () => {
    const cluster = await met(["a", "b"], { flushMs: 20 });
    const before = cluster.now;
    for (let i = 0; i < 50; i++) cluster.track("a", `k${i}`);
    cluster.pass(19);
    expect(cluster.node("b").refs()).toEqual([]);
    cluster.pass(2);
    expect(cluster.node("b").refs()).toHaveLength(50);
    expect(cluster.node("a").sent("changes", before)).toHaveLength(1);
    expect(cluster.node("b").diffs).toHaveLength(1);
  });

  test("that cancel each other within flushMs do not reach other nodes", async () => {
    const cluster = await met(["a", "b"]);
    cluster.track("a", "k");
    cluster.untrack("a", "k");
    cluster.pass(5_000);
    expect(cluster.node("b").diffs).toEqual([]);
  });

  test.each([
    ["too large for one message", 10_000],
    ["with more removals than are kept", 10],
  ])("%s are sent in several messages, without requests", async (_what, removalsMax) => {
    const cluster = await met(["a", "b"], { messageBytesMax: 10_000, removalsMax });
    const before = cluster.now;
    for (let i = 0; i < 600; i++) cluster.track("a", `k${i}`);
    cluster.pass(100);
    for (let i = 0; i < 600; i += 3) cluster.untrack("a", `k${i}`);
    for (let i = 0; i < 50; i++) cluster.track("a", `new${i}`);
    cluster.pass(100);
    expect(cluster.node("a").sent("changes", before).length).toBeGreaterThan(4);
    expect(cluster.node("b").refs()).toEqual(cluster.node("a").refs());
    expect(cluster.node("b").sent("request", before)).toEqual([]);
  });

  test("that remove many presences do not repeat the others", async () => {
    const cluster = await met(["a", "b"]);
    for (let i = 0; i < 5_000; i++) cluster.track("a", `k${i}`);
    cluster.pass(100);
    const before = cluster.now;
    for (let i = 0; i < 4_000; i++) cluster.untrack("a", `k${i}`);
    cluster.pass(100);
    const sent = cluster.node("a").sent("changes", before);
    expect(sent.flatMap(({ entries }) => entries)).toEqual([]);
    expect(cluster.node("b").refs()).toEqual(cluster.node("a").refs());
  });

  test("that were lost are requested after the next message", async () => {
    const cluster = await met(["a", "b"]);
    cluster.pass(10_000);
    cut(cluster, "a");
    cluster.track("a", "lost");
    cluster.pass(30);
    cluster.fate = () => [1];
    cluster.track("a", "next");
    cluster.pass(30);
    expect(keys(cluster, "b")).toEqual(["lost", "next"]);
  });

  test("that were lost are requested after the next heartbeat, and again if the answer is lost", async () => {
    const cluster = await met(["a", "b"]);
    cluster.pass(10_000);
    cut(cluster, "a");
    cluster.track("a", "k");
    cluster.pass(30);
    cluster.fate = (from) => (from === "a" ? [1] : []);
    cluster.pass(1_500);
    expect(keys(cluster, "b")).toEqual([]);
    cluster.fate = () => [1];
    cluster.pass(3_000);
    expect(keys(cluster, "b")).toEqual(["k"]);
    expect(cluster.node("b").sent("request", cluster.now - 4_500)).toHaveLength(2);
  });

  test("cause no requests when nothing is lost", async () => {
    const cluster = await met(["a", "b", "c"]);
    const before = cluster.now;
    for (let i = 0; i < 200; i++) {
      cluster.track("a", `a${i}`);
      cluster.track("b", `b${i}`);
      if (i > 3) cluster.untrack("a", `a${i - 3}`);
      cluster.pass(37);
    }
    cluster.pass(20_000);
    for (const node of cluster.nodes.values()) expect(node.sent("request", before)).toEqual([]);
    expect(new Set(views(cluster).map(String)).size).toBe(1);
  });
});

test("heartbeats are rare while nothing changes", async () => {
  const cluster = await met(["a", "b"]);
  cluster.pass(15_000);
  const before = cluster.now;
  cluster.pass(150_000);
  expect(cluster.node("a").sent("changes", before)).toHaveLength(10);
});

describe("a node that starts", () => {
  test("receives all presences immediately, and sends its own", async () => {
    const cluster = await met(["a", "b", "c"]);
    for (const name of ["a", "b", "c"]) for (let i = 0; i < 20; i++) cluster.track(name, `${name}${i}`);
    cluster.pass(60_000);
    const late = await cluster.start("d");
    cluster.track("d", "d0");
    cluster.pass(50);
    expect(views(cluster).every((refs) => refs.length === 61)).toBe(true);
    expect(late.sent("request")).toHaveLength(3);
  });

  test("receives many entries in several messages, and requests each after the previous one", async () => {
    const cluster = await met(["a"], { messageBytesMax: 10_000 });
    for (let i = 0; i < 500; i++) cluster.track("a", `k${i}`);
    cluster.pass(5_000);
    const before = cluster.now;
    const late = await cluster.start("b");
    cluster.pass(100);
    expect(late.refs()).toEqual(cluster.node("a").refs());
    const answers = cluster.node("a").sent("changes", before);
    expect(answers.length).toBeGreaterThan(3);
    expect(late.sent("request")).toHaveLength(answers.length);
  });

  test("again replaces its earlier replica immediately, and late messages of that replica are ignored", async () => {
    const cluster = await met(["a", "b"]);
    cluster.fate = (from) => (from === "a" ? [200] : [1]);
    cluster.track("a", "old");
    cluster.pass(30);
    cluster.kill("a");
    cluster.fate = () => [1];
    await cluster.start("a");
    cluster.track("a", "new");
    cluster.pass(100);
    expect(keys(cluster, "b")).toEqual(["new"]);
    cluster.pass(500);
    expect([keys(cluster, "b"), cluster.node("b").tracker.replicaCount]).toEqual([["new"], 1]);
  });

  test.each(["kill", "stop"] as const)(
    "again on a host whose clock is behind shows its presences at once (%s)",
    async (end) => {
      const cluster = await met(["a", "b"]);
      cluster.track("a", "old");
      cluster.pass(100);
      cluster[end]("a");
      cluster.report("b", "node_down", "a");
      cluster.pass(2_000);
      await cluster.start("a", -60_000);
      cluster.report("b", "node_up", "a");
      cluster.track("a", "new");
      cluster.pass(100);
      expect(keys(cluster, "b")).toEqual(["new"]);
    },
  );

  test("with the name of another node is ignored and logged", async () => {
    const cluster = await met(["a"]);
    const first = cluster.node("a");
    cluster.nodes.set("first", first);
    await cluster.start("a");
    cluster.track("a", "k");
    cluster.pass(100);
    expect([first.refs(), new Set(first.logger.at("warn"))]).toEqual([
      [],
      new Set(["presence replica ignored"]),
    ]);
  });
});

describe("the presences of a silent node", () => {
  test("are removed after downPeriodMs", async () => {
    const cluster = await met(["a", "b"]);
    cluster.track("a", "k");
    cluster.pass(100);
    cluster.kill("a");
    cluster.pass(28_000);
    expect(cluster.node("b").refs()).toHaveLength(1);
    cluster.pass(4_000);
    expect([cluster.node("b").refs(), cluster.node("b").tracker.replicaCount]).toEqual([[], 0]);
  });

  test("are removed earlier if the engine has lost the node, unless a message arrives", async () => {
    const cluster = await met(["a", "b", "c"]);
    for (const name of ["a", "c"]) cluster.track(name, name);
    cluster.pass(10_000);
    cluster.kill("a");
    for (const name of ["a", "c", "unknown"]) cluster.report("b", "node_down", name);
    cluster.pass(2_000);
    cluster.report("b", "node_down", "a");
    cluster.track("c", "c2");
    cluster.pass(2_000);
    expect(keys(cluster, "b")).toEqual(["a", "c", "c2"]);
    cluster.pass(2_000);
    expect(keys(cluster, "b")).toEqual(["c", "c2"]);
    cluster.pass(60_000);
    expect(keys(cluster, "b")).toEqual(["c", "c2"]);
  });

  test("stay if the engine finds the node again in time", async () => {
    const cluster = await met(["a", "b"]);
    cluster.track("a", "k");
    cluster.pass(15_100);
    cluster.report("b", "node_down", "a");
    cluster.pass(1_000);
    cluster.report("b", "node_up", "a");
    cluster.pass(10_000);
    expect(keys(cluster, "b")).toEqual(["k"]);
  });

  test("return with the same refs and with later changes after a partition", async () => {
    const cluster = await met(["a", "b", "c"]);
    for (const name of ["a", "b", "c"]) cluster.track(name, name);
    cluster.pass(100);
    cut(cluster, "c");
    cluster.pass(35_000);
    expect([keys(cluster, "a"), keys(cluster, "c")]).toEqual([["a", "b"], ["c"]]);
    cluster.untrack("a", "a");
    cluster.track("c", "c2");
    cluster.pass(5_000);
    cluster.fate = () => [1];
    cluster.report("a", "node_up", "c");
    cluster.report("c", "node_up", "a");
    cluster.pass(50);
    expect(keys(cluster, "a")).toEqual(["b", "c", "c2"]);
    expect(new Set(views(cluster).map(String)).size).toBe(1);
  });
});

test("a frozen node does not remove the presences of other nodes because of its own pause", async () => {
  const cluster = await met(["a", "b"]);
  cluster.track("a", "k");
  cluster.track("b", "l");
  cluster.pass(100);
  cluster.node("b").frozen = true;
  cluster.pass(100_000);
  expect(keys(cluster, "a")).toEqual(["k"]);
  const { length } = cluster.node("b").diffs;
  cluster.thaw("b");
  cluster.pass(3_000);
  expect(cluster.node("b").diffs).toHaveLength(length);
  expect([keys(cluster, "a"), keys(cluster, "b")]).toEqual([
    ["k", "l"],
    ["k", "l"],
  ]);
});

describe("a node that stops", () => {
  test("sends its last changes, and late messages do not restore its presences", async () => {
    const cluster = await met(["a", "b"]);
    cluster.track("a", "k");
    cluster.pass(100);
    // Answers and requests are on another topic, so they can arrive later.
    cluster.fate = (_from, to) => (to === "b" ? [1, 500] : [1]);
    cluster.track("a", "l");
    cluster.stop("a");
    cluster.pass(10);
    expect([keys(cluster, "b"), cluster.node("b").diffs.length]).toEqual([[], 3]);
    cluster.pass(40_000);
    expect([cluster.node("b").diffs.length, cluster.node("b").tracker.replicaCount]).toEqual([3, 0]);
  });

  test("removes its timers and topics", async () => {
    const cluster = await met(["a"]);
    const { adapter, tracker } = cluster.node("a");
    cluster.track("a", "k");
    cluster.stop("a");
    expect([cluster.clock.pending, adapter.subscribed.size]).toEqual([0, 0]);
    expect(tracker.topics.count("t")).toEqual({ keys: 1, metas: 1 });
  });
});

slowTest("the memory of a tracker does not grow when another node restarts often", async () => {
  const cluster = await met(["a"]);
  const a = cluster.node("a");
  for (let i = 0; i < 200; i++) {
    await cluster.start("b");
    cluster.track("b", `k${i}`);
    cluster.pass(50);
    cluster.kill("b");
  }
  expect([a.tracker.replicaCount, a.refs().length]).toEqual([1, 1]);
  cluster.pass(35_000);
  expect([a.tracker.replicaCount, a.refs().length]).toEqual([0, 0]);
});
