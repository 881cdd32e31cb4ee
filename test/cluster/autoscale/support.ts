import type { AutoscaleDecision } from "../../../src/cluster/autoscale/decide.js";
import { type AutoscalePolicy, policyDefaults } from "../../../src/cluster/autoscale/policy.js";
import type { NodeReport, NodeStage, SignalValues } from "../../../src/cluster/node-report.js";

/** A policy for connections: a capacity of 100, a target of 50, and no delay. */
export function policyOf(given: Partial<AutoscalePolicy> = {}): AutoscalePolicy {
  return {
    ...policyDefaults,
    minNodes: 1,
    maxNodes: 20,
    signals: { connections: { capacity: 100, target: 0.5 } },
    scaleInDelayMs: 0,
    ...given,
  };
}

/** A node measured at 0 ms. */
export function node(name: string, values?: SignalValues, stage: NodeStage = "ready"): NodeReport {
  return values === undefined ? { name, stage } : { name, stage, measuredAtMs: 0, values };
}

/** Ready nodes `n0`, `n1` … with these connections. */
export function fleet(...connections: readonly number[]): NodeReport[] {
  return connections.map((count, at) => node(`n${at}`, { connections: count }));
}

/** The parts of a decision that a table compares. */
export function outcome({ desired, next }: AutoscaleDecision) {
  return { desired, next };
}
