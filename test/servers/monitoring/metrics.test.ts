import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, it } from "vitest";
import { connectChannels } from "../../support/clients/channel-client.js";
import { deployText } from "../../support/deployment/files.js";
import { type MeasuredEndpoint, startMeasured } from "../../support/monitoring/metrics.js";
import { requireServer } from "../../support/servers.js";

const promtool = requireServer("promtool");

/**
 * Expects that, in 30 minutes with one sample each, only this alert fires. `firing`: its first and last minute; undefined if it never
 * fires.
 */
function expectAlert(
  alert: string,
  series: Readonly<Record<string, string>>,
  firing?: readonly number[],
): void {
  const [first = Number.POSITIVE_INFINITY, last = first] = firing ?? [];
  const sample = { labels: `{alertname="Simurgh${alert}"}`, value: 1 };
  // Versions of Prometheus differ in whether a range includes its beginning.
  const minutes = [...Array(30).keys()].filter((minute) => minute !== last + 1);

  const test = {
    interval: "1m",
    input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
    promql_expr_test: minutes.map((minute) => ({
      expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: `${minute}m`,
      exp_samples: minute >= first && minute <= last ? [sample] : [],
    })),
  };
  const rules = fileURLToPath(new URL("../../../deploy/grafana/alerts.yaml", import.meta.url));
  const input = JSON.stringify({ rule_files: [rules], tests: [test] });

  const { status, stderr } = spawnSync("sh", ["-c", `cat | ${promtool.path} test rules /dev/stdin`], {
    input,
  });
  expect([status, String(stderr)]).toEqual([0, ""]);
}

/** The series of one node, from the values of each metric. */
function seriesOf(instance: string, metrics: Readonly<Record<string, string>>): Record<string, string> {
  const labels = `{job="chat",instance="${instance}"}`;
  return Object.fromEntries(Object.entries(metrics).map(([name, values]) => [name + labels, values]));
}

const always = "1x30";
/** Five minutes of values, and ten of failed scrapes. */
const gap = "1x4 stale _x9 1x15";
const outage = "1x4 0x9 1x15";
const healthy = seriesOf("n1", { simurgh_ready: always });

