import { describe, expect, it } from "vitest";
import { type AutoscaleHistory, decide } from "../../../src/cluster/autoscale/decide.js";
import { type AutoscalePolicy, policyDefaults } from "../../../src/cluster/autoscale/policy.js";
import type { NodeReport } from "../../../src/cluster/node-report.js";
import { fleet, node, outcome, policyOf } from "./support.js";

function once(policy: AutoscalePolicy, nodes: readonly NodeReport[]) {
  return outcome(decide(policy, { nowMs: 0, nodes }).decision);
}

describe("the autoscaler", () => {
  it.each([
    ["adds nodes if there are too many connections", fleet(90, 90), 4, 4],
    ["rounds the number of nodes up", fleet(51, 51, 51, 51, 51), 5, 5],
    ["keeps the number of nodes within the tolerance", fleet(54, 54), 2, 2],
    ["removes one node at a time", fleet(20, 10, 15), 1, 2],
    ["starts at least minNodes", [], 1, 1],
    ["starts no more than maxNodes", fleet(...Array<number>(20).fill(90)), 20, 20],
  ])("%s", (_name, nodes, desired, next) => {
    expect(once(policyOf(), nodes)).toEqual({ desired, next });
  });

  it("uses the highest recommendation", () => {
    const policy = policyOf({
      signals: { connections: { capacity: 100, target: 0.5 }, eventLoop: { capacity: 1, target: 0.5 } },
    });
    const nodes = [
      node("a", { connections: 10, eventLoop: 0.9 }),
      node("b", { connections: 10, eventLoop: 0.9 }),
    ];
    expect(once(policy, nodes).desired).toBe(4);
  });
});

describe("the autoscaler with starting or draining nodes", () => {
  it("counts starting nodes", () => {
    const nodes = [
      ...fleet(90, 90),
      node("new", undefined, "starting"),
      node("newer", undefined, "starting"),
    ];
    expect(once(policyOf(), nodes)).toEqual({ desired: 4, next: 4 });
  });

  it("ignores draining nodes", () => {
    const nodes = [...fleet(50, 50), node("old", { connections: 900 }, "draining")];
    expect(once(policyOf(), nodes)).toEqual({ desired: 2, next: 2 });
  });

  it("removes no node while another one drains", () => {
    const nodes = [...fleet(10, 10), node("old", { connections: 5 }, "draining")];
    expect(once(policyOf(), nodes)).toEqual({ desired: 1, next: 2 });
  });

  it("starts new nodes while another one drains", () => {
    const nodes = [...fleet(90, 90), node("old", { connections: 5 }, "draining")];
    expect(once(policyOf(), nodes).next).toBe(4);
  });
});

describe("the autoscaler with missing or invalid measurements", () => {
  const full = { connections: 90 };
  it.each([
    ["missing", node("b")],
    ["stale", { ...node("b", { connections: 0 }), measuredAtMs: -60_000 }],
    ["negative", node("b", { connections: -1_000_000 })],
    ["not a number", node("b", { connections: Number.NaN })],
  ])("removes no node while a measurement is %s", (_name, bad) => {
    const found = once(policyOf(), [node("a", { connections: 1 }), bad, node("c", { connections: 1 })]);
    expect(found).toEqual({ desired: 3, next: 3 });
  });

  it("treats nodes without a measurement as idle when it adds nodes", () => {
    expect(once(policyOf(), [node("a", full), node("b", full), node("c")])).toMatchObject({ desired: 4 });
    expect(once(policyOf(), [node("a", full), node("b"), node("c")])).toEqual({ desired: 3, next: 3 });
  });

  it("keeps the number of nodes without any measurement", () => {
    expect(once(policyOf(), [node("a"), node("b")])).toEqual({ desired: 2, next: 2 });
  });
});

describe("the autoscaler with scaleInDelayMs", () => {
  function run(policy: AutoscalePolicy, steps: readonly (readonly [atMs: number, connections: number[]])[]) {
    let history: AutoscaleHistory | undefined;
    return steps.map(([nowMs, connections]) => {
      const nodes = fleet(...connections).map((one) => ({ ...one, measuredAtMs: nowMs }));
      const decided = decide(policy, { nowMs, nodes }, history);
      history = decided.history;
      return outcome(decided.decision);
    });
  }

  it("removes no node before the delay has passed since its start", () => {
    const decisions = run(policyOf({ scaleInDelayMs: 60_000 }), [
      [0, [10, 10]],
      [59_999, [10, 10]],
      [60_000, [10, 10]],
    ]);
    expect(decisions.map(({ desired }) => desired)).toEqual([2, 2, 1]);
  });

  it("removes nodes down to the largest recommendation within the delay", () => {
    const decisions = run(policyOf({ scaleInDelayMs: 60_000 }), [
      [0, [10, 10, 10]],
      [50_000, [49, 49, 1]],
      [70_000, [10, 10, 10]],
      [111_000, [10, 10, 10]],
    ]);
    expect(decisions.map(({ desired }) => desired)).toEqual([3, 3, 2, 1]);
  });

  it("waits a fifth of the delay after a drain", () => {
    const decisions = run(policyOf({ scaleInDelayMs: 60_000 }), [
      [0, [10, 10, 10]],
      [60_000, [10, 10, 10]],
      [71_999, [10, 10]],
      [72_000, [10, 10]],
    ]);
    expect(decisions.map(({ next }) => next)).toEqual([3, 2, 2, 1]);
  });
});

it("the autoscaler keeps one node with the default policy and little load", () => {
  expect(once(policyDefaults, fleet(1)).desired).toBe(1);
});
