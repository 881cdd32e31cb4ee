import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type AutoscaleHistory, decide } from "../../../src/cluster/autoscale/decide.js";
import { fleet, node, policyOf } from "./support.js";

const loads = fc.array(fc.integer({ min: 0, max: 900 }), { minLength: 1, maxLength: 12 });

const policies = fc
  .record({
    minNodes: fc.integer({ min: 1, max: 5 }),
    more: fc.integer({ min: 0, max: 10 }),
  })
  .map(({ more, ...rest }) => policyOf({ ...rest, maxNodes: rest.minNodes + more }));

describe("the autoscaler with any load", () => {
  it("keeps the number of nodes between minNodes and maxNodes, or moves it towards them", () => {
    fc.assert(
      fc.property(policies, loads, (policy, connections) => {
        const { decision } = decide(policy, { nowMs: 0, nodes: fleet(...connections) });
        const { current, desired } = decision;
        expect(desired).toBeGreaterThanOrEqual(Math.min(current, policy.minNodes));
        expect(desired).toBeLessThanOrEqual(Math.max(current, policy.maxNodes));
      }),
    );
  });

  it("never recommends fewer nodes for more load", () => {
    fc.assert(
      fc.property(
        policies,
        loads,
        fc.nat(12),
        fc.integer({ min: 1, max: 90 }),
        (policy, connections, at, extra) => {
          const more = connections.map((count, index) =>
            index === at % connections.length ? count + extra : count,
          );
          const desiredFor = (counts: readonly number[]) =>
            decide(policy, { nowMs: 0, nodes: fleet(...counts) }).decision.desired;
          expect(desiredFor(more)).toBeGreaterThanOrEqual(desiredFor(connections));
        },
      ),
    );
  });

  it("removes no node while a ready node has no measurement", () => {
    fc.assert(
      fc.property(policies, loads, (policy, connections) => {
        const nodes = [...fleet(...connections), node("unmeasured")];
        const { decision } = decide(policy, { nowMs: 0, nodes });
        expect(decision.desired).toBeGreaterThanOrEqual(Math.min(decision.current, policy.maxNodes));
      }),
    );
  });

  it("keeps the number of nodes while the load is constant", () => {
    fc.assert(
      fc.property(policies, fc.integer({ min: 0, max: 900 }), (policy, load) => {
        const next = (size: number) =>
          decide(policy, { nowMs: 0, nodes: fleet(...Array<number>(size).fill(load / size)) }).decision
            .desired;
        let size = 1;
        for (let step = 0; step < 5; step++) size = next(size);
        expect(next(size)).toBe(size);
      }),
    );
  });

  it("keeps at most 40 entries of history", () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 900 }), { maxLength: 300 }), (series) => {
        let history: AutoscaleHistory | undefined;
        const policy = policyOf({ scaleInDelayMs: 300_000 });
        for (const [at, load] of series.entries()) {
          const nodes = fleet(load, load).map((one) => ({ ...one, measuredAtMs: at * 1_000 }));
          history = decide(policy, { nowMs: at * 1_000, nodes }, history).history;
          expect(history.largest.length).toBeLessThanOrEqual(40);
        }
      }),
      { numRuns: 30 },
    );
  });
});
