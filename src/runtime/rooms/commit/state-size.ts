/** Three sizes of a state. Each is measured once, and then follows each change at the cost of that change. */

import { isList, isObject } from "../../../core/rooms/changes.js";
import { keysOf, valuesOf } from "../../../core/rooms/large-objects.js";
import { isPart } from "../../../core/rooms/plain-json.js";
import type { Json, JsonObject } from "../../../core/shared/json.js";

/** If more items of a list differ from those at their index, the list is measured anew. */
const COMPARED_ITEMS_MAX = 20_000;

/** A size that adds up as the length of JSON does: from the parts, and from each comma and colon. */
class Size {
  readonly #measure: (value: Json) => number;
  readonly #separatorSize: number;
  readonly #known = new WeakMap<object, number>();

  constructor(measure: (value: Json) => number, separatorSize = 0) {
    this.#measure = measure;
    this.#separatorSize = separatorSize;
  }

  of(state: Json): number {
    if (!isPart(state)) return this.#measure(state);

    const size = this.#known.get(state) ?? this.#measure(state);
    this.#known.set(state, size);
    return size;
  }

  /** The same, for a state that shares most of its parts with an earlier one. */
  after(before: Json, after: Json): number {
    const size = this.of(before) + this.#growthOf(before, after);

    if (isPart(after)) this.#known.set(after, size);
    return size;
  }

  #growthOf(before: Json, after: Json): number {
    if (before === after) return 0;
    if (isList(before) && isList(after)) return this.#growthOfList([...before], [...after]);
    if (isObject(before) && isObject(after)) return this.#growthOfObject(before, after);

    if (typeof before === "string" && typeof after === "string" && after.slice(0, before.length) === before) {
      // The last character may be the first half of a pair.
      const from = Math.max(before.length - 1, 0);
      if (!/[\udc00-\udfff]/.test(before.slice(from)))
        return this.#measure(after.slice(from)) - this.#measure(before.slice(from));
      return this.#measure(after.slice(before.length)) - this.#measure("");
    }

    return this.#measure(after) - this.#measure(before);
  }

  #growthOfObject(before: JsonObject, after: JsonObject): number {
    const oldKeys = keysOf(before);
    const keys = keysOf(after);
    let growth = this.#commasOf(keys.length) - this.#commasOf(oldKeys.length);
    let kept = 0;

    for (const key of oldKeys) {
      const old = before[key] ?? null;
      const value = Object.hasOwn(after, key) ? after[key] : undefined;
      if (value !== undefined) kept++;
      growth += value === undefined ? -this.#measureEntry(key, old) : this.#growthOf(old, value);
    }
    if (kept === keys.length) return growth;

    for (const key of keys)
      if (!Object.hasOwn(before, key)) growth += this.#measureEntry(key, after[key] ?? null);
    return growth;
  }

  #measureEntry(key: string, value: Json): number {
    return this.#measure(key) + this.#separatorSize + this.#measure(value);
  }

  /** Takes copies: V8 copies a frozen list quickly, but is many times slower to read it. */
  #growthOfList(before: readonly Json[], after: readonly Json[]): number {
    const shorter = Math.min(before.length, after.length);
    let end = 0;
    while (end < shorter && before[before.length - 1 - end] === after[after.length - 1 - end]) end++;

    const removed: Json[] = [];
    const added: Json[] = [];
    for (let index = 0; index < Math.max(before.length, after.length) - end; index++) {
      const old = index < before.length - end ? before[index] : undefined;
      const item = index < after.length - end ? after[index] : undefined;
      if (old === item) continue;

      if (old !== undefined) removed.push(old);
      if (item !== undefined) added.push(item);
      if (added.length > COMPARED_ITEMS_MAX) return this.#measure(after) - this.#measure(before);
    }

    // An item that has only moved is in both lists. The others are mostly changed versions of each other.
    const [gone, come] = withoutCommonParts(removed, added);

    const commas = this.#commasOf(after.length) - this.#commasOf(before.length);
    if (gone.length !== come.length) return commas + this.#measureItems(come) - this.#measureItems(gone);
    return gone.reduce<number>((sum, item, index) => sum + this.#growthOf(item, come[index] ?? null), commas);
  }

  #measureItems(items: readonly Json[]): number {
    return this.#measure(items) - this.#measure([]) - this.#commasOf(items.length);
  }

  #commasOf(count: number): number {
    return Math.max(count - 1, 0) * this.#separatorSize;
  }
}

export const jsonBytes = new Size(countBytes, ",".length);

/** The objects and lists of a state. */
export const partCount = new Size(countParts);

/** An estimate of the memory for a state, with its snapshot and its text. A list of empty objects takes 20 times its JSON. */
export const heapBytes = new Size(weigh);

const HEAP_BYTES = { part: 96, leaf: 24, character: 4 };

function countBytes(value: Json): number {
  return typeof value === "number" ? String(value).length : Buffer.byteLength(JSON.stringify(value));
}

function weigh(value: Json): number {
  if (typeof value === "string") return HEAP_BYTES.leaf + HEAP_BYTES.character * value.length;
  if (!isPart(value)) return HEAP_BYTES.leaf;

  let bytes: number = HEAP_BYTES.part;
  if (isList(value)) {
    for (const item of [...value]) bytes += weigh(item);
    return bytes;
  }

  for (const key of keysOf(value)) bytes += weigh(key) + weigh(value[key] ?? null);
  return bytes;
}

function countParts(value: Json): number {
  if (!isPart(value)) return 0;

  let count = 1;
  for (const part of valuesOf(value).filter(isPart)) count += countParts(part);
  return count;
}

function withoutCommonParts(first: readonly Json[], second: readonly Json[]): [Json[], Json[]] {
  const unmatched = new Set(first.filter(isPart));
  const matched = new Set<Json>();

  const onlySecond = second.filter((item) => {
    const isCommon = isPart(item) && unmatched.delete(item);
    if (isCommon) matched.add(item);
    return !isCommon;
  });
  return [first.filter((item) => !matched.delete(item)), onlySecond];
}
