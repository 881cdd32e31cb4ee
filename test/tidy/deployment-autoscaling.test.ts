import type { IScaledObject } from "@kubernetes-models/keda/keda.sh/v1alpha1/ScaledObject";
import type { IPodMonitor } from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PodMonitor";
import type { IDeployment } from "kubernetes-models/apps/v1/Deployment";
import type { IHorizontalPodAutoscaler } from "kubernetes-models/autoscaling/v2/HorizontalPodAutoscaler";
import type { IService } from "kubernetes-models/v1/Service";
import { describe, expect, it } from "vitest";
import { fleetMetrics, sizingPolicy } from "../../src/cluster/fleet-metrics.js";
import { manifest } from "../support/deployment/files.js";

const keda = manifest<IScaledObject>("ScaledObject", "chat", "keda/scaled-object.yaml").spec;
const hpa = manifest<IHorizontalPodAutoscaler>("HorizontalPodAutoscaler", "chat", "hpa/autoscaler.yaml").spec;
const deployment = manifest<IDeployment>("Deployment", "chat", "base/deployment.yaml").spec;
const labels = deployment?.selector.matchLabels;

const node = {
  name: "n1@test",
  stage: "ready",
  measuredAtMs: 0,
  balancer: undefined,
  connectsTotal: 0,
} as const;
const fleet = fleetMetrics([{ ...node, values: {} }], sizingPolicy(undefined), 0);
const metrics = fleet.map(({ name }) => name);

describe("the autoscaling metric", () => {
  it("is read by KEDA at the health port, through a separate service", () => {
    const { url = "", format, valueLocation } = keda.triggers[0]?.metadata ?? {};
    const { hostname, port, pathname } = new URL(url);
    const service = manifest<IService>("Service", "chat-metrics", "keda/metrics-service.yaml");
    expect(hostname).toBe(`${service.metadata?.name}.chat.svc.cluster.local`);
    expect(service.spec).toEqual({
      selector: labels,
      ports: [{ name: "health", port: Number(port), targetPort: "health" }],
    });
    expect([pathname, format]).toEqual(["/metrics", "prometheus"]);
    expect(metrics).toContain(valueLocation);
  });

  it("is read by Prometheus at the health port, and from there by the HorizontalPodAutoscaler", () => {
    const monitor = manifest<IPodMonitor>("PodMonitor", "chat", "hpa/pod-monitor.yaml");
    expect(monitor.spec?.podMetricsEndpoints).toMatchObject([{ port: "health", path: "/metrics" }]);
    expect(metrics).toContain(hpa?.metrics?.[0]?.external?.metric.name);
  });

  it("has a target of 1 for each replica", () => {
    expect(keda.triggers[0]).toMatchObject({ metricType: "AverageValue", metadata: { targetValue: "1" } });
    expect(hpa?.metrics?.[0]?.external?.target).toEqual({ type: "AverageValue", averageValue: "1" });
  });

  it("does not shrink the fleet if it is missing", () => {
    expect(keda.fallback).toMatchObject({ behavior: "currentReplicasIfHigher" });
  });
});

describe("the size of the Deployment", () => {
  it.each([
    ["KEDA", keda.advanced?.horizontalPodAutoscalerConfig?.behavior],
    ["the HorizontalPodAutoscaler", hpa?.behavior],
  ])("shrinks with %s by one node at a time, with enough time to drain", (_who, behavior) => {
    const { policies = [], stabilizationWindowSeconds } = behavior?.scaleDown ?? {};
    expect(policies.map(({ type, value }) => [type, value])).toEqual([["Pods", 1]]);
    const graceS = deployment?.template.spec?.terminationGracePeriodSeconds ?? Number.POSITIVE_INFINITY;
    expect(policies[0]?.periodSeconds).toBeGreaterThanOrEqual(graceS);
    expect(stabilizationWindowSeconds).toBeGreaterThanOrEqual(300);
  });
});
