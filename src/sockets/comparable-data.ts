/** Turns assigns into JSON that differs whenever their data does. */

import { types } from "node:util";

/** These limit the work for each connection. */
const VALUES_MAX = 10_000;
const DEPTH_MAX = 100;

/** A value may hide a difference. The message has its path, and never its content. */
export class IncomparableError extends Error {}

/** `path` names `root` in errors. Throws `IncomparableError`, or what a getter or `toJSON` throws. */
export function comparableData(root: unknown, path: string, dates: "count" | "ignore"): unknown {
  const ancestors: object[] = [];
  let count = 0;

  function convert(value: unknown, at: string): unknown {
    if (++count > VALUES_MAX || ancestors.length > DEPTH_MAX)
      throw new IncomparableError(`${path} is too large, at ${at}`);
    if (typeof value === "function") throw new IncomparableError(`${at} is a function`);

    if (typeof value !== "object" || value === null) return convertPrimitive(value);
    if (types.isDate(value)) return dates === "count" ? `date ${value.getTime()}` : "date";
    if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
    if (ancestors.includes(value)) return `cycle ${ancestors.indexOf(value)}`;

    ancestors.push(value);
    const isList = Array.isArray(value) || value instanceof Set || value instanceof Map;
    const data = isList
      ? Array.from<unknown, unknown>(value, (item, index) => convert(item, `${at}[${index}]`))
      : Object.fromEntries(fieldsOf(value, at).map(([key, field]) => [key, convert(field, `${at}.${key}`)]));
    ancestors.pop();
    return data;
  }

  return convert(root, path);
}

/** JSON drops symbols, and writes `null` for `NaN` and `Infinity`. */
function convertPrimitive(value: unknown): unknown {
  const isLost = typeof value === "symbol" || (typeof value === "number" && !Number.isFinite(value));
  return isLost ? String(value) : value;
}

/**
 * An ORM keeps its own machinery in a row: in fields that aren't enumerable, or that `toJSON` leaves out. Of those, only primitives count.
 */
function fieldsOf(value: object, path: string): [key: string, field: unknown][] {
  const isInstance = ![Object.prototype, null].includes(Object.getPrototypeOf(value));
  const { toJSON } = Object(value);
  const hasJson = isInstance && typeof toJSON === "function";

  const fields = Reflect.ownKeys(value).flatMap((key): [string, unknown][] => {
    const { enumerable, value: field } = Object.getOwnPropertyDescriptor(value, key) ?? {};
    if (enumerable && !hasJson) return [[String(key), Reflect.get(value, key)]];
    return Object(field) === field ? [] : [[String(key), field]];
  });
  if (hasJson) return [...fields, ["toJSON()", toJSON.call(value)]];

  if (isInstance && (fields.length === 0 || hasPrivateFields(value)))
    throw new IncomparableError(`${path} is an instance that hides its data`);
  return fields;
}

/** Only the source of a class tells. */
function hasPrivateFields(instance: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(instance);
  return (
    prototype !== null && (String(prototype.constructor).includes("this.#") || hasPrivateFields(prototype))
  );
}
