import type { LogFields, Logger } from "../shared/logger.js";
import { invalid, rangeFault } from "./option-checks.js";
import { type OptionTable, optionTables } from "./option-tables.js";

type Given<Options> = { readonly [Name in keyof Options]?: unknown } | undefined;

interface Reading {
  /** Logs unknown names, which are ignored. Default: they are refused. */
  readonly logger?: Pick<Logger, "warn">;
  readonly path?: string;
  /** Default: `endpoint_config_invalid`. */
  readonly error?: (message: string) => Error;
}

/** Keeps the warnings of a definition, which has no logger, for the endpoints that use it. */
export class LateWarnings {
  readonly #all: (readonly [message: string, fields: LogFields | undefined])[] = [];

  warn(message: string, fields?: LogFields): void {
    this.#all.push([message, fields]);
  }

  logTo(logger: Logger): void {
    for (const [message, fields] of this.#all) logger.warn(message, fields);
  }
}

/** Returns the options of a group with defaults. Throws for numbers out of range. */
export function readOptions<Options extends object>(
  table: OptionTable<Options>,
  given: Given<Options>,
  reading: Reading = {},
): Options {
  checkNames(table, given, reading);

  const { defaults, range = [1], ranges } = table;
  const { path, error = invalid } = reading;
  const options = { ...defaults };
  for (const [name, byDefault] of Object.entries(defaults)) {
    const value = Reflect.get(Object(given), name) ?? byDefault;
    if (typeof byDefault === "number") {
      // The name is one of the defaults, so it is a key of the options.
      const fault = rangeFault(value, ranges?.[name as keyof Options] ?? range);
      if (fault !== undefined) throw error(`${placeOf(table, name, path)} ${fault}`);
    }
    Reflect.set(options, name, value);
  }
  return options;
}

/**
 * Reports names that are not in the table. An object with a class may have more fields: the callbacks among the options are called
 * on it.
 */
export function checkNames<Options extends object>(
  table: OptionTable<Options>,
  given: Given<Options>,
  { logger, path, error = invalid }: Reading,
): void {
  const isPlainObject = (given?.constructor ?? Object) === Object;
  if (!isPlainObject) return;

  for (const [name, value] of Object.entries(given ?? {})) {
    if (value === undefined || Object.hasOwn(table.defaults, name)) continue;

    const message = `${placeOf(table, name, path)} is not an option`;
    const fix = `use ${suggestionFor(table, name, path)}`;
    if (logger === undefined) throw error(`${message}: ${fix}`);
    logger.warn(message, { fix });
  }
}

function placeOf({ group }: OptionTable<object>, name: string, path: string | undefined): string {
  const place = path === undefined ? group : group.replace("[path]", () => `[${JSON.stringify(path)}]`);
  return place === "" ? name : `${place}.${name}`;
}

/** The same name in another group, a similar name, or all names of the group. */
function suggestionFor(table: OptionTable<object>, name: string, path: string | undefined): string {
  const tables: readonly OptionTable<object>[] = Object.values(optionTables);
  const others = tables.includes(table) ? tables.filter(({ defaults }) => Object.hasOwn(defaults, name)) : [];
  const places = others.map((other) =>
    other.group === "" ? `${name} of createEndpoint` : placeOf(other, name, path),
  );
  if (places.length > 0) return places.join(" or ");

  const names = Object.keys(table.defaults);
  const [nearest] = names
    .map((known) => ({ known, likeness: likeness(known, name) }))
    .filter((one) => one.likeness > 0.5)
    .sort((a, b) => b.likeness - a.likeness);
  return nearest?.known ?? `one of ${names.join(", ")}`;
}

/** The share of letters and pairs of letters that two names have in common, from 0 to 1. */
function likeness(a: string, b: string): number {
  const grams = gramsOf(a);
  const unmatched = gramsOf(b);
  const total = grams.length + unmatched.length;

  let shared = 0;
  for (const gram of grams) {
    const index = unmatched.indexOf(gram);
    if (index < 0) continue;
    unmatched.splice(index, 1);
    shared++;
  }
  return (2 * shared) / total;
}

/** The letters of a name, and its pairs of letters. A pair ends with a dot, so that the last one differs from the last letter. */
const gramsOf = (name: string): string[] =>
  [...name.toLowerCase()].flatMap((letter, at, letters) => [letter, `${letter}${letters[at + 1] ?? ""}.`]);
