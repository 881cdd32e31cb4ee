import type { Journal, Stall } from "./journal.js";
import type { Outcome } from "./run.js";
import type { Violation } from "./scene.js";

/** The guarantees hold while the nodes without a fault are busy for up to this time. */
const stallMsMax = 2_000;

const examplesPerKind = 3;
const stallsShown = 5;

/** `starved`: a promise was broken, but the machine was too busy for its conditions. Such a run proves nothing. */
export type Verdict = "held" | "FAILED" | "starved";

export function verdictOf(violations: readonly Violation[], stalls: readonly Stall[]): Verdict {
  if (violations.length === 0) return "held";

  // A stall explains only what went wrong after it.
  const firstAtMs = Math.min(...violations.map(({ atMs }) => atMs));
  const isStarved = stalls.some(({ fromMs, durationMs }) => durationMs > stallMsMax && fromMs <= firstAtMs);
  return isStarved ? "starved" : "FAILED";
}

/** Whether the machine was too busy for the conditions of the guarantees. Faults and traffic were then not as planned. */
export function wasOverloaded({ stalls }: Journal): boolean {
  return stalls.some(({ durationMs }) => durationMs > stallMsMax);
}

/** One line, for every run. */
export function headlineOf({ plan, journal, violations, summary }: Outcome): string {
  const verdict = verdictOf(violations, journal.stalls);
  const setups = plan.setups
    .map(({ name, role }) => (role === "store" || role === "database" ? `${role} ${name}` : name))
    .join(" and ");
  const faults = plan.faults.map(({ name }) => name).join(", ") || "no faults";
  const longestStallMs = Math.max(0, ...journal.stalls.map(({ durationMs }) => durationMs));
  const seconds = Math.round((Date.now() - journal.startedAtMs) / 1_000);

  const facts = [
    `${plan.workload.name} on ${plan.nodes} nodes with ${setups}`,
    faults,
    summary,
    `${seconds} s`,
  ];
  if (longestStallMs > 0) facts.push(`longest stall ${longestStallMs} ms`);
  return `seed ${plan.seed} ${verdict}: ${facts.join("; ")}`;
}

/** The faults, the longest stalls and examples of the violations, by their times. */
export function timelineOf(journal: Journal, violations: readonly Violation[]): string[] {
  const stalls = journal.stalls
    .toSorted((a, b) => b.durationMs - a.durationMs)
    .slice(0, stallsShown)
    .map(({ process, fromMs, durationMs }) => ({
      atMs: fromMs,
      text: `(${process} stalls for ${durationMs} ms)`,
    }));

  const kinds = new Set(violations.map(({ kind }) => kind));
  const examples = [...kinds].flatMap((kind) => {
    const all = violations.filter((one) => one.kind === kind).toSorted((a, b) => a.atMs - b.atMs);
    return all.slice(0, examplesPerKind).map(({ atMs, text }, index) => ({
      atMs,
      text: `! ${kind} (${index + 1} of ${all.length}): ${text}`,
    }));
  });

  return [...journal.notes, ...stalls, ...examples]
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ atMs, text }) => `${new Date(atMs).toISOString().slice(11, 23)} ${text}`);
}
