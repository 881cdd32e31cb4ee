/**
 * V8 keeps an object with many keys as a hash table, and sorts its keys for each spread, `Object.keys` and `Object.entries`. That takes
 * ten times as long as reading its values. The containers of a state never change, so their keys are listed once.
 */

import { type Json, type JsonObject, put } from "../../shared/json.js";

export const LARGE_FROM_KEYS = 500;

const keysOfLarge = new WeakMap<object, readonly string[]>();

/** The object MUST never change. */
export function keysOf(object: JsonObject): readonly string[] {
  return keysOfLarge.get(object) ?? rememberKeys(object, Object.keys(object));
}

/** `keys` MUST be what `Object.keys` would return. */
export function rememberKeys(object: object, keys: readonly string[]): readonly string[] {
  if (keys.length >= LARGE_FROM_KEYS) keysOfLarge.set(object, keys);
  return keys;
}

function isLarge(object: JsonObject): boolean {
  return keysOf(object).length >= LARGE_FROM_KEYS;
}

/** A writable copy of an object of a state. */
export function copyObject(object: JsonObject): Record<string, Json> {
  return isLarge(object) ? fill({}, keysOf(object), (key) => object[key]) : { ...object };
}

/** Adds many keys to an object. Those without a value are left out. */
export function fill<Value>(
  object: Record<string, Value>,
  keys: readonly string[],
  valueAt: (key: string, index: number) => Value | undefined,
): Record<string, Value> {
  // Without a prototype, an object is a hash table from the start, which is three times as fast to fill. And `__proto__` is a key.
  Object.setPrototypeOf(object, null);

  keys.forEach((key, index) => {
    const value = valueAt(key, index);
    if (value !== undefined) object[key] = value;
  });
  return Object.setPrototypeOf(object, Object.prototype);
}

/** A new object of a state. `keys` are in the order of `Object.keys`. Those without a value are left out. */
export function frozenObjectOf(keys: readonly string[], values: readonly (Json | undefined)[]): JsonObject {
  const object: Record<string, Json> = {};

  if (keys.length < LARGE_FROM_KEYS) {
    for (let index = 0; index < keys.length; index++)
      if (values[index] !== undefined) put(object, keys[index] ?? "", values[index]);
  } else {
    fill(object, keys, (_key, index) => values[index]);
    if (!values.includes(undefined)) rememberKeys(object, keys);
  }
  return Object.freeze(object);
}

/** JavaScript puts keys that could be the index of a list first, in rising order. */
export function sortsItself(key: string): boolean {
  return /^(0|[1-9]\d{0,9})$/.test(key) && Number(key) < 2 ** 32 - 1;
}
