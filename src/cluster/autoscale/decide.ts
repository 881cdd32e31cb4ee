import type { NodeReport } from "../node-report.js";
import type { AutoscalePolicy } from "./policy.js";
import { type Recommendation, recommend } from "./recommendation.js";

export interface AutoscaleDecision {
  /** Number of nodes that are starting or ready. */
  readonly current: number;
  /** Number of nodes that the fleet should have. */
  readonly desired: number;
  /** The size to change to now: the fleet shrinks by one node at a time. */
  readonly next: number;
  readonly recommendations: readonly Recommendation[];
}

export interface AutoscaleHistory {
  /** Recommendations in the delay for scale-in, without those that a later one exceeds. The first is the largest. */
  readonly largest: readonly { readonly atMs: number; readonly nodes: number }[];
  readonly drainedAtMs: number;
}

/** Decides how the fleet changes, and returns the history for the next decision. `nowMs` is from a monotonic clock. */
export function decide(
  policy: AutoscalePolicy,
  { nowMs, nodes }: { readonly nowMs: number; readonly nodes: readonly NodeReport[] },
  before?: AutoscaleHistory,
) {
  const { minNodes, maxNodes, scaleInDelayMs } = policy;
  const current = nodes.filter(({ stage }) => stage !== "draining").length;
  const recommendations = recommend(policy, nodes, nowMs);
  const wanted = Math.max(...recommendations.map((one) => one.nodes));

  // The current size counts as a recommendation, which delays the first scale-in.
  const { largest, drainedAtMs } = before ?? {
    largest: [{ atMs: nowMs, nodes: current }],
    drainedAtMs: Number.NEGATIVE_INFINITY,
  };
  const recent = largest.filter((old) => old.nodes > wanted && old.atMs > nowMs - scaleInDelayMs);
  // A larger recent recommendation keeps nodes, but adds none.
  const recentlyNeeded = Math.min(current, recent[0]?.nodes ?? wanted);
  const steady = Math.max(wanted, recentlyNeeded);
  const desired = Math.min(Math.max(steady, minNodes), maxNodes);

  const isDraining = nodes.some(({ stage }) => stage === "draining");
  // The clients of the last drained node need time to settle before the next one is drained.
  const isPaused = isDraining || nowMs - drainedAtMs < scaleInDelayMs / 5;
  const next = Math.max(desired, isPaused ? current : current - 1);

  const decision: AutoscaleDecision = { current, desired, next, recommendations };
  const history: AutoscaleHistory = {
    largest: [...recent, { atMs: nowMs, nodes: wanted }],
    drainedAtMs: next < current ? nowMs : drainedAtMs,
  };
  return { decision, history };
}
