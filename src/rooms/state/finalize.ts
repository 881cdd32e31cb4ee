/** Turns what a callback has left into the next state, in which all that has not changed is the same object as before. */

import { type Json, type JsonObject, put } from "../../shared/json.js";
import { noteChange } from "./changed-keys.js";
import { isList, isObject, ownValue } from "./changes.js";
import { noteCopy } from "./copied-keys.js";
import { type Draft, type Drafts, shallowCopy } from "./draft.js";
import { isInheritedName } from "./inherited-names.js";
import { frozenObjectOf, keysOf, rememberKeys } from "./large-objects.js";
import { type Container, depthOf, finalizeLeaf, isContainer, isPlainObject } from "./plain-json.js";
import { DEPTH_MAX, NotJson, TooDeep, TooManyKeys } from "./state-errors.js";

/** A pass over a smaller list or object costs less than noting its changes. */
const NOTED_FROM_ITEMS = 200;

/** Finalizes the values of one callback. */
export class Finalizer {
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
  finalize(value: unknown, old: Json | undefined, depth = 0): Json {
    if (!isContainer(value)) return old !== undefined && value === old ? old : finalizeLeaf(value);
    if (depth > DEPTH_MAX) throw new TooDeep();

    const draft = this.#drafts.draftOf(value);
    if (draft === undefined) return this.#finalizeAll(value, this.#drafts.originOf(value) ?? old, depth);

    const finalized = draft.needsFullPass
      ? this.#finalizeAll(draft.copy, draft.base, depth, draft)
      : this.#finalizeTouched(draft, depth);

    // The draft may have moved deeper. The containers that it has kept were checked only for its old depth.
    if (depth > draft.depth && depth + depthOf(finalized) > DEPTH_MAX) throw new TooDeep();
    return finalized;
  }

  /** `draft` is set if `container` is its copy, which has frozen containers of the state. */
  #finalizeAll(container: Container, old: Json | undefined, depth: number, draft?: Draft): Json {
    const finalizeValue: FinalizeValue = (key, value, oldValue) => {
      if (draft !== undefined && oldValue !== undefined && value === oldValue) return oldValue;
      if (draft !== undefined && this.#drafts.isUntouched(value)) return value;
      return this.#finalizeAt(key, value, oldValue, depth);
    };

    if (Array.isArray(container))
      return finalizeList(container, isList(old) ? old : undefined, finalizeValue);
    return this.#finalizeObject(container, isObject(old) ? old : undefined, finalizeValue);
  }

  #finalizeObject(object: Container, old: JsonObject | undefined, finalizeValue: FinalizeValue): Json {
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
      const finalized = value === undefined ? undefined : finalizeValue(key, value, oldValue);
      if (!isInPlace || finalized !== oldValue) isSame = false;
      return finalized;
    });

    return old !== undefined && isSame ? old : noteCopy(frozenObjectOf(keys, values), keys);
  }

  /** The usual case for a draft, which looks only at the keys that the callback has used. */
  #finalizeTouched({ base, copy, touched }: Draft, depth: number): Json {
    if (touched === undefined) return base;
    let next: Container | undefined;

    for (const key of touched) {
      const old = Reflect.get(base, key);
      const finalized = this.#finalizeAt(
        Array.isArray(base) ? Number(key) : key,
        Reflect.get(copy, key),
        old,
        depth,
      );
      if (finalized === old) continue;

      next ??= shallowCopy(base);
      put(next, key, finalized);
    }
    if (next === undefined) return base;

    if (!isList(base)) noteCopy(next, keysOf(base));
    const { length } = isList(base) ? base : rememberKeys(next, keysOf(base));
    if (length >= NOTED_FROM_ITEMS) noteChange(base, next, [...touched]);
    // It is a copy of a container of the state, with finalized values.
    return Object.freeze(next) as Json;
  }

  #finalizeAt(key: string | number, value: unknown, old: Json | undefined, parentDepth: number): Json {
    try {
      return this.finalize(value, old, parentDepth + 1);
    } catch (cause) {
      if (cause instanceof NotJson) cause.path.unshift(key);
      throw cause;
    }
  }
}

type FinalizeValue = (key: string | number, value: unknown, old: Json | undefined) => Json;

function finalizeList(
  list: readonly unknown[],
  old: readonly Json[] | undefined,
  finalizeValue: FinalizeValue,
): Json {
  // It begins as a copy of the old list, because V8 is slow to read a frozen one, and most items stay.
  const items = old === undefined ? [] : [...old];
  const oldLength = items.length;
  let isSame = list.length === oldLength;

  // `map` would skip holes, and a spread would fill millions of them before the first one is refused.
  for (let index = 0; index < list.length; index++) {
    const value = list[index];
    const oldItem = index < oldLength ? items[index] : undefined;
    const isKeptLeaf = value === oldItem && oldItem !== undefined && !isContainer(oldItem);
    if (isKeptLeaf) continue;

    const item = finalizeValue(index, value, oldItem);
    if (item !== oldItem) isSame = false;
    items[index] = item;
  }

  if (old !== undefined && isSame) return old;
  // A list that has grown has spare places.
  return Object.freeze(list.length === oldLength ? items : items.slice(0, list.length));
}
