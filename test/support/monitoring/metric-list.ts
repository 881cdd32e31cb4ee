import { nodeUpMetric } from "../../../src/cli/fleet/health-port.js";
import { fleetMetrics, sizingPolicy } from "../../../src/cluster/fleet-metrics.js";
import { listMetrics } from "../../../src/endpoint/endpoint-metrics.js";
import type { Metric } from "../../../src/metrics/text.js";
import { socket } from "../../../src/sockets/socket-definition.js";
import { processMetrics } from "../../../src/system/process-metrics.js";
import { startNode } from "../channels/node.js";

/** Every metric that a node or `simurgh up` can report. */
export async function allMetrics(): Promise<readonly Metric[]> {
  const { core } = await startNode(socket());
  const status = {
    name: "n1",
    stage: "ready",
    measuredAtMs: 0,
    balancer: undefined,
    connectsTotal: 0,
  } as const;
  const fleet = fleetMetrics([{ ...status, values: {} }], sizingPolicy(undefined), 0);
  const metrics = [...listMetrics(core), ...processMetrics(0), ...fleet, nodeUpMetric(true)];
  await core.stop();
  return metrics;
}
