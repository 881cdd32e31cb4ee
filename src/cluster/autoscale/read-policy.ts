import { findName, type Reading, readNumber } from "../../shared/input.js";
import { isRecord } from "../../shared/json.js";
import { type SignalName, signalNames } from "../node-report.js";
import { type AutoscalePolicy, policyDefaults, type SignalTarget } from "./policy.js";

/**
 * Checks the content of a policy file, and adds defaults. The policy is valid if there are no `problems`. `readMs` reads a duration
 * that is given as a string.
 */
export function readPolicy(
  given: unknown,
  readMs: (text: string) => Reading = readNumber,
): {
  readonly policy: AutoscalePolicy;
  /** One for each invalid field: its path, and what is expected. */
  readonly problems: readonly string[];
} {
  const problems: string[] = [];

  const section = (value: unknown, field: string, known: readonly string[]) => {
    if (!isRecord(value)) {
      problems.push(`${field} must be an object`);
      return {};
    }

    const fields: Record<string, unknown> = {};
    for (const [given, item] of Object.entries(value)) {
      const name = findName(given, known);
      const path = field === "policy" ? given : `${field}.${given}`;
      if (name === undefined) problems.push(`${path} is unknown; use one of ${known.join(", ")}`);
      else fields[name] = item;
    }
    return fields;
  };

  const number = (given: unknown, field: string, least: number, most: number, isWhole = true): number => {
    const read = field.endsWith("Ms") ? readMs : (text: string) => readNumber(text, isWhole);
    const value = typeof given === "string" ? read(given) : given;
    const fits = typeof value === "number" && value >= least && value <= most;
    if (fits && (!isWhole || Number.isInteger(value))) return value;

    const why = typeof value === "string" ? `; ${value}` : "";
    problems.push(`${field} must be a ${isWhole ? "whole " : ""}number from ${least} to ${most}${why}`);
    return least;
  };

  const readSignals = (source: unknown): AutoscalePolicy["signals"] => {
    const signals: { [Name in SignalName]?: SignalTarget } = {};
    const known = section(source, "signals", signalNames);
    for (const signal of signalNames) {
      if (known[signal] === undefined) continue;

      const field = `signals.${signal}`;
      const one = section(known[signal], field, ["capacity", "target"]);
      const { capacity, target } = { capacity: 0, target: 0.7, ...policyDefaults.signals[signal], ...one };
      signals[signal] = {
        capacity: number(capacity, `${field}.capacity`, 0.001, Number.MAX_SAFE_INTEGER, false),
        target: number(target, `${field}.target`, 0.01, 1, false),
      };
    }

    if (Object.keys(signals).length === 0)
      problems.push(`signals must name at least one of ${signalNames.join(", ")}`);
    return signals;
  };

  const { signals, ...numbers } = section(given, "policy", Object.keys(policyDefaults));
  const all = { ...policyDefaults, ...numbers };
  const minNodes = number(all.minNodes, "minNodes", 1, 1_000);
  const policy = {
    minNodes,
    maxNodes: number(all.maxNodes, "maxNodes", minNodes, 1_000),
    scaleInDelayMs: number(all.scaleInDelayMs, "scaleInDelayMs", 0, 3_600_000),
    signals: signals === undefined ? policyDefaults.signals : readSignals(signals),
  };
  return { policy, problems };
}
