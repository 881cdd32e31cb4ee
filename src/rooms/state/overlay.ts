/**
 * Copying a large object costs more than all the rest of an action. So between the actions of one commit, a changed object is an overlay:
 * a proxy with the changes, on top of the stored object. `flatten` makes the one copy, and no overlay leaves its commit.
 */

import { type Json, type JsonObject, put } from "../../shared/json.js";
import { changedKeys, noteChange } from "./changed-keys.js";
import { isJsonContainer, isList, isObject, ownValue } from "./changes.js";
import { copyObject, keysOf, rememberKeys, sortsItself } from "./large-objects.js";
import { LazyCopy } from "./lazy-copy.js";

/** Each action repeats the changes of the overlay before. With more of them, it makes a copy instead. */
const CHANGES_MAX = 48;

/** The keys are first deleted, and the values are then set. */
export interface KeyChanges {
  readonly deleted: ReadonlySet<string>;
  readonly values: ReadonlyMap<string, Json>;
}

const overlays = new WeakMap<JsonObject, Overlay>();

class Overlay extends LazyCopy {
  readonly changes: KeyChanges;

  constructor(base: JsonObject, changes: KeyChanges) {
    super(base);
    this.changes = changes;

    for (const key of changes.deleted) this.deleted.add(key);
    for (const [key, value] of changes.values) put(this.object, key, value);
  }

  get(object: object, key: string | symbol): unknown {
    this.load(key);
    return Reflect.get(object, key);
  }

  has(object: object, key: string | symbol): boolean {
    this.load(key);
    return Reflect.has(object, key);
  }

  getOwnPropertyDescriptor(object: object, key: string | symbol): PropertyDescriptor | undefined {
    this.load(key);
    return Reflect.getOwnPropertyDescriptor(object, key);
  }
}

/** The next version of a large object. A state that has it MUST be flattened before it is stored or shown. */
export function withChanges(object: JsonObject, changes: KeyChanges): JsonObject {
  const earlier = overlays.get(object);
  const base = earlier?.base ?? object;
  const all = earlier === undefined ? changes : combine(earlier.changes, changes);

  const next = all.deleted.size + all.values.size > CHANGES_MAX ? copyWith(base, all) : overlayOf(base, all);
  remember(object, next, changes);
  return next;
}

/** The same state with plain objects in place of its overlays. `before` has none, so what is the same in both is not searched. */
export function flatten(value: Json, before: Json | undefined): Json {
  if (value === before || !isJsonContainer(value)) return value;
  if (isList(value)) return flattenList(value, isList(before) ? before : []);

  const overlay = overlays.get(value);
  const object = overlay === undefined ? value : copyWith(overlay.base, overlay.changes);
  if (overlay !== undefined) remember(value, object, { deleted: new Set(), values: new Map() });

  return flattenValues(object, isObject(before) ? before : {});
}

function flattenList(list: readonly Json[], before: readonly Json[]): Json {
  // Copies, because V8 is slow to read a frozen list.
  const [items, oldItems] = [[...list], [...before]];
  const flat = items.map((item, index) => flatten(item, oldItems[index]));

  return flat.every((item, index) => item === items[index]) ? list : Object.freeze(flat);
}

function flattenValues(object: JsonObject, before: JsonObject): JsonObject {
  const values = new Map<string, Json>();

  for (const key of changedKeys(before, object) ?? keysOf(object)) {
    const value = ownValue(object, key);
    const flat = value === undefined ? undefined : flatten(value, ownValue(before, key));
    if (flat !== undefined && flat !== value) values.set(key, flat);
  }
  return values.size === 0 ? object : copyWith(object, { deleted: new Set(), values });
}

function combine(first: KeyChanges, second: KeyChanges): KeyChanges {
  const kept = [...first.values].filter(([key]) => !second.deleted.has(key));

  return {
    deleted: new Set([...first.deleted, ...second.deleted]),
    values: new Map([...kept, ...second.values]),
  };
}

function overlayOf(base: JsonObject, changes: KeyChanges): JsonObject {
  const overlay = new Overlay(base, changes);
  const proxy = new Proxy(overlay.object, overlay) as JsonObject; // It has only values of states.

  overlays.set(proxy, overlay);
  return proxy;
}

function copyWith(base: JsonObject, { deleted, values }: KeyChanges): JsonObject {
  const copy = copyObject(base);
  for (const key of deleted) delete copy[key];
  for (const [key, value] of values) put(copy, key, value);

  return Object.freeze(copy);
}

/** Saves the passes that would list the keys of `next`, and compare them with those of `object`. */
function remember(object: JsonObject, next: JsonObject, { deleted, values }: KeyChanges): void {
  noteChange(object, next, [...deleted, ...values.keys()]);

  const added = [...values.keys()].filter((key) => deleted.has(key) || !Object.hasOwn(object, key));
  if (added.some(sortsItself)) return;

  const kept = deleted.size === 0 ? keysOf(object) : keysOf(object).filter((key) => !deleted.has(key));
  rememberKeys(next, added.length === 0 ? kept : kept.concat(added));
}
