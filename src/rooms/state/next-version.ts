/** Makes the next version of an object without copying it, if it is large. */

import { type Json, type JsonObject, put } from "../../shared/json.js";
import { noteChange } from "./changed-keys.js";
import { applyChanges, type Change, isObject, ownValue } from "./changes.js";
import { noteCopy } from "./copied-keys.js";
import { copyObject, fill, LARGE_FROM_KEYS, sortsItself } from "./large-objects.js";
import {
  isLargeObject,
  isPlain,
  isStateObject,
  keysIn,
  knownValueIn,
  merge,
  OVERLAY_BYTES_PER_KEY,
  Overlay,
  objectOf,
  plainOf,
  type StateObject,
  type StateValue,
  valueIn,
} from "./overlay.js";
import { entryBytesUpTo } from "./state-size.js";

/** With more changes per key of a large object, one copy is faster than sorting the changes by key. */
const CHANGED_SHARE_MAX = 0.2;

/** The keys are deleted first, and then the values are set. A key that is in both therefore moves to the end. */
export interface KeyChanges {
  readonly deleted: ReadonlySet<string>;
  readonly values: ReadonlyMap<string, StateValue>;
}

export function nextVersion(object: StateObject, changes: KeyChanges): StateObject {
  const keys = keysAfter(object, changes);
  const staysLarge = keys.length >= LARGE_FROM_KEYS && isLargeObject(object);
  const next = staysLarge ? overlayWith(object, changes, keys) : copyWith(object, changes, keys);

  noteChange(object, next, [...changes.deleted, ...changes.values.keys()], keys.length);
  return next;
}

function copyWith(
  object: StateObject,
  { deleted, values }: KeyChanges,
  keys: readonly string[],
): StateObject {
  if (object instanceof Overlay || ![...values.values()].every(isPlain)) {
    const allValues = keys.map((key) => (values.has(key) ? values.get(key) : knownValueIn(object, key)));
    return objectOf(keys, allValues);
  }

  // V8 copies a small object faster than it builds one.
  const copy = copyObject(object);
  for (const key of deleted) delete copy[key];
  for (const [key, value] of values) put(copy, key, value);
  return noteCopy(Object.freeze(copy), keys);
}

/** Returns a plain copy instead if the overlay would be too slow, or take too much memory. */
function overlayWith(
  object: StateObject,
  { deleted, values }: KeyChanges,
  keys: readonly string[],
): StateObject {
  const earlier = Overlay.layersOf(object);
  const { base } = earlier;

  const changed = new Map(earlier.changed);
  for (const key of deleted) changed.set(key, undefined);
  for (const [key, value] of values) changed.set(key, plainOf(value));

  // Each version copies the changes before it. By this many, that has cost about as much as one copy of the object.
  if (changed.size > 3 * Math.sqrt(keys.length)) return merge(keys, base, changed);

  const bytesMax = keys.length * OVERLAY_BYTES_PER_KEY;
  let { extraBytes } = earlier;

  for (const key of [...deleted, ...values.keys()]) {
    if (!earlier.changed.has(key)) extraBytes += entryBytesUpTo(bytesMax, key, ownValue(base, key) ?? null);
    if (extraBytes > bytesMax) return merge(keys, base, changed);
  }
  return new Overlay(keys, { base, changed, extraBytes });
}

/** In the order of `Object.keys`. */
function keysAfter(object: StateObject, { deleted, values }: KeyChanges): readonly string[] {
  const kept = deleted.size === 0 ? keysIn(object) : keysIn(object).filter((key) => !deleted.has(key));
  const added = [...values.keys()].filter((key) => deleted.has(key) || valueIn(object, key) === undefined);
  if (added.length === 0) return kept;

  const keys = kept.concat(added);
  return added.some(sortsItself) ? Object.keys(fill({}, keys, () => true)) : keys;
}

/** Like `applyChanges`, but large objects get overlays. */
export function stateAfter(state: StateValue, changes: readonly Change[]): StateValue {
  if (changes.length === 0) return state;

  if (!isStateObject(state) || !savesCopy(state, changes)) return applyChanges(plainOf(state), changes);

  const deleted = new Set<string>();
  const changesByKey = new Map<string, Change[]>();

  for (const change of changes) {
    const [kind, path] = change;
    const key = `${path[0]}`;

    if (kind === "delete" && path.length === 1) {
      deleted.add(key);
      changesByKey.delete(key);
    } else {
      const ofKey = changesByKey.get(key) ?? [];
      ofKey.push(withoutFirstStep(change));
      changesByKey.set(key, ofKey);
    }
  }

  const values = new Map<string, StateValue>();
  for (const [key, ofKey] of changesByKey) {
    const old = deleted.has(key) ? undefined : valueIn(state, key);
    values.set(key, stateAfter(old ?? null, ofKey));
  }
  return nextVersion(state, { deleted, values });
}

/** Whether applying the changes key by key can save the copy of a large object. */
function savesCopy(object: StateObject, changes: readonly Change[]): boolean {
  if (changes.some(([, path]) => path.length === 0)) return false;
  if (isLargeObject(object)) return changes.length <= keysIn(object).length * CHANGED_SHARE_MAX;
  if (object instanceof Overlay) return true;

  // Counting the keys of a small object lists them, so each is counted only once.
  const small = new Set<JsonObject>([object]);

  for (const [, path] of changes) {
    let value: Json | undefined = object;

    for (const step of path) {
      if (!isObject(value)) break;
      if (!small.has(value) && isLargeObject(value)) return true;

      small.add(value);
      value = ownValue(value, step);
    }
  }
  return false;
}

function withoutFirstStep(change: Change): Change {
  const shortened: [...Change] = [...change];
  shortened[1] = change[1].slice(1);
  return shortened;
}
