/** Turns assigns into JSON that differs whenever their data does. */

import { types } from "node:util";

/** These limit the work for each connection. */
const VALUES_MAX = 10_000;
const DEPTH_MAX = 100;

/** Those of Mongoose and Sequelize. */
const ORM_FIELDS = /^(\$|_options$|_previousDataValues$)/;

/** A value may hide a difference. The message has its path, and never its content. */
export class IncomparableError extends Error {}

/** `path` names `root` in errors. Throws `IncomparableError`, or what a getter or `toJSON` throws. */
export function comparableData(root: unknown, path: string, dates: "count" | "ignore"): unknown {
  const ancestors: object[] = [];
  /** An ORM reaches each row in several ways. */
  const converted = new Map<object, unknown>();
  let count = 0;

  /** `isMachinery`: the value is in one of a row's `ORM_FIELDS`. What can't be compared there belongs to the ORM. */
  function convert(value: unknown, at: string, isMachinery: boolean): unknown {
    if (++count > VALUES_MAX || ancestors.length > DEPTH_MAX)
      throw new IncomparableError(`${path} is too large, at ${at}`);
    if (typeof value === "function" && !isMachinery) throw new IncomparableError(`${at} is a function`);

    if (typeof value !== "object" || value === null) return convertPrimitive(value);
    if (types.isDate(value)) return dates === "count" ? `date ${value.getTime()}` : "date";
    if (types.isRegExp(value)) return String(value);
    if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
    if (ancestors.includes(value)) return `cycle ${ancestors.indexOf(value)}`;

    // Other data must compare as equal whether it's shared or copied.
    if (converted.has(value) && (isMachinery || isRow(value))) return converted.get(value);

    ancestors.push(value);
    const data = convertContainer(value, at, isMachinery);
    ancestors.pop();
    if (!isMachinery) converted.set(value, data);
    return data;
  }

  function convertContainer(value: object, at: string, isMachinery: boolean): unknown {
    if (Array.isArray(value) || value instanceof Set || value instanceof Map)
      return Array.from<unknown, unknown>(value, (item, index) =>
        convert(item, `${at}[${index}]`, isMachinery),
      );

    const isOtherInstance = isInstance(value) && !isRow(value);
    // An ORM's own instances lead to its connections.
    const fields = fieldsOf(value, isOtherInstance && isMachinery);

    if (isOtherInstance && !isMachinery && hidesData(value))
      throw new IncomparableError(`${at} is an instance that hides its data`);

    const isOfOrm = (key: string) => isMachinery || (isRow(value) && ORM_FIELDS.test(key));
    // The row's own data comes first, so that the machinery finds it converted.
    fields.sort(([one], [other]) => Number(isOfOrm(one)) - Number(isOfOrm(other)));

    const data = fields.map(([key, field]) => [key, convert(field, `${at}.${key}`, isOfOrm(key))]);
    if (isRow(value)) data.push(["toJSON()", convert(value.toJSON(), `${at}.toJSON()`, isMachinery)]);
    return Object.fromEntries(data);
  }

  return convert(root, path, false);
}

function isInstance(value: object): boolean {
  return ![Object.prototype, null].includes(Object.getPrototypeOf(value));
}

function isRow(value: object): value is { toJSON(): unknown } {
  return isInstance(value) && typeof Object(value).toJSON === "function";
}

/** JSON drops symbols, and writes `null` for `NaN` and `Infinity`. */
function convertPrimitive(value: unknown): unknown {
  if (typeof value === "function") return undefined;

  const isLost = typeof value === "symbol" || (typeof value === "number" && !Number.isFinite(value));
  return isLost ? String(value) : value;
}

/** Of the fields that aren't enumerable, only primitives count, because ORMs keep their machinery there. */
function fieldsOf(value: object, onlyPrimitives: boolean): [key: string, field: unknown][] {
  return Reflect.ownKeys(value).flatMap((key): [string, unknown][] => {
    const { enumerable, value: field } = Object.getOwnPropertyDescriptor(value, key) ?? {};
    if (enumerable && !onlyPrimitives) return [[String(key), Reflect.get(value, key)]];
    return Object(field) === field ? [] : [[String(key), field]];
  });
}

/** As written, as compilers replace them, or in a `WeakMap`. */
const PRIVATE_FIELD = /this\.#|private_?(field|get|add)|\.[gs]et\(this[,)]/i;

/** A promise has no named field, but async hooks give it some with symbols. */
function hidesData(instance: object): boolean {
  return Object.getOwnPropertyNames(instance).length === 0 || hasPrivateFields(instance);
}

/** Only the source of a class tells. */
function hasPrivateFields(instance: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(instance);
  return (
    prototype !== null && (PRIVATE_FIELD.test(String(prototype.constructor)) || hasPrivateFields(prototype))
  );
}
