import { type Json, type JsonObject, put } from "../../shared/json.js";
import { isJsonContainer, isList, isObject, ownValue } from "./changes.js";
import { copyObject, keysOf } from "./large-objects.js";

/** In nested lists, each level writes the same values as text again. After this many characters, items are paired by their order. */
const TEXT_LENGTH_MAX = 4_000_000;

/**
 * Returns a value with the JSON text of `newState`, in which the containers that `oldState` has too are the objects of `oldState`. A page
 * can then skip rendering them. Items of a list are also found at another index. Both arguments MUST never change. New containers are frozen.
 */
export function keepEqualContainers(oldState: Json | undefined, newState: Json): Json {
  let textLength = 0;

  /** Once too much was written, a value that equals no other. */
  function textOf(item: Json): Json {
    if (textLength > TEXT_LENGTH_MAX) return [];

    const text = JSON.stringify(item);
    textLength += text.length;
    return text;
  }

  function keep(before: Json | undefined, after: Json): Json {
    if (before === after) return after;
    if (isObject(before) && isObject(after)) return keepValues(before, after);
    if (!isList(before) || !isList(after)) return after;

    // A frozen list is much slower to read than to copy.
    const [oldItems, newItems] = [[...before], [...after]];
    const items = keepItems(oldItems, newItems);

    if (areSame(items, oldItems)) return before;
    return areSame(items, newItems) ? after : Object.freeze(items);
  }

  function keepItems(before: readonly Json[], after: Json[]): Json[] {
    if (!after.some(isJsonContainer)) return after;

    const [oldItems, newItems] = [new Set(before), new Set(after)];
    const gone = before.filter((item) => !newItems.has(item));

    // Of several equal items, the first one is used first.
    const byText = new Map<Json, Json[]>();
    for (const item of [...gone].reverse()) {
      const text = textOf(item);
      const equals = byText.get(text) ?? [];
      equals.push(item);
      byText.set(text, equals);
    }

    const matches = after.map((item) => (oldItems.has(item) ? item : byText.get(textOf(item))?.pop()));
    const matched = new Set(matches);

    // An item without a match is probably a changed one, so the leftovers of both lists are paired in order.
    const leftovers = gone.filter((item) => !matched.has(item)).values();
    return after.map((item, index) => matches[index] ?? (item && keep(leftovers.next().value, item)));
  }

  function keepValues(before: JsonObject, after: JsonObject): Json {
    let isSame = areSame(keysOf(before), keysOf(after));
    let copy: JsonObject | undefined;

    for (const key of keysOf(after)) {
      const old = ownValue(before, key);
      const value = after[key] ?? null;
      const kept = keep(old, value);

      isSame &&= kept === old;
      if (kept === value) continue;

      copy ??= copyObject(after);
      put(copy, key, kept);
    }
    if (isSame) return before;
    return copy === undefined ? after : Object.freeze(copy);
  }

  return keep(oldState, newState);
}

function areSame(a: readonly Json[], b: readonly Json[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index]);
}
