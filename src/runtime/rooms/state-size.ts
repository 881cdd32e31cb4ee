/** The bytes of a state as JSON. They are counted once, and then follow each change at the cost of that change. */

import { isPart } from "../../core/rooms/plain-json.js";
import type { Json, JsonObject } from "../../core/shared/json.js";

const sizes = new WeakMap<object, number>();

export function sizeOf(state: Json): number {
  if (!isPart(state)) return measure(state);

  const size = sizes.get(state) ?? measure(state);
  sizes.set(state, size);
  return size;
}

/** The same, for a state that shares most of its parts with an earlier one. */
export function sizeAfter(before: Json, after: Json): number {
  const size = sizeOf(before) + growthOf(before, after);

  if (isPart(after)) sizes.set(after, size);
  return size;
}

function measure(value: Json): number {
  return Buffer.byteLength(JSON.stringify(value));
}

function growthOf(before: Json, after: Json): number {
  if (before === after) return 0;
  if (isList(before) && isList(after)) return growthOfList(before, after);
  if (isObject(before) && isObject(after)) return growthOfObject(before, after);

  if (typeof before === "string" && typeof after === "string" && after.slice(0, before.length) === before) {
    // The last character may be the first half of a pair.
    const from = Math.max(before.length - 1, 0);
    if (!/[\udc00-\udfff]/.test(before.slice(from)))
      return measure(after.slice(from)) - measure(before.slice(from));
    return measure(after.slice(before.length)) - measure("");
  }

  return measure(after) - measure(before);
}

function growthOfObject(before: JsonObject, after: JsonObject): number {
  const oldEntries = Object.entries(before);
  const keys = Object.keys(after);
  let growth = commasOf(keys.length) - commasOf(oldEntries.length);
  let kept = 0;

  for (const [key, old] of oldEntries) {
    const value = Object.hasOwn(after, key) ? after[key] : undefined;
    if (value !== undefined) kept++;
    growth += value === undefined ? -measureEntry(key, old) : growthOf(old, value);
  }
  if (kept === keys.length) return growth;

  for (const key of keys) if (!Object.hasOwn(before, key)) growth += measureEntry(key, after[key] ?? null);
  return growth;
}

function measureEntry(key: string, value: Json): number {
  return measure(key) + ":".length + measure(value);
}

function growthOfList(before: readonly Json[], after: readonly Json[]): number {
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorter && before[start] === after[start]) start++;
  let end = 0;
  while (start + end < shorter && before[before.length - 1 - end] === after[after.length - 1 - end]) end++;

  // Between them, an item that has only moved is in both lists. The others are mostly changed versions of each other.
  const removed = Array.from(before).slice(start, before.length - end);
  const added = Array.from(after).slice(start, after.length - end);
  const [gone, come] = withoutCommonParts(removed, added);

  const commas = commasOf(after.length) - commasOf(before.length);
  if (gone.length !== come.length) return commas + measureItems(come) - measureItems(gone);
  return gone.reduce<number>((sum, item, index) => sum + growthOf(item, come[index] ?? null), commas);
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

function measureItems(items: readonly Json[]): number {
  return measure(items) - "[]".length - commasOf(items.length);
}

function commasOf(count: number): number {
  return Math.max(count - 1, 0);
}

function isList(value: Json): value is readonly Json[] {
  return Array.isArray(value);
}

function isObject(value: Json): value is JsonObject {
  return isPart(value) && !Array.isArray(value);
}
