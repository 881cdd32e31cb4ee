/** What JavaScript's built-in objects need while a callback changes a draft. */

import { Serializer } from "node:v8";
import { put } from "../../shared/json.js";
import type { Drafts } from "./draft.js";
import { INHERITED_VALUES } from "./inherited-names.js";
import { isContainer } from "./plain-json.js";

/**
 * Calls `work`, during which `structuredClone` and `v8.serialize` accept drafts. The platform's functions refuse a proxy, and a callback
 * may catch that error. So it is not enough to run the callback again on a copy after the error. JavaScript has no hook by which a proxy
 * could clone itself, and a plain copy for every callback would cost as much as the whole state (decision 21).
 *
 * The two functions are therefore replaced. No other code sees the replacements, because `work` is synchronous.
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
  if (!isContainer(value)) return value;
  if (copies.has(value)) return copies.get(value);

  const convert = (child: unknown): unknown => withoutDrafts(child, drafts, copies);
  const remember = <Copy>(copy: Copy): Copy => {
    copies.set(value, copy);
    return copy;
  };

  if (value instanceof Map) {
    const map = remember(new Map());
    for (const [key, child] of value) map.set(convert(key), convert(child));
    return map;
  }

  if (value instanceof Set) {
    const set = remember(new Set());
    for (const child of value) set.add(convert(child));
    return set;
  }

  // Dates, errors and bytes have their own way of being cloned.
  const isList = Array.isArray(value);
  if (!isList && Object.prototype.toString.call(value) !== "[object Object]") return value;

  const draft = drafts.draftOf(value);
  const copy = remember(isList ? new Array(value.length) : {});
  for (const [key, child] of Object.entries(draft?.completeCopy() ?? value)) {
    const isFrozenState = draft !== undefined && drafts.isUntouched(child);
    put(copy, key, isFrozenState ? JSON.parse(JSON.stringify(child)) : convert(child));
  }
  return copy;
}

/** What the objects and lists of a state give for a key that they lack, and the prototype of those functions. */
// Any object can be read by any key.
const builtIns = [...INHERITED_VALUES, Array, Array.prototype, Function.prototype] as Record<
  string,
  unknown
>[];

/** The functions of these objects, such as `Object.entries`. */
const methods = builtIns.flatMap((object) =>
  Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([, { writable }]) => writable)
    .map(([key, descriptor]) => ({ object, key, descriptor })),
);

/** Taken now, because the callback may replace it. */
const { defineProperty } = Reflect;

/**
 * Calls `work`. If it changes a property of a built-in object through an inherited name, takes that back and throws a TypeError:
 * `cards[name] ??= {}; cards[name].top = card`.
 */
export function protectingPrototypes<Result>(work: () => Result): Result {
  const keysBefore = builtIns.map((object) => Object.keys(object));
  const methodsBefore = methods.map(({ object, key }) => object[key]);
  let result: Result;
  let changed: string | undefined;

  try {
    result = work();
  } finally {
    // The methods first, because the second step calls some.
    const replaced = restoreMethods(methodsBefore);
    changed = removeNewKeys(keysBefore) ?? replaced;
  }

  if (changed === undefined) return result;
  // Without the key, which usually comes from a payload.
  throw new TypeError(
    "the callback set a property on a built-in object, through a key such as __proto__: " +
      "make the new object with Object.create(null)",
  );
}

/** Returns one of the restored keys. It calls no method of a list, because any of them may be missing. */
function restoreMethods(before: readonly unknown[]): string | undefined {
  let restored: string | undefined;

  for (let index = 0; index < methods.length; index++) {
    const method = methods[index];
    if (method === undefined || method.object[method.key] === before[index]) continue;

    // Without a prototype, which may have got a `get` by now.
    const descriptor = { __proto__: null, ...method.descriptor, value: before[index] };
    defineProperty(method.object, method.key, descriptor);
    restored = method.key;
  }
  return restored;
}

/** Returns one of the removed keys. */
function removeNewKeys(before: readonly (readonly string[])[]): string | undefined {
  let removed: string | undefined;

  builtIns.forEach((object, index) => {
    for (const key of Object.keys(object)) {
      if (before[index]?.includes(key)) continue;

      Reflect.deleteProperty(object, key);
      removed = key;
    }
  });
  return removed;
}
