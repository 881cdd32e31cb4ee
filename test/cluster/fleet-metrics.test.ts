import { describe, expect, it } from "vitest";
import { fleetMetrics, sizingPolicy } from "../../src/cluster/fleet-metrics.js";
import type { NodeStage } from "../../src/cluster/node-report.js";
import type { NodeStatus } from "../../src/cluster/status-message.js";
import { metricsText } from "../../src/metrics/text.js";

const node = (name: string, connections: number, stage: NodeStage = "ready"): NodeStatus => ({
  name,
  stage,
  measuredAtMs: 0,
  balancer: undefined,
  connectsTotal: 0,
  values: { connections, eventLoop: 0 },
});
const sizing = sizingPolicy({ connections: { capacity: 100, target: 0.5 } });
const wanted = (...nodes: readonly NodeStatus[]) =>
  Number(/^simurgh_fleet_nodes_wanted (\d+)$/m.exec(metricsText(fleetMetrics(nodes, sizing, 0)))?.[1]);

describe("the metrics of a fleet", () => {
  it("have the text format of Prometheus", () => {
    const nodes = [node("a", 90), node("b", 90), node("c", 20, "draining")];
    expect(metricsText(fleetMetrics(nodes, sizing, 0))).toBe(
      [
        "# HELP simurgh_fleet_connections Connections of all nodes.",
        "# TYPE simurgh_fleet_connections gauge",
        "simurgh_fleet_connections 200",
        "# HELP simurgh_fleet_nodes Nodes that are not draining.",
        "# TYPE simurgh_fleet_nodes gauge",
        "simurgh_fleet_nodes 2",
        "# HELP simurgh_fleet_nodes_wanted Nodes that the load needs.",
        "# TYPE simurgh_fleet_nodes_wanted gauge",
        "simurgh_fleet_nodes_wanted 4",
        "",
      ].join("\n"),
    );
  });

  it("contain the number of nodes for the current load, without windows, steps or bounds", () => {
    expect(wanted(node("a", 10), node("b", 10), node("c", 10))).toBe(1);
    expect(wanted(node("a", 900))).toBe(18);
  });

  it("are empty without nodes, because an autoscaler would remove nodes at zero", () => {
    expect(metricsText(fleetMetrics([], sizing, 0))).toBe("");
  });

  it("cannot be configured with an invalid signal", () => {
    expect(() => sizingPolicy({ connections: { capacity: -1 } })).toThrow(
      /endpoint_config_invalid: fleet\.signals\.connections\.capacity must be/,
    );
  });
});
