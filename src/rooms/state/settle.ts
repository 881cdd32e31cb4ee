/** Turns what a callback has left into the next state, in which all that has not changed is the same object as before. */

import { type Json, type JsonObject, put } from "../../shared/json.js";
import { isList, isObject, ownValue } from "./changes.js";
import type { Draft, Drafts } from "./draft.js";
import { isInheritedName } from "./inherited-names.js";
import { freezeCopy, frozenObjectOf, keysOf, shallowCopy } from "./large-objects.js";
import { depthOf, isPart, isPlainObject, type Part, settleLeaf } from "./plain-json.js";
import { DEPTH_MAX, NotJson, TooDeep, TooManyKeys } from "./state-errors.js";

/** The values of one callback. */
export class Settler {
  /** The inherited names that the callback has added as keys. Unless they were hidden, it may have read the inherited values before. */
  readonly addedNames: string[] = [];
  readonly #drafts: Drafts;
  readonly #keysMax: number;

  constructor(drafts: Drafts, keysMax: number) {
    this.#drafts = drafts;
    this.#keysMax = keysMax;
  }

  /**
   * Returns a value as a frozen state. Objects of the application are copied, and a property that is undefined counts as missing.
   * Throws `NotJson` if another node would not read the same value, `TooDeep`, and `TooManyKeys`.
   *
   * `old` is what the state has had in this place. The value may be the application's own copy of that, as after `map`.
   */
  settle(value: unknown, old: Json | undefined, depth = 0): Json {
    if (!isPart(value)) return old !== undefined && value === old ? old : settleLeaf(value);
    if (depth > DEPTH_MAX) throw new TooDeep();

    const draft = this.#drafts.draftOf(value);
    if (draft === undefined) return this.#settleAll(value, this.#drafts.originOf(value) ?? old, depth);

    const settled = draft.needsFullPass
      ? this.#settleAll(draft.copy, draft.base, depth, draft)
      : this.#settleTouched(draft, depth);

    // The parts that it has kept were checked only for the place that it had before.
    if (depth > draft.depth && depth + depthOf(settled) > DEPTH_MAX) throw new TooDeep();
    return settled;
  }

  /** `draft` is set if `part` is its copy, which has frozen parts of the state. */
  #settleAll(part: Part, old: Json | undefined, depth: number, draft?: Draft): Json {
    const settleValue: SettleValue = (key, value, oldValue) => {
      if (draft !== undefined && oldValue !== undefined && value === oldValue) return oldValue;
      if (draft !== undefined && this.#drafts.isUntouched(value)) return value;
      return this.#settleAt(key, value, oldValue, depth);
    };

    if (Array.isArray(part)) return settleList(part, isList(old) ? old : undefined, settleValue);
    return this.#settleObject(part, isObject(old) ? old : undefined, settleValue);
  }

  #settleObject(object: Part, old: JsonObject | undefined, settleValue: SettleValue): Json {
    if (!isPlainObject(object)) throw new NotJson(`is a ${object.constructor?.name}`);

    const keys = Object.keys(object);
    if (keys.length > this.#keysMax) throw new TooManyKeys();

    const oldKeys = old === undefined ? [] : keysOf(old);
    let isSame = keys.length === oldKeys.length;

    const values = keys.map((key, index) => {
      const isInPlace = key === oldKeys[index];
      const oldValue = old && (isInPlace ? old[key] : ownValue(old, key));
      if (oldValue === undefined && isInheritedName(key)) this.addedNames.push(key);

      const value = Reflect.get(object, key);
      const settled = value === undefined ? undefined : settleValue(key, value, oldValue);
      if (!isInPlace || settled !== oldValue) isSame = false;
      return settled;
    });

    return old !== undefined && isSame ? old : frozenObjectOf(keys, values);
  }

  /** The usual case for a draft, which looks only at the keys that the callback has used. */
  #settleTouched({ base, copy, touched }: Draft, depth: number): Json {
    if (touched === undefined) return base;
    let next: Part | undefined;

    for (const key of touched) {
      const old = Reflect.get(base, key);
      const settled = this.#settleAt(
        Array.isArray(base) ? Number(key) : key,
        Reflect.get(copy, key),
        old,
        depth,
      );
      if (settled === old) continue;

      next ??= shallowCopy(base);
      put(next, key, settled);
    }
    // It is a copy of a part of the state, with settled values.
    return next === undefined ? base : (freezeCopy(next, base) as Json);
  }

  #settleAt(key: string | number, value: unknown, old: Json | undefined, parentDepth: number): Json {
    try {
      return this.settle(value, old, parentDepth + 1);
    } catch (cause) {
      if (cause instanceof NotJson) cause.path.unshift(key);
      throw cause;
    }
  }
}

type SettleValue = (key: string | number, value: unknown, old: Json | undefined) => Json;

function settleList(
  list: readonly unknown[],
  old: readonly Json[] | undefined,
  settleValue: SettleValue,
): Json {
  // It begins as a copy of the old list, because V8 is slow to read a frozen one, and most items stay.
  const items = old === undefined ? [] : [...old];
  const oldLength = items.length;
  let isSame = list.length === oldLength;

  // `map` would skip holes, and a spread would fill millions of them before the first one is refused.
  for (let index = 0; index < list.length; index++) {
    const value = list[index];
    const oldItem = index < oldLength ? items[index] : undefined;
    const isKeptLeaf = value === oldItem && oldItem !== undefined && !isPart(oldItem);
    if (isKeptLeaf) continue;

    const item = settleValue(index, value, oldItem);
    if (item !== oldItem) isSame = false;
    items[index] = item;
  }

  if (old !== undefined && isSame) return old;
  // A list that has grown has spare places.
  return Object.freeze(list.length === oldLength ? items : items.slice(0, list.length));
}
