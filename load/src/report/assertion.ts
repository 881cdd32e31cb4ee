import { findName, readNumber } from "../input.js";
import { durationMs } from "../scenario/durations.js";
import {
  type CounterName,
  counterNames,
  distributionStats,
  type LatencyName,
  latencyNames,
} from "./metrics.js";

/** The values that assertions can use. */
export type AssertionSubject =
  | { readonly counter: CounterName }
  | { readonly latency: LatencyName; readonly stat: (typeof distributionStats)[number] }
  | { readonly gauge: (typeof gaugeNames)[number] };

/** The values besides counters and latencies. */
export const gaugeNames = ["joined", "joinedAtEnd", "throughput"] as const;

/** A parsed assertion, such as `broadcast.p99 < 50ms`. */
export interface Assertion {
  readonly text: string;
  readonly subject: AssertionSubject;
  readonly compare: Comparison;
  /** Milliseconds if it is a latency. */
  readonly bound: number;
}

const comparisons = {
  "<": (a: number, b: number) => a < b,
  "<=": (a: number, b: number) => a <= b,
  ">": (a: number, b: number) => a > b,
  ">=": (a: number, b: number) => a >= b,
  "==": (a: number, b: number) => a === b,
  "!=": (a: number, b: number) => a !== b,
} as const;
type Comparison = keyof typeof comparisons;

export function holds({ compare, bound }: Assertion, value: number): boolean {
  return comparisons[compare](value, bound);
}

/** Other spellings of a comparison. */
const spellings: Readonly<Record<string, Comparison>> = {
  "=": "==",
  "===": "==",
  "≤": "<=",
  "≥": ">=",
  "≠": "!=",
};

/** Parses an assertion. Returns a text with the expected form if it is invalid. */
export function parseAssertion(text: string): Assertion | string {
  const [, name = "", sign = "", value = ""] = /^\s*([\w.]+)\s*([<>=!≤≥≠]+)\s*(.*?)\s*$/.exec(text) ?? [];
  if (name === "") return 'a condition such as "broadcast.p99 < 50ms" or "lost == 0"';
  const [known, subject] = subjectOf(name) ?? [];
  if (known === undefined || subject === undefined) {
    const stat = statOf(name);
    if (stat !== undefined)
      return `a latency name before ${name}: ${latencyNames.map((one) => `${one}.${stat}`).join(", ")}`;
    return `a counter (${counterNames.join(", ")}), ${gaugeNames.join(", ")}, or a latency (${latencyNames.join(", ")}) with one of .${distributionStats.join(" .")}`;
  }
  const compare = Object.keys(comparisons).find(
    (one): one is Comparison => one === (spellings[sign] ?? sign),
  );
  if (compare === undefined)
    return `one of ${Object.keys(comparisons).join(" ")} between the name and the value`;
  const isTime = "latency" in subject && subject.stat !== "count";
  const bound = isTime ? durationMs(value) : readNumber(value);
  if (typeof bound === "number") return { text: text.trim().replace(name, known), subject, compare, bound };
  const expected = isTime ? "a time such as 50ms after the comparison" : "a number after the comparison";
  return bound === undefined ? expected : `${expected}: ${bound}`;
}

const statOf = (name: string) => findName(name.replace(/^p99\.9$/i, "p999"), distributionStats);

/** The value that a name means, and its usual spelling. */
function subjectOf(name: string): [name: string, subject: AssertionSubject] | undefined {
  const counter = findName(name, counterNames);
  if (counter !== undefined) return [counter, { counter }];
  const gauge = findName(name, gaugeNames);
  if (gauge !== undefined) return [gauge, { gauge }];
  const [, first = "", rest = ""] = /^([^.]*)\.(.*)$/.exec(name) ?? [];
  const latency = findName(first, latencyNames);
  const stat = statOf(rest);
  return latency === undefined || stat === undefined
    ? undefined
    : [`${latency}.${rest.toLowerCase()}`, { latency, stat }];
}
