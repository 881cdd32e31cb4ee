import { findName, type Reading, readNumber } from "../input.js";
import { isRecord, type Json } from "../json.js";
import { durationMs, formatMs } from "./durations.js";

/** An invalid field of a scenario. */
export interface FieldFault {
  /** Its path, such as `topics.perClient`. */
  readonly path: string;
  readonly expected: string;
  /** The given value. */
  readonly found: string;
}

/** Formats a value, shortened. */
export function shown(value: unknown): string {
  if (value === undefined) return "nothing";
  const text = typeof value === "function" ? "a function" : (JSON.stringify(value) ?? String(value));
  return text.length > 60 ? `${text.slice(0, 57)}…` : text;
}

/** What the fields of a scenario add to while they are read. */
export interface Findings {
  readonly faults: FieldFault[];
  /** Values that may not mean what was intended. */
  readonly warnings: string[];
}

/** Reads the fields of an object and collects the errors. `null` counts as missing. */
export class Fields {
  readonly #values: Readonly<Record<string, unknown>>;
  readonly #path: string;
  readonly #findings: Findings;

  constructor(value: unknown, path: string, findings: Findings, known: readonly string[]) {
    this.#path = path;
    this.#findings = findings;
    const { faults } = findings;
    if (!isRecord(value)) {
      this.#values = {};
      faults.push({ path: path === "" ? "the scenario" : path, expected: "an object", found: shown(value) });
      return;
    }
    const values: Record<string, unknown> = {};
    this.#values = values;
    for (const [name, item] of Object.entries(value)) {
      const field = findName(name, known);
      if (field === undefined) {
        faults.push({ path: this.#at(name), expected: `one of ${known.join(", ")}`, found: `${name}` });
      } else if (field in values) {
        faults.push({ path: this.#at(name), expected: `${field} once`, found: `it twice, as ${name}` });
      } else values[field] = item;
    }
  }

  #at(name: string): string {
    return this.#path === "" ? name : `${this.#path}.${name}`;
  }

  /** Reports an invalid field. `reading`: how to correct it, if it is a message. */
  fault(name: string, expected: string, reading?: Reading): void {
    const why = typeof reading === "string" ? `: ${reading}` : "";
    this.#findings.faults.push({
      path: this.#at(name),
      expected,
      found: `${shown(this.#values[name])}${why}`,
    });
  }

  /** For a text that's sent as it is. The warning doesn't repeat it, because it can be a token. */
  #warnIfPadded(name: string, text: string): void {
    if (text !== text.trim())
      this.#findings.warnings.push(`${this.#at(name)} begins or ends with whitespace`);
  }

  raw(name: string): unknown {
    return this.#values[name];
  }

