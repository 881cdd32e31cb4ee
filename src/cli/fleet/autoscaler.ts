import { type AutoscaleHistory, decide } from "../../cluster/autoscale/decide.js";
import type { AutoscalePolicy } from "../../cluster/autoscale/policy.js";
import { SustainedLoad } from "../../cluster/autoscale/sustained-load.js";
import type { Cancel } from "../../shared/clock.js";
import { systemClock } from "../../system/clock.js";
import type { NodeOutput } from "./node-process.js";
import { type ScalableFleet, scaleFleet } from "./scale.js";

export interface AutoscalerOptions extends NodeOutput {
  readonly fleet: ScalableFleet;
  /** Its `signals` apply only if no node reports any. */
  readonly policy: AutoscalePolicy;
  readonly drainMsMax: number;
  /** While it returns true, the fleet does not change. */
  readonly isPaused: () => boolean;
}

/** The interval at which nodes report their load. */
const periodMs = 1_000;

/** Adds and drains nodes once a second, according to the policy. Returns a function that ends this. */
export function startAutoscaler(options: AutoscalerOptions): Cancel {
  const { fleet, policy, drainMsMax: limitMs, isPaused, out, err } = options;
  const load = new SustainedLoad();
  let history: AutoscaleHistory | undefined;
  /** The last error, which is logged once. */
  let failure = "";

  return systemClock.every(periodMs, () => {
    const reports = fleet.nodes.map((node) => node.report());
    load.record(reports);
    if (isPaused()) return;

    const nodes = reports.map((report) => load.of(report));
    // The newest node has the options of the latest deploy.
    const signals = fleet.nodes.findLast((node) => node.signals !== undefined)?.signals ?? policy.signals;
    const decided = decide({ ...policy, signals }, { nowMs: systemClock.monotonic(), nodes }, history);
    history = decided.history;

    const { current, next, recommendations } = decided.decision;
    if (next === current) return;

    const usages = recommendations.map(({ signal, usage }) => `${signal} ${percent(usage)}`).join(", ");
    out(`autoscale ${current} -> ${next} nodes (usage: ${usages})`);
    scaleFleet(fleet, next, { limitMs, progress: () => {} }).catch(({ message }: Error) => {
      if (message !== failure) err(`autoscale failed: ${message}`);
      failure = message;
    });
  });
}

function percent(share: number | undefined): string {
  return share === undefined ? "unknown" : `${Math.round(share * 100)} %`;
}
