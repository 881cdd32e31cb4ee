import { readFileSync } from "node:fs";
import { counter, gauge, type Metric, metricsText } from "../metrics/text.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { loopTimes } from "./process-load.js";

/** The version of this package; "unknown" in a bundle, which has no package.json beside it. */
function packageVersion(): string {
  try {
    const { version }: { version?: unknown } = JSON.parse(
      readFileSync(new URL("../../package.json", import.meta.url), "utf8"),
    );
    return String(version);
  } catch {
    return "unknown";
  }
}

const { bun } = process.versions;
/** The versions of this package and of the runtime. */
export const build = {
  version: packageVersion(),
  runtime: bun === undefined ? `node ${process.versions.node}` : `bun ${bun}`,
};

const readLoop = loopTimes();

export function processMetrics(longestTurnMs: number): readonly Metric[] {
  const { user, system } = process.cpuUsage();
  return [
    gauge("simurgh_build_info", "Always 1. The labels contain the versions.", [{ labels: build, value: 1 }]),
    counter("simurgh_cpu_seconds_total", "CPU time of the process.", (user + system) / 1e6),
    gauge("simurgh_resident_memory_bytes", "Resident memory of the process.", process.memoryUsage.rss()),
    counter(
      "simurgh_event_loop_active_seconds_total",
      "Time for which the event loop was busy. Its rate is the event loop utilization.",
      readLoop().active / 1_000,
    ),
    gauge(
      "simurgh_event_loop_longest_turn_seconds",
      "Longest turn of the event loop in the last 30 to 60 s.",
      longestTurnMs / 1_000,
    ),
  ];
}

export function metricsAnswer(metrics: readonly Metric[]): HttpAnswer {
  const headers = { "content-type": "text/plain; version=0.0.4; charset=utf-8" };
  return { status: 200, headers, body: metricsText(metrics) };
}
