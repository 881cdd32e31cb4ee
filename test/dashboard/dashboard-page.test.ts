import { afterEach, describe, expect, it, vi } from "vitest";
import type { NodeDetails } from "../../src/dashboard/protocol.js";
import { Fleet } from "../../src/dashboard/web/fleet.js";

afterEach(() => vi.useRealTimers());

const report = (startedAtMs: number, ok = 0): NodeDetails => ({
  ...{
    name: "n1",
    version: "",
    startedAtMs,
    canResume: false,
    rooms: [],
    slowTopics: [],
    blockingHandlers: [],
  },
  totals: { connects: { ok }, joins: {}, closes: {}, limits: {}, messages: {} },
});

describe("the changes of the dashboard", () => {
  const figures = (atMs: number, names: readonly string[]) => {
    const nodes = names.map((name) => ({ name, stage: "ready" as const, measuredAtMs: atMs }));
    return { atMs, monotonicMs: atMs, nodes };
  };

  it("count a node that has died as missing, but not one that was drained", () => {
    const fleet = new Fleet();
    const before = figures(1, ["stays", "dies"]);
    fleet.update({ ...before, nodes: [...before.nodes, { name: "replaced", stage: "draining" }] });
    expect(fleet.countExpected()).toBe(3);

    fleet.update(figures(2, ["stays"]));
    expect(fleet.countExpected()).toBe(2);
  });

  it("have one line for a node that comes back, and one for a restart that was not seen", () => {
    const fleet = new Fleet();
    fleet.update(figures(1, ["n1", "n2"]));
    expect(fleet.report(report(1))).toBe(false);
    expect(fleet.update(figures(2, ["n2"]))).toEqual(["n1 is gone"]);
    expect(fleet.update(figures(3, ["n1", "n2"]))).toEqual(["n1 has joined"]);
    expect(fleet.report(report(2))).toBe(false);
    expect(fleet.report(report(3))).toBe(true);
  });
});

describe("the totals of the dashboard", () => {
  it("have those of rooms, also beside a node that reports none", () => {
    const fleet = new Fleet();
    const { totals, ...node } = report(1);
    fleet.report({ ...node, totals });
    fleet.report({ ...node, name: "n2", totals: { ...totals, rooms: { conflicts: 2 } } });

    expect(fleet.totals("rooms").by.get("conflicts")?.total).toBe(2);
  });

  it("do not fall when a node restarts", () => {
    vi.useFakeTimers();
    const fleet = new Fleet();
    const totals = [report(1, 40), report(1, 50), report(2, 3), report(2, 5), report(3, 1)].map((one) => {
      fleet.report(one);
      return fleet.totals("connects").by.get("ok")?.total;
    });
    expect(totals).toEqual([40, 50, 53, 55, 56]);
  });
});
