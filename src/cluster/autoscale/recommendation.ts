import { type NodeReport, type SignalName, signalNames } from "../node-report.js";
import type { AutoscalePolicy, SignalTarget } from "./policy.js";

export interface Recommendation {
  readonly signal: SignalName;
  /** Number of nodes before the policy's limits. */
  readonly nodes: number;
  /** Mean share of the capacity in use. Undefined: no node reported this signal. */
  readonly usage: number | undefined;
}

/** Computes a recommendation for each signal of the policy. Draining nodes are ignored. */
export function recommend(
  policy: AutoscalePolicy,
  fleet: readonly NodeReport[],
  nowMs: number,
): readonly Recommendation[] {
  const members = fleet.filter(({ stage }) => stage !== "draining");
  return signalNames.flatMap((signal) => {
    const target = policy.signals[signal];
    return target === undefined ? [] : [recommendationOf(signal, target, members, nowMs)];
  });
}

/** The fleet keeps its size while the usage deviates from the target by at most this share. */
const tolerance = 0.1;

/**
 * The formula of Kubernetes' HorizontalPodAutoscaler: `desired = ceil(current * usage / target)`. Nodes without a
 * measurement count as idle when the fleet grows. When there is one, the fleet does not shrink.
 */
function recommendationOf(
  signal: SignalName,
  { capacity, target }: SignalTarget,
  members: readonly NodeReport[],
  nowMs: number,
): Recommendation {
  const ready = members.filter(({ stage }) => stage === "ready");
  const usagesOf = (nodes: readonly NodeReport[]) =>
    nodes.flatMap((node) => usageOf(node, signal, capacity, nowMs) ?? []);
  const usages = usagesOf(members);
  const isMeasured = usages.length > 0 && usagesOf(ready).length === ready.length;
  const total = usages.reduce((sum, usage) => sum + usage, 0);
  const usage = usages.length === 0 ? undefined : total / usages.length;

  const current = Math.max(1, members.length);
  const deviation = total / target / current - 1;
  const keepsSize = Math.abs(deviation) <= tolerance || (deviation < 0 && !isMeasured);
  // The sum of shares has rounding errors: 3.0000000001 means 3.
  const nodes = keepsSize ? current : Math.max(1, Math.ceil(total / target - 1e-9));
  return { signal, nodes, usage };
}

/** Older measurements are ignored. */
const ageMaxMs = 30_000;

/** The share of its capacity that a node uses. Undefined: the measurement is missing, too old or invalid. */
function usageOf(
  { values, measuredAtMs }: NodeReport,
  signal: SignalName,
  capacity: number,
  nowMs: number,
): number | undefined {
  const value = values?.[signal];
  if (value === undefined || measuredAtMs === undefined || nowMs - measuredAtMs > ageMaxMs) return undefined;
  return value >= 0 ? value / capacity : undefined;
}