  has(name: string): boolean {
    return (this.#values[name] ?? undefined) !== undefined;
  }

  /** The fields of a nested object. */
  within(name: string, known: readonly string[]): Fields {
    return new Fields(this.#values[name] ?? {}, this.#at(name), this.#findings, known);
  }

  /** The fields of each object in a list. */
  each(name: string, known: readonly string[]): Fields[] {
    const list = this.#values[name] ?? [];
    if (!Array.isArray(list)) {
      this.fault(name, "a list");
      return [];
    }
    return list.map((item, i) => new Fields(item, `${this.#at(name)}[${i}]`, this.#findings, known));
  }

  /** A number in a range. */
  number(name: string, fallback: number, min: number, max: number, whole = false): number {
    const given = this.#values[name] ?? fallback;
    const value = typeof given === "string" ? readNumber(given, whole) : given;
    const fits = typeof value === "number" && value >= min && value <= max;
    if (fits && (!whole || Number.isInteger(value))) return value;
    const expected = `a ${whole ? "whole " : ""}number from ${min} to ${max}`;
    this.fault(name, expected, typeof value === "string" ? value : undefined);
    return fallback;
  }

  /** A part of all, as a number from 0 to 1 or as a percentage. */
  share(name: string, fallback: number): number {
    const given = this.#values[name] ?? fallback;
    const [, percent] = typeof given === "string" ? (/^([^%]+)%\s*$/.exec(given) ?? []) : [];
    const value = typeof given === "string" ? readNumber(percent ?? given) : given;
    const share = percent !== undefined && typeof value === "number" ? value / 100 : value;
    if (typeof share === "number" && share >= 0 && share <= 1) return share;
    this.fault(
      name,
      "a number from 0 to 1, or a percentage such as 5%",
      typeof share === "string" ? share : undefined,
    );
    return fallback;
  }

  /** A duration, in milliseconds. */
  duration(name: string, fallbackMs: number, minMs = 0): number {
    const given = this.#values[name] ?? fallbackMs;
    const ms = durationMs(given);
    const hasUnit = typeof given === "string" && /[a-z:]/i.test(given);
    if (typeof ms === "number" && ms >= minMs) {
      if (!hasUnit && this.has(name) && ms > 0 && ms < 1_000) {
        const text = `${this.#at(name)}: ${given} means ${formatMs(ms)}. Write ${given}s for seconds, or ${given}ms.`;
        this.#findings.warnings.push(text);
      }
      return ms;
    }
    const expected = `a time such as 250ms, 10s or 1m30s${minMs > 0 ? `, at least ${minMs}ms` : ""}`;
    const isShort = typeof ms === "number" && !hasUnit;
    this.fault(
      name,
      expected,
      isShort ? `without a unit, it is in milliseconds; write ${given}s for seconds` : ms,
    );
    return fallbackMs;
  }

  /** A text that is not empty. */
  text(name: string, fallback: string): string {
    const value = this.#values[name] ?? fallback;
    if (typeof value !== "string" || value === "") {
      this.fault(name, "a text");
      return fallback;
    }

    this.#warnIfPadded(name, value);
    return value;
  }

  flag(name: string, fallback: boolean): boolean {
    const value = this.#values[name] ?? fallback;
    if (typeof value === "boolean") return value;
    const word = typeof value === "string" ? findName(value, ["true", "false"]) : undefined;
    if (word !== undefined) return word === "true";
    this.fault(name, "true or false");
    return fallback;
  }

  /** One of several texts. */
  choice<T extends string>(name: string, fallback: T, choices: readonly T[]): T {
    const value = this.#values[name] ?? fallback;
    const found = typeof value === "string" ? findName(value, choices) : undefined;
    if (found !== undefined) return found;
    this.fault(name, `one of ${choices.join(", ")}`);
    return fallback;
  }

  /** A list of texts, or a single text. */
  texts(name: string): string[] {
    const value = this.#values[name] ?? [];
    const list: unknown[] = Array.isArray(value) ? value : [value];
    const texts = list.filter((item): item is string => typeof item === "string" && item !== "");
    if (texts.length !== list.length) this.fault(name, "a string or a list of strings");
    return texts;
  }

  /** The lines of a text, or of a list of texts, such as those of a file. */
  lines(name: string): string[] {
    const value = this.#values[name] ?? [];
    const list: unknown[] = Array.isArray(value) ? value : [value];
    if (!list.every((item) => typeof item === "string")) this.fault(name, "a string or a list of strings");

    const lines = list.flatMap((item) => String(item).split(/[\r\n]/)).flatMap((line) => line.trim() || []);
    if (this.has(name) && lines.length === 0) this.#findings.warnings.push(`${this.#at(name)} is empty`);
    return lines;
  }

  /** An object whose values are texts. Numbers and booleans are written as texts. */
  record(name: string): Record<string, string> {
    const value = this.#values[name] ?? {};
    const entries: [string, unknown][] = isRecord(value) ? Object.entries(value) : [];
    const isText = ([, item]: [string, unknown]) => ["string", "number", "boolean"].includes(typeof item);
    if (!isRecord(value) || !entries.every(isText)) {
      this.fault(name, "an object of texts");
      return {};
    }

    for (const [key, item] of entries) {
      this.#warnIfPadded(`${name}.${JSON.stringify(key)}`, key);
      this.#warnIfPadded(`${name}.${key}`, String(item));
    }
    return Object.fromEntries(entries.map(([key, item]) => [key, String(item)]));
  }

  /** Any JSON value. */
  json(name: string, fallback: Json): Json {
    const value = this.#values[name] ?? fallback;
    if (isJson(value)) return value;
    this.fault(name, "plain data");
    return fallback;
  }
}

function isJson(value: unknown): value is Json {
  if (value === null || ["string", "number", "boolean"].includes(typeof value)) return true;
  if (Array.isArray(value)) return value.every(isJson);
  return typeof value === "object" && Object.values(value).every(isJson);
}
