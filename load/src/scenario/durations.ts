import parseDuration from "parse-duration";
import { type Reading, readNumber } from "../input.js";

const units = [
  "d|days?",
  "h|hrs?|hours?",
  "m|mins?|minutes?",
  "s|secs?|seconds?",
  "ms|milliseconds?",
  "[uµ]s",
];

/** `parse-duration` refuses almost nothing: it skips unknown units, and reads `1,5s` as 15 seconds. */
const form = new RegExp(`^${units.map((unit) => `(\\d*\\.?\\d+ ?(${unit}) ?)?`).join("")}$`);

/** Reads `250ms`, `10s`, `1m30s`, or a number of milliseconds. Undefined: a negative number, or a value of another type. */
export function durationMs(value: unknown): Reading | undefined {
  const ms = typeof value === "string" ? readDuration(value) : value;
  if (typeof ms === "string") return ms;
  return typeof ms === "number" && Number.isFinite(ms) && ms >= 0 ? ms : undefined;
}

function readDuration(text: string): Reading {
  const count = readNumber(text);
  if (typeof count === "number") return count;

  const ms = form.test(text.trim().toLowerCase()) ? parseDuration(text) : null;
  return ms ?? "use plain numbers, each with the unit d, h, m, s or ms, largest first";
}

/** Formats milliseconds with a suitable unit: `850 µs`, `12.3 ms`, `4.56 s`. */
export function formatMs(valueMs: number): string {
  if (!Number.isFinite(valueMs)) return "-";
  if (valueMs < 1) return `${Math.round(valueMs * 1_000)} µs`;
  // Above this value, three digits are rounded to 1,000.
  if (valueMs < 999.5) return `${valueMs.toPrecision(3)} ms`;
  return `${(valueMs / 1_000).toPrecision(3)} s`;
}
