import parseDuration from "parse-duration";
import { type Reading, readNumber } from "../../shared/input.js";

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

/** Reads `250ms`, `10s` or `1m30s`, in milliseconds. A number without a unit counts `bareMs` milliseconds. */
export function readDuration(text: string, bareMs = 1): Reading {
  const count = readNumber(text);
  if (typeof count === "number") return count * bareMs;

  const ms = form.test(text.trim().toLowerCase()) ? parseDuration(text) : null;
  return ms ?? "use plain numbers, each with the unit d, h, m, s or ms, largest first";
}
