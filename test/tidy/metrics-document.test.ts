import { beforeAll, describe, expect, it } from "vitest";
import type { Metric } from "../../src/metrics/text.js";
import { deployText } from "../support/deployment/files.js";
import { allMetrics } from "../support/monitoring/metric-list.js";
import { readText } from "./repository.js";

let metrics: readonly Metric[] = [];
beforeAll(async () => {
  metrics = await allMetrics();
});

describe("docs/metrics.md", () => {
  it("lists every metric, and no other, with its type", () => {
    const rows = [...readText("docs/metrics.md").matchAll(/^\| `(simurgh_\w+)` \| (\w+) \|/gm)];
    expect(rows.map(([, name, type]) => ({ name, type }))).toEqual(
      metrics.map(({ name, type }) => ({ name, type })),
    );
  });
});

describe("deploy/grafana", () => {
  it.each(["dashboard.json", "alerts.yaml"])("uses only existing metrics in %s", (file) => {
    const used = deployText(`grafana/${file}`).match(/simurgh_\w+/g) ?? [];
    const names = new Set(used.map((name) => name.replace(/_(bucket|sum|count)$/, "")));
    expect(names.size).toBeGreaterThan(3);
    expect([...names].filter((name) => !metrics.some((metric) => metric.name === name))).toEqual([]);
  });

  it("shows every metric except the ones in this list", () => {
    const dashboard = deployText("grafana/dashboard.json");
    const missing = metrics.map(({ name }) => name).filter((name) => !dashboard.includes(name));
    expect(missing).toEqual([
      "simurgh_buffered_bytes",
      "simurgh_history_bytes",
      "simurgh_resumes_total",
      "simurgh_dropped_late_broadcasts_total",
      "simurgh_engine_nodes",
      "simurgh_presence_channels",
      "simurgh_rooms_dead_versions",
      "simurgh_build_info",
      "simurgh_fleet_connections",
      "simurgh_node_up",
    ]);
  });

  it("has dashboard panels within 24 columns and without overlaps", () => {
    const { panels } = JSON.parse(deployText("grafana/dashboard.json"));
    const cells = panels.flatMap(
      ({ gridPos: { x, y, w, h } }: { gridPos: Record<"x" | "y" | "w" | "h", number> }) => {
        expect(x + w).toBeLessThanOrEqual(24);
        return Array.from({ length: w * h }, (_, n) => `${x + (n % w)} ${y + Math.floor(n / w)}`);
      },
    );
    expect(new Set(cells).size).toBe(cells.length);
    expect(new Set(panels.map(({ id }: { id: number }) => id)).size).toBe(panels.length);
  });
});
