import { gauge, type Metric } from "../metrics/text.js";
import { invalid } from "../options/option-checks.js";
import { decide } from "./autoscale/decide.js";
import type { AutoscalePolicy, AutoscalePolicyInput } from "./autoscale/policy.js";
import { readPolicy } from "./autoscale/read-policy.js";
import type { NodeStatus } from "./status-message.js";

/** The totals of the fleet, which every node reports. Autoscalers read them. `nodes`: empty for a node without others. */
export function fleetMetrics(
  nodes: readonly NodeStatus[],
  sizing: AutoscalePolicy,
  nowMs: number,
): readonly Metric[] {
  // Without a fleet there are no samples: a zero would make an autoscaler remove nodes.
  if (nodes.length === 0) return [];
  const { current, desired } = decide(sizing, { nodes, nowMs }).decision;
  const connections = nodes.reduce((sum, { values }) => sum + (values?.connections ?? 0), 0);
  return [
    gauge("simurgh_fleet_connections", "Connections of all nodes.", connections),
    gauge("simurgh_fleet_nodes", "Nodes that are not draining.", current),
    gauge("simurgh_fleet_nodes_wanted", "Nodes that the load needs.", desired),
  ];
}

/** The policy behind `simurgh_fleet_nodes_wanted`, without a delay: KEDA and HPA have their own. Throws `endpoint_config_invalid` for signals that cannot work. */
export function sizingPolicy(signals: AutoscalePolicyInput["signals"]): AutoscalePolicy {
  const { policy, problems } = readPolicy({ signals, maxNodes: 1_000, scaleInDelayMs: 0 });
  if (problems.length === 0) return policy;
  throw invalid(problems.map((problem) => `fleet.${problem}`).join("; "));
}
