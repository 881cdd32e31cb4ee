/**
 * V8 keeps an object with many keys as a hash table, and sorts its keys for each spread, `Object.keys` and `Object.entries`. That takes
 * ten times as long as reading its values. The containers of a state never change, so their keys are listed once.
 */

import { type Json, type JsonObject, put } from "../../shared/json.js";
import type { Container } from "./plain-json.js";

const LARGE_FROM_KEYS = 500;

const keysOfLarge = new WeakMap<Container, readonly string[]>();

/** The object MUST never change. */
export function keysOf(object: JsonObject): readonly string[] {
  const known = keysOfLarge.get(object);
  if (known !== undefined) return known;

  const keys = Object.keys(object);
  if (keys.length >= LARGE_FROM_KEYS) keysOfLarge.set(object, keys);
  return keys;
}

/** A writable copy of a container of a state. */
export function shallowCopy(container: Container): Container {
  // `slice` is a hundred times slower for a frozen list.
  if (Array.isArray(container)) return Array.from(container);

  const keys = keysOfLarge.get(container);
  return keys === undefined ? { ...container } : objectOf(keys, (key) => Reflect.get(container, key));
}

/** Freezes a copy of `original` in which only values have changed. */
export function freezeCopy(copy: Container, original: Container): Container {
  const keys = keysOfLarge.get(original);
  if (keys !== undefined) keysOfLarge.set(copy, keys);
  return Object.freeze(copy);
}

/** A new object of a state. `keys` are in the order of `Object.keys`. Those without a value are left out. */
export function frozenObjectOf(keys: readonly string[], values: readonly (Json | undefined)[]): JsonObject {
  const object = objectOf(keys, (_key, index) => values[index]);

  if (keys.length >= LARGE_FROM_KEYS && !values.includes(undefined)) keysOfLarge.set(object, keys);
  return Object.freeze(object);
}

function objectOf<Value>(
  keys: readonly string[],
  valueAt: (key: string, index: number) => Value | undefined,
): Record<string, Value> {
  // An object without a prototype is a hash table from the start, which is three times as fast to fill.
  const isLarge = keys.length >= LARGE_FROM_KEYS;
  const object: Record<string, Value> = isLarge ? Object.create(null) : {};

  for (let index = 0; index < keys.length; index++) {
    const key = keys[index] ?? "";
    const value = valueAt(key, index);
    if (value === undefined) continue;

    if (isLarge) object[key] = value;
    else put(object, key, value);
  }
  return isLarge ? Object.setPrototypeOf(object, Object.prototype) : object;
}
