/** What JavaScript's built-in objects need while a callback changes a draft. */

import { Serializer } from "node:v8";
import type { Drafts } from "../../../core/rooms/draft.js";
import { INHERITED_NAMES } from "../../../core/rooms/inherited-names.js";
import { isPart, put } from "../../../core/rooms/plain-json.js";

/**
 * Calls `work`, during which `structuredClone` and `v8.serialize` accept drafts. The platform's functions refuse a proxy, and a callback
 * may catch that error. No other code sees the replacements, because `work` is synchronous.
 */
export function withCloneableDrafts<Result>(drafts: Drafts, work: () => Result): Result {
  const restoreClone = acceptDrafts(globalThis, "structuredClone", drafts);
  const restoreSerialize = acceptDrafts(Serializer.prototype, "writeValue", drafts);

  try {
    return work();
  } finally {
    restoreClone();
    restoreSerialize();
  }
}

/** Replaces a method by one that gets its first argument without drafts, until the returned function is called. */
function acceptDrafts(owner: object, name: string, drafts: Drafts): () => void {
  const original = Reflect.get(owner, name);

  Reflect.set(owner, name, function (this: unknown, value: unknown, ...rest: unknown[]) {
    return original.call(this, withoutDrafts(value, drafts, new Map()), ...rest);
  });
  return () => void Reflect.set(owner, name, original);
}

/** `copies` keeps an object that occurs twice one object, as `structuredClone` does. */
function withoutDrafts(value: unknown, drafts: Drafts, copies: Map<object, unknown>): unknown {
  if (!isPart(value)) return value;
  if (copies.has(value)) return copies.get(value);

  const convert = (part: unknown): unknown => withoutDrafts(part, drafts, copies);
  const remember = <Copy>(copy: Copy): Copy => {
    copies.set(value, copy);
    return copy;
  };

  if (value instanceof Map) {
    const map = remember(new Map());
    for (const [key, part] of value) map.set(convert(key), convert(part));
    return map;
  }

  if (value instanceof Set) {
    const set = remember(new Set());
    for (const part of value) set.add(convert(part));
    return set;
  }

  // Dates, errors and bytes have their own way of being cloned.
  const isList = Array.isArray(value);
  if (!isList && Object.prototype.toString.call(value) !== "[object Object]") return value;

  const draft = drafts.draftOf(value);
  const copy = remember(isList ? new Array(value.length) : {});
  for (const [key, part] of Object.entries(draft?.copy ?? value)) {
    const isFrozenState = draft !== undefined && drafts.isUntouched(part);
    put(copy, key, isFrozenState ? JSON.parse(JSON.stringify(part)) : convert(part));
  }
  return copy;
}

/** What `object[key]` gives for some key although the object lacks it: `Object.prototype`, `Object`, `toString` and so on. */
const inherited: readonly Record<string, unknown>[] = INHERITED_NAMES.map((key) =>
  Reflect.get({}, key),
).filter((value) => value !== null && value !== undefined);

/** The functions of these objects, such as `Object.entries`. */
const methods = inherited.flatMap((object) =>
  Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([, { writable }]) => writable)
    .map(([key]) => ({ object, key })),
);

/**
 * Calls `work`. If it sets a property of something that all objects inherit, takes that back and throws a TypeError. That can
 * happen through an object that is no part of the state: `const cards = {}; cards[name] ??= {}; cards[name].top = card`.
 */
export function protectingPrototypes<Result>(work: () => Result): Result {
  const before = inherited.map((object) => Object.keys(object));
  const methodsBefore = methods.map(({ object, key }) => object[key]);
  let result: Result;
  let changed: string | undefined;

  try {
    result = work();
  } finally {
    // The methods first, because the second step calls one.
    const replaced = restoreMethods(methodsBefore);
    changed = removeNewKeys(before) ?? replaced;
  }

  if (changed === undefined) return result;
  throw new TypeError(
    `the callback has set ${JSON.stringify(changed.slice(0, 100))} on a built-in object, through a key such as __proto__: ` +
      "make the new object with Object.create(null)",
  );
}

/** Returns one of the restored keys. */
function restoreMethods(before: readonly unknown[]): string | undefined {
  if (methods.every(({ object, key }, index) => object[key] === before[index])) return undefined;
  let restored: string | undefined;

  for (const [index, { object, key }] of methods.entries()) {
    if (Reflect.get(object, key) === before[index]) continue;

    Reflect.set(object, key, before[index]);
    restored = key;
  }
  return restored;
}

/** Returns one of the removed keys. */
function removeNewKeys(before: readonly (readonly string[])[]): string | undefined {
  let removed: string | undefined;

  for (const [index, object] of inherited.entries()) {
    for (const key of Object.keys(object)) {
      if (before[index]?.includes(key)) continue;

      Reflect.deleteProperty(object, key);
      removed = key;
    }
  }
  return removed;
}
