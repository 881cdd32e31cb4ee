/** A large object remembers the keys that an action has changed, so that its size and its diff need no pass over the other keys. */

import { type Json, type JsonObject, put } from "../../shared/json.js";
import { copyObject, keysOf, rememberKeys, sortsItself } from "./large-objects.js";

/** The changed keys, by the object after the change and then by the one before. Neither keeps the other in memory. */
const changes = new WeakMap<JsonObject, WeakMap<JsonObject, readonly string[]>>();

/** The only keys that may differ in two objects. Undefined unless `withKeys` has made `after` of `before`. */
export function changedKeys(before: JsonObject, after: JsonObject): readonly string[] | undefined {
  return changes.get(after)?.get(before);
}

/** A frozen copy of an object of a state, from which keys are first deleted, and in which keys are then set. */
export function withKeys(
  base: JsonObject,
  deleted: ReadonlySet<string>,
  values: ReadonlyMap<string, Json>,
): JsonObject {
  const next = copyObject(base);
  for (const key of deleted) delete next[key];

  const added = [...values.keys()].filter((key) => !Object.hasOwn(next, key));
  for (const [key, value] of values) put(next, key, value);

  if (!added.some(sortsItself)) {
    const kept = deleted.size === 0 ? keysOf(base) : keysOf(base).filter((key) => !deleted.has(key));
    rememberKeys(next, added.length === 0 ? kept : kept.concat(added));
  }

  changes.set(next, new WeakMap([[base, [...new Set([...deleted, ...values.keys()])]]]));
  return Object.freeze(next);
}
