import { isRecord } from "../shared/json.js";
import { namesOf } from "../shared/names-of.js";
import { isPromise } from "../shared/result.js";
import { invalid, rangeFault } from "./option-checks.js";
import { type OptionTable, optionTables, tokenTables } from "./option-tables.js";

type Given<Options> = { readonly [Name in keyof Options]?: unknown } | undefined;

interface Reading {
  readonly path?: string;
  /** Default: `endpoint_config_invalid`. */
  readonly error?: (message: string) => Error;
}

/** Returns the options of a group with defaults. Throws for unknown names, and for numbers out of range. */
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

/** In the wrong place, these are a mistake even without a value. */
const CHECKS = ["auth", "verifier", "permissions", "connect", "authorize"];

/** Throws for names that are not in the table: an ignored option may be the one that was meant to keep strangers out. */
export function checkNames(table: OptionTable<object>, given: unknown, reading: Reading = {}): void {
  const { path, error = invalid } = reading;
  if (!given) return;

  if (!isRecord(given) || isPromise(given)) {
    const names = Object.keys(table.defaults).join(", ");
    throw error(`${groupOf(table, path)} takes an object of options, not ${kindOf(given)}: ${names}`);
  }

  for (const [name, value] of Object.entries(given)) {
    if (Object.hasOwn(table.defaults, name)) continue;
    if (value === undefined && !CHECKS.includes(name)) continue;
    throw error(`${placeOf(table, name, path)} is not an option: use ${suggestionFor(table, name, path)}`);
  }
}

/** Like `checkNames`, for a function whose options have no table. The compiler checks that `names` is complete. */
export function checkOptionsOf<Options extends object>(
  group: string,
  given: Options | undefined,
  names: Record<keyof NoInfer<Options>, true>,
  error = invalid,
): void {
  checkNames({ group, defaults: names }, given, { error });
}

/** Adds the methods of a class for `checkNames`, where a misspelt one would leave a socket open. */
export function withInherited(options: object): object {
  if (!isRecord(options) || isPromise(options)) return options;

  const inherited = namesOf(Object.getPrototypeOf(options));
  return { ...Object.fromEntries(inherited.map((name) => [name, true])), ...options };
}

function kindOf(value: unknown): string {
  if (isPromise(value)) return "a promise";
  return Array.isArray(value) ? "a list" : `a ${typeof value}`;
}

function groupOf({ group }: OptionTable<object>, path: string | undefined): string {
  return path === undefined ? group : group.replace("[path]", () => `[${JSON.stringify(path)}]`);
}

function placeOf(table: OptionTable<object>, name: string, path: string | undefined): string {
  return table.group === "" ? name : `${groupOf(table, path)}.${name}`;
}

/** An option of one of these groups is easily written into another. */
const relatedTables: readonly OptionTable<object>[] = Object.values({ ...optionTables, ...tokenTables });

/** The same name in another group, a similar name in this group or in another, or all names of the group. */
function suggestionFor(table: OptionTable<object>, name: string, path: string | undefined): string {
  const others = relatedTables.includes(table) ? relatedTables : [];
  const names = Object.keys(table.defaults);

  const placesOf = (known: string): string => {
    const homes = others.filter(({ defaults }) => Object.hasOwn(defaults, known));
    // What is written beside a socket is meant for that socket, and not for the endpoint.
    const ofSocket = isOfSocket(table) ? homes.filter(isOfSocket) : [];

    return (ofSocket.length > 0 ? ofSocket : homes)
      .map((home) => placeOf(home, known, path) + (isAmbiguous(home) ? " of createEndpoint" : ""))
      .join(" or ");
  };
  const otherNames = others.flatMap(({ defaults }) => Object.keys(defaults));

  return (
    placesOf(name) ||
    nearestTo(name, names, 0.5) ||
    placesOf(nearestTo(name, otherNames, 0.8)) ||
    `one of ${names.join(", ")}`
  );
}

/** A socket has an `auth`, too. */
const isAmbiguous = ({ group }: OptionTable<object>): boolean => group === "" || group === "auth";

const isOfSocket = ({ group }: OptionTable<object>): boolean => group.startsWith("socket");

/** Empty if no name is more alike than `likenessMin`. */
function nearestTo(name: string, names: readonly string[], likenessMin: number): string {
  const [nearest] = names
    .map((known) => ({ known, likeness: likeness(known, name) }))
    .filter((one) => one.likeness > likenessMin)
    .sort((a, b) => b.likeness - a.likeness);
  return nearest?.known ?? "";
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
