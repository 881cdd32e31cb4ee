/** Turns what a callback has left into the next state, in which all that has not changed is the same object as before. */

import { integerKeyBytes } from "../../limits/integer-keys.js";
import type { Json } from "../../shared/json.js";
import { noteChange } from "./changed-keys.js";
import { isList } from "./changes.js";
import type { Draft, Drafts } from "./draft.js";
import { isInheritedName } from "./inherited-names.js";
import type { LazyCopy } from "./lazy-copy.js";
import { nextVersion } from "./next-version.js";
import {
  isStateObject,
  keysIn,
  knownValueIn,
  objectOf,
  plainOf,
  type StateObject,
  type StateValue,
  valueIn,
} from "./overlay.js";
import { type Container, depthOf, finalizeLeaf, isContainer, isPlainObject } from "./plain-json.js";
import {
  DEPTH_MAX,
  InvalidValue,
  NotJson,
  type StateBounds,
  StateTooLarge,
  TooDeep,
} from "./state-errors.js";
import { sizeOf } from "./state-size.js";

const NO_KEYS: ReadonlySet<string> = new Set();

const LARGE_FROM_BYTES = 50_000;

/** Finalizes the values of one callback. */
export class Finalizer {
  /** The inherited names that the callback has added as keys. Unless they were hidden, it may have read the inherited values before. */
  readonly addedNames: string[] = [];
  readonly #drafts: Drafts;
  readonly #bounds: StateBounds;
  /** Lower bounds for the next state. A value counts once for each place, so a thousand copies of a list are never made. */
  #bytes = 0;
  #containers = 0;
  #integerKeyBytes = 0;
  /** The copies of the application's large containers, which all their places share. */
  #large: Map<Container, StateValue> | undefined = undefined;

  constructor(drafts: Drafts, bounds: StateBounds) {
    this.#drafts = drafts;
    this.#bounds = bounds;
  }

  /**
   * Returns a value as a frozen state. Objects of the application are copied, and a property that is undefined counts as missing.
   * Throws `InvalidValue`, `TooDeep` and `StateTooLarge`.
   *
   * `old` is what the state has had in this place. The value may be the application's own copy of that, as after `map`.
   */
  finalize(value: unknown, old: StateValue | undefined, depth = 0): StateValue {
    if (!isContainer(value)) {
      this.#count(bytesOfLeaf(value));
      return old !== undefined && value === old ? old : finalizeLeaf(value);
    }
    if (depth > DEPTH_MAX) throw new TooDeep();

    const draft = this.#drafts.draftOf(value);
    const earlier = draft === undefined ? this.#large?.get(value) : draft.finalized;

    if (earlier !== undefined) {
      this.#count(sizeOf(earlier).jsonBytes, sizeOf(earlier).containers);
      return atDepth(earlier, depth);
    }
    if (draft === undefined) return this.#finalizePlain(value, old, depth);

    draft.finalized = this.#finalizeDraft(draft, depth);
    return depth > draft.depth ? atDepth(draft.finalized, depth) : draft.finalized;
  }

  /** A copy of a container of the state, or one of the application's. */
  #finalizePlain(container: Container, old: StateValue | undefined, depth: number): StateValue {
    const bytesBefore = this.#bytes;
    const origin = this.#drafts.originOf(container);
    const finalized = this.#finalizeAll(container, origin ?? old, depth);
    if (origin !== undefined) return finalized;

