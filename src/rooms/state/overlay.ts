/**
 * Copying a large object costs more than the rest of an action, so its next version is an overlay: the changed keys, on top of an earlier
 * version. The objects around an overlay are overlays too, up to the state itself. Every other value is plain JSON throughout.
 */

import { type Json, type JsonObject, put } from "../../shared/json.js";
import { noteEqual } from "./changed-keys.js";
import { isObject, ownValue } from "./changes.js";
import { noteCopy } from "./copied-keys.js";
import { copyObject, fill, frozenObjectOf, keysOf, LARGE_FROM_KEYS, rememberKeys } from "./large-objects.js";

/** A state, or a part of one, as a node holds it. Applications get `Json`, so the compiler asks for `plainOf` on the way to them. */
export type StateValue = Json | Overlay;

export type StateObject = JsonObject | Overlay;

export type StateContainer = StateObject | readonly Json[];

/** The memory that a large object's overlay may take, per key of the object. A state's estimate includes it. */
export const OVERLAY_BYTES_PER_KEY = 24;

/** The memory that a small object takes in addition, per key, while it is an overlay. */
const SMALL_OVERLAY_BYTES_PER_KEY = 72;

interface Layers {
  readonly base: JsonObject;
  /** The values that take precedence over `base`. Undefined: the key is deleted. Only a small object has overlays here. */
  readonly changed: ReadonlyMap<string, StateValue | undefined>;
  /** The memory of `changed`, and of the values in `base` that it has replaced. For a small object, it includes the small overlays inside. */
  readonly extraBytes: number;
}

const NO_CHANGES: Layers["changed"] = new Map();
const NO_BASE: JsonObject = {};

/** An object of a state. Its keys and values never change. */
export class Overlay {
  /** In the order of `Object.keys`. */
  readonly keys: readonly string[];
  #layers: Layers;
  #plain: JsonObject | undefined = undefined;

  constructor(keys: readonly string[], layers: Layers) {
    this.keys = keys;
    this.#layers = layers;
  }

  static layersOf(object: StateObject): Layers {
    return object instanceof Overlay ? object.#layers : { base: object, changed: NO_CHANGES, extraBytes: 0 };
  }

  get(key: string): StateValue | undefined {
    const { base, changed } = this.#layers;
    return changed.has(key) ? changed.get(key) : ownValue(base, key);
  }

  /** Records and snapshots rely on this: they are stored with `JSON.stringify`. */
  toJSON(): JsonObject {
    return this.toPlain();
  }

  /** Always the same frozen object. */
  toPlain(): JsonObject {
    if (this.#plain !== undefined) return this.#plain;

    const { base, changed } = this.#layers;
    this.#plain = merge(this.keys, base, changed);
    noteEqual(this, this.#plain);

    // This frees the earlier version, and later versions start from the copy.
    if (isLargeObject(this)) this.#layers = Overlay.layersOf(this.#plain);
    return this.#plain;
  }
}

/** The plain, frozen object that has these layers. */
export function merge(keys: readonly string[], base: JsonObject, changed: Layers["changed"]): JsonObject {
  // The first pass puts the keys in order, with placeholders for the added ones. That is faster than looking each key up in `changed`.
  const object = fill<Json>({}, keys, (key) => base[key] ?? null);
  for (const [key, value] of changed) if (value !== undefined) put(object, key, plainOf(value));

  rememberKeys(object, keys);
  return noteCopy(Object.freeze(object), keys);
}

/** The value as plain, frozen JSON. Successive states still share their unchanged containers. */
export function plainOf(value: StateValue): Json {
  return value instanceof Overlay ? value.toPlain() : value;
}

export function isPlain(value: StateValue | undefined): value is Json | undefined {
  return !(value instanceof Overlay);
}

export function isStateObject(value: StateValue | undefined): value is StateObject {
  return value instanceof Overlay || isObject(value);
}

export function isLargeObject(object: StateObject): boolean {
  return keysIn(object).length >= LARGE_FROM_KEYS;
}

/** The memory of all small overlays in a value. `plainOf` removes them without an edit, so a state's size can't follow them key by key. */
export function smallOverlayBytesOf(value: StateValue): number {
  return value instanceof Overlay && !isLargeObject(value) ? Overlay.layersOf(value).extraBytes : 0;
}

export function keysIn(object: StateObject): readonly string[] {
  return object instanceof Overlay ? object.keys : keysOf(object);
}

/** Undefined for a key that the object lacks or only inherits. */
export function valueIn(object: StateObject, key: string): StateValue | undefined {
  return object instanceof Overlay ? object.get(key) : ownValue(object, key);
}

/** Faster than `valueIn`. The key MUST be one of the object's own. */
export function knownValueIn(object: StateObject, key: string): StateValue {
  return (object instanceof Overlay ? object.get(key) : object[key]) ?? null;
}

export function writableCopyOf(object: StateObject): Record<string, StateValue> {
  return object instanceof Overlay ? fill({}, object.keys, (key) => object.get(key)) : copyObject(object);
}

/** A new object of a state. `keys` are in the order of `Object.keys`. Those without a value are left out. */
export function objectOf(keys: readonly string[], values: readonly (StateValue | undefined)[]): StateObject {
  if (values.every(isPlain)) return noteCopy(frozenObjectOf(keys, values), keys);

  if (keys.length >= LARGE_FROM_KEYS) {
    const plainValues = values.map((value) => (value === undefined ? undefined : plainOf(value)));
    return frozenObjectOf(keys, plainValues);
  }

  const changed = new Map<string, StateValue>();
  keys.forEach((key, index) => {
    if (values[index] !== undefined) changed.set(key, values[index]);
  });

  let extraBytes = changed.size * SMALL_OVERLAY_BYTES_PER_KEY;
  for (const value of changed.values()) extraBytes += smallOverlayBytesOf(value);

  const keptKeys = [...changed.keys()];
  return noteCopy(new Overlay(keptKeys, { base: NO_BASE, changed, extraBytes }), keptKeys);
}
