/**
 * An error's fields often hold secrets, such as the URL, headers and body of a failed request. So each value of the application passes
 * `withoutErrors` before it becomes JSON for a client, the store or the HTTP API.
 */

import { put } from "./json.js";

/** A deeper value may contain itself, so the quick check gives up. */
const QUICK_DEPTH_MAX = 32;

/** Also true for the errors of another realm, such as Node's own under Jest. */
export function isError(value: unknown): value is Error {
  if (!isObject(value)) return false;
  return value instanceof Object ? value instanceof Error : isForeignError(value);
}

/** Looks for that realm's `Error.prototype`. The tag of `toString` isn't enough, because classes such as `DOMException` change it. */
function isForeignError(value: object): boolean {
  for (let parent = Object.getPrototypeOf(value); parent !== null; parent = Object.getPrototypeOf(parent))
    if (
      Object.hasOwn(parent, "message") &&
      Object.getOwnPropertyDescriptor(parent, "name")?.value === "Error"
    )
      return true;

  return false;
}

/**
 * A value with the same JSON, except that each error has only its message and a string `code`. It's the value itself if nothing has to
 * change. Throws if the value contains itself.
 */
export function withoutErrors(value: unknown): unknown {
  return isObject(value) && !isHarmless(value, 0) ? convert(value, "", new Set()) : value;
}

/**
 * Whether JSON can write an object as it is. Nearly all payloads end here, so this does as little as it can. A replacer would double the
 * time of `JSON.stringify`.
 */
function isHarmless(value: object, depth: number): boolean {
  if (depth === QUICK_DEPTH_MAX) return false;

  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) {
      const item: unknown = value[index];
      if (typeof item === "object" && item !== null && !isHarmless(item, depth + 1)) return false;
    }
    return !("toJSON" in value);
  }

  if (hasToJson(value)) return value.toJSON === Date.prototype.toJSON && value instanceof Date;
  if (value.constructor !== Object) return !isError(value) && isHarmless(Object.values(value), depth + 1);

  // Twice as fast as `Object.values`, but it would call the enumerable getters of a class.
  for (const key in value) {
    // The object has this key. `Reflect.get` needs no cast, but is slower.
    const field: unknown = value[key as keyof object];
    if (typeof field === "object" && field !== null && !isHarmless(field, depth + 1)) return false;
  }
  return true;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function hasToJson(value: { readonly toJSON?: unknown }): value is { toJSON(key: string): unknown } {
  return typeof value.toJSON === "function";
}

/** Takes the steps of `JSON.stringify`, and copies only the lists and objects in which something changes. */
function convert(value: unknown, key: string | number, parents: Set<object>): unknown {
  const written = isObject(value) && hasToJson(value) && !isError(value) ? value.toJSON(String(key)) : value;
  if (!isObject(written)) return written;
  if (isError(written)) return publicPartOf(written, key, parents.size > 0);

  // The rows of an ORM come this way.
  if (written !== value && !hasToJson(written) && isHarmless(written, 0)) return written;
  if (parents.has(written)) throw new TypeError("it has a circular structure");

  parents.add(written);
  const converted = Array.isArray(written) ? convertItems(written, parents) : convertFields(written, parents);
  parents.delete(written);
  if (!hasToJson(converted)) return converted;

  // JSON calls `toJSON` only once, so the result's own must not run later.
  return Array.isArray(converted) ? [...converted] : { ...converted, toJSON: undefined };
}

function convertItems(list: readonly unknown[], parents: Set<object>): object {
  let copy: unknown[] | undefined;

  for (let index = 0; index < list.length; index++) {
    const item = list[index];
    const converted = convert(item, index, parents);
    if (Object.is(converted, item)) continue;

    copy ??= [...list];
    copy[index] = converted;
  }
  return copy ?? list;
}

function convertFields(object: object, parents: Set<object>): object {
  let copy: object | undefined;

  for (const key of Object.keys(object)) {
    // As above, the object has this key.
    const field: unknown = object[key as keyof object];
    const converted = convert(field, key, parents);
    if (Object.is(converted, field)) continue;

    copy ??= { ...object };
    put(copy, key, converted);
  }
  return copy ?? object;
}

/** `{ reason, code }`. A nested error is only its message if it has no code, or if it's itself the `reason`. */
function publicPartOf(
  error: Error & { readonly code?: unknown },
  key: string | number,
  isNested: boolean,
): unknown {
  // Some libraries copy a response's fields onto the error, so `message` can be an object.
  const reason = typeof error.message === "string" ? error.message : "";
  const { code } = error;

  if (isNested && key === "reason") return reason;
  if (typeof code === "string") return { reason, code };
  return isNested ? reason : { reason };
}