    this.#drafts.ownObjects.admit(container, finalized);
    if (this.#bytes - bytesBefore >= LARGE_FROM_BYTES) {
      this.#large ??= new Map();
      this.#large.set(container, finalized);
    }
    return finalized;
  }

  #count(bytes: number, containers = 0): void {
    this.#bytes += bytes;
    this.#containers += containers;

    if (this.#bytes > this.#bounds.bytes) throw new StateTooLarge("bytes");
    if (this.#containers > this.#bounds.containers) throw new StateTooLarge("containers");
  }

  #finalizeDraft(draft: Draft, depth: number): StateValue {
    const { base, copy, lazy, touched } = draft;

    if (lazy?.isComplete === false) return this.#finalizeLazy(lazy, depth);
    if (draft.needsFullPass) return this.#finalizeAll(copy, base, depth, draft);
    if (touched === undefined) return base;

    return isList(base)
      ? this.#finalizeTouchedItems(base, copy, touched, depth)
      : this.#finalizeTouchedKeys(base, copy, touched, depth);
  }

  /** `draft` is set if `container` is its copy, which has frozen containers of the state. */
  #finalizeAll(container: Container, old: StateValue | undefined, depth: number, draft?: Draft): StateValue {
    const finalizeValue: FinalizeValue = (key, value, oldValue) => {
      if (draft !== undefined && oldValue !== undefined && value === oldValue) return oldValue;
      if (draft !== undefined && this.#drafts.isUntouched(value)) return value;
      return this.#finalizeAt(key, value, oldValue, depth);
    };

    this.#count(1, 1);
    if (Array.isArray(container))
      return this.#finalizeList(container, isList(old) ? old : undefined, finalizeValue);
    return this.#finalizeObject(container, isStateObject(old) ? old : undefined, finalizeValue);
  }

  #finalizeObject(object: Container, old: StateObject | undefined, finalizeValue: FinalizeValue): StateValue {
    if (!isPlainObject(object)) throw new NotJson(`is a ${object.constructor?.name}`);

    const keys = Object.keys(object);
    const oldKeys = old === undefined ? [] : keysIn(old);
    this.#checkKeys(keys.length, oldKeys.length);

    let isSame = keys.length === oldKeys.length;

    const values: (StateValue | undefined)[] = [];

    for (const key of keys) {
      const isInPlace = key === oldKeys[values.length];
      const oldValue = old && (isInPlace ? knownValueIn(old, key) : valueIn(old, key));
      if (oldValue === undefined && isInheritedName(key)) this.addedNames.push(key);

      // The object has this key. `Reflect.get` needs no cast, but is slower.
      const value: unknown = object[key as keyof object];
      const isKeptLeaf = value === oldValue && !isContainer(value);
      let finalized: StateValue | undefined;

      if (value !== undefined) {
        this.#count(key.length + '"":,'.length + (isKeptLeaf ? bytesOfLeaf(value) : 0));
        finalized = isKeptLeaf ? oldValue : finalizeValue(key, value, oldValue);
      }

      if (!isInPlace || finalized !== oldValue) isSame = false;
      values.push(finalized);
    }

    if (old !== undefined && isSame) return old;

    this.#integerKeyBytes += integerKeyBytes(keys);
    if (this.#integerKeyBytes > this.#bounds.integerKeyBytes) throw new StateTooLarge("integerKeyBytes");
    return objectOf(keys, values);
  }

  #finalizeList(
    list: readonly unknown[],
    old: readonly Json[] | undefined,
    finalizeValue: FinalizeValue,
  ): StateValue {
    // It begins as a copy of the old list, because V8 is slow to read a frozen one, and most items stay.
    const items = old === undefined ? [] : [...old];
    const oldLength = items.length;
    let isSame = list.length === oldLength;

    // `map` would skip holes, and a spread would fill millions of them before the first one is refused.
    for (let index = 0; index < list.length; index++) {
      const value = list[index];
      const oldItem = index < oldLength ? items[index] : undefined;
      const isKeptLeaf = value === oldItem && oldItem !== undefined && !isContainer(oldItem);
      this.#count(",".length + (isKeptLeaf ? bytesOfLeaf(value) : 0));
      if (isKeptLeaf) continue;

      const item = plainOf(finalizeValue(index, value, oldItem));
      if (item !== oldItem) isSame = false;
      items[index] = item;
    }

    if (old !== undefined && isSame) return old;
    // A list that has grown has spare places.
    return Object.freeze(list.length === oldLength ? items : items.slice(0, list.length));
  }

  #finalizeTouchedItems(base: readonly Json[], copy: Container, touched: Set<string>, depth: number): Json {
    let next: Json[] | undefined;

    for (const key of touched) {
      const index = Number(key);
      const item = plainOf(this.#finalizeAt(index, Reflect.get(copy, index), base[index], depth));
      if (item === base[index]) continue;

      next ??= Array.from(base);
      next[index] = item;
    }
    if (next === undefined) return base;

    noteChange(base, next, [...touched], next.length);
    return Object.freeze(next);
  }

  #finalizeTouchedKeys(base: StateObject, copy: Container, touched: Set<string>, depth: number): StateObject {
    let values: Map<string, StateValue> | undefined;

    for (const key of touched) {
      const old = knownValueIn(base, key);
      const finalized = this.#finalizeAt(key, Reflect.get(copy, key), old, depth);
      if (finalized === old) continue;

      values ??= new Map();
      values.set(key, finalized);
    }
    return values === undefined ? base : nextVersion(base, { deleted: NO_KEYS, values });
  }

  /** An incomplete copy has only the keys that the callback has used. */
  #finalizeLazy(lazy: LazyCopy, depth: number): StateObject {
    const { base } = lazy;
    const deleted = new Set(lazy.deleted);
    const values = new Map<string, StateValue>();

    for (const key of Object.keys(lazy.object)) {
      const value = lazy.object[key];
      const old = valueIn(base, key);
      if (old === undefined && isInheritedName(key)) this.addedNames.push(key);

      if (value === undefined) {
        if (old !== undefined) deleted.add(key);
        continue;
      }

      const finalized = this.#drafts.isUntouched(value) ? value : this.#finalizeAt(key, value, old, depth);
      if (finalized !== old || deleted.has(key)) values.set(key, finalized);
    }
    if (deleted.size === 0 && values.size === 0) return base;

    const next = nextVersion(base, { deleted, values });
    this.#checkKeys(keysIn(next).length, keysIn(base).length);
    return next;
  }

  /** An object that is above the limit already can be edited and shrunk. */
  #checkKeys(count: number, oldCount: number): void {
    if (count > Math.max(this.#bounds.keys, oldCount)) throw new StateTooLarge("keys");
  }

  #finalizeAt(
    key: string | number,
    value: unknown,
    old: StateValue | undefined,
    parentDepth: number,
  ): StateValue {
    try {
      return this.finalize(value, old, parentDepth + 1);
    } catch (cause) {
      if (cause instanceof InvalidValue) cause.path.unshift(key);
      throw cause;
    }
  }
}

type FinalizeValue = (key: string | number, value: unknown, old: StateValue | undefined) => StateValue;

/** For a value whose containers were checked only for another depth. */
function atDepth(value: StateValue, depth: number): StateValue {
  if (depth + depthOf(plainOf(value)) > DEPTH_MAX) throw new TooDeep();
  return value;
}

/** A lower bound for its JSON. */
function bytesOfLeaf(value: unknown): number {
  return typeof value === "string" ? value.length + '""'.length : 1;
}