describe.skipIf(promtool.missing)("Prometheus", () => {
  let node: MeasuredEndpoint | undefined;
  afterAll(() => node?.endpoint.stop());

  it("accepts the metrics with their names and units", async () => {
    node = await startMeasured();
    const client = await connectChannels(node.port);
    await client.join("room:a");
    await client.send("1", "2", "room:a", "say", {});
    await client.next();
    const input = await node.metrics();
    const { status, stdout, stderr } = spawnSync(promtool.path, ["check", "metrics"], { input });
    expect([status, String(stdout), String(stderr)]).toEqual([0, "", ""]);
  });

  // Each series is one node, with a sample every minute. `firing`: the first and the last minute of the alert.
  it.each([
    { alert: "TasksWait", metric: "tasks_waiting", series: ["0x30", "0 7x9 0x19"], firing: [6, 10] },
    { alert: "TasksWait", metric: "tasks_waiting", series: ["0 900x3 0x25"] },
    { alert: "WorkGivenUp", metric: "given_up_total", series: ["0x30", "0 0 1x28"], firing: [2, 15] },
    { alert: "WorkGivenUp", metric: "given_up_total", series: ["4x10 0x19"] },
    { alert: "TimersLate", metric: "late_timers_total", series: ["0x30", "0+1x15 15x14"], firing: [11, 18] },
    { alert: "TimersLate", metric: "late_timers_total", series: ["0 0 500x28"] },
    { alert: "WorkOverdue", metric: "overdue_seconds", series: ["0x30", "0+60x10 0x19"], firing: [7, 10] },
    { alert: "WorkOverdue", metric: "overdue_seconds", series: ["40x30", "40x30", "3600 0x29"] },
  ])("fires $alert only in time, if at all, for $series", ({ alert, metric, series, firing }) => {
    const ofNodes = series.map((values, n) => [`simurgh_rooms_${metric}{instance="n${n}"}`, values]);
    expectAlert(alert, { ...healthy, ...Object.fromEntries(ofNodes) }, firing);
  });

  it.each([
    ["is stopped", { up: outage }, { simurgh_ready: gap }],
    ["has no ready node", { up: always }, { simurgh_ready: outage }],
  ])("fires FleetDown for a fleet that %s", (_, target, node) => {
    expectAlert("FleetDown", { ...seriesOf("127.0.0.1:4100", target), ...seriesOf("n1", node) }, [7, 14]);
  });

  it.each([
    ["is a target, and dies", { up: outage, simurgh_ready: gap }, [7, 14]],
    ["is a target, and restarts", { up: "1x4 0 1x24", simurgh_ready: "1x4 stale 1x24" }, undefined],
    ["is drained, and stays a target", { up: "1x4 0x25", simurgh_ready: "1x3 0 stale" }, undefined],
    ["is removed from the targets", { up: "1x4 0 stale", simurgh_ready: "1x4 stale" }, undefined],
    ["is a target of another program", { up: outage }, undefined],
    ["dies under simurgh up", { simurgh_node_up: outage, simurgh_ready: gap }, [7, 14]],
    [
      "restarts under simurgh up",
      { simurgh_node_up: "1x4 0 1x24", simurgh_ready: "1x4 stale 1x24" },
      undefined,
    ],
    ["drains under simurgh up", { simurgh_node_up: "1x4 stale", simurgh_ready: "1x4 0x9 stale" }, undefined],
  ])("fires NodeDown only in time, if at all, for a node that %s", (_, node, firing) => {
    expectAlert("NodeDown", { ...healthy, ...seriesOf("n2", node) }, firing);
  });

  it.each([
    ["runs, and is no longer scraped", "2x30", [10, 14]],
    ["has left the fleet", "2x5 1x8 2x15", undefined],
  ])("fires NodesNotScraped only in time, if at all, for a node that %s", (_, nodes, firing) => {
    const first = seriesOf("n1", { simurgh_ready: always, simurgh_fleet_nodes: nodes });
    expectAlert("NodesNotScraped", { ...first, ...seriesOf("n2", { simurgh_ready: gap }) }, firing);
  });

  it.each([
    ["every other minute", "1 2 1 2 1 2 1 2 1 2 1+1x20", [10, 29]],
    ["three times, as in a change of the secret", "1 2 1 2 1 2 1+1x24", undefined],
  ])("fires NodeRestarts only in time, if at all, for a node that restarts %s", (_, cpu, firing) => {
    expectAlert(
      "NodeRestarts",
      seriesOf("n1", { simurgh_ready: always, simurgh_cpu_seconds_total: cpu }),
      firing,
    );
  });

  it("fires ConnectsFail if clients give up while they wait", () => {
    const connects = { 'simurgh_connects_total{result="abandoned"}': "0+60x30" };
    expectAlert("ConnectsFail", { ...healthy, ...connects }, [6, 29]);
  });

  it("accepts the alert rules and the expressions of the Grafana dashboard", () => {
    const { panels } = JSON.parse(deployText("grafana/dashboard.json"));
    const targets = panels.flatMap((panel: { targets?: readonly { expr: string }[] }) => panel.targets ?? []);
    const rules = targets.map(({ expr }: { expr: string }, index: number) => ({
      record: `panel${index}`,
      expr: expr.replaceAll("$__rate_interval", "1m").replaceAll("$instance", ".*"),
    }));
    expect(rules.length).toBeGreaterThan(15);
    // promtool opens /dev/stdin as a file. This fails for the socket that Node passes, but not for a pipe.
    const command = `cat | ${promtool.path} check rules /dev/stdin`;
    for (const input of [
      deployText("grafana/alerts.yaml"),
      JSON.stringify({ groups: [{ name: "all", rules }] }),
    ]) {
      const { status, stderr } = spawnSync("sh", ["-c", command], { input });
      expect([status, String(stderr)]).toEqual([0, ""]);
    }
  });
});
