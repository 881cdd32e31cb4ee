import { type Json, type JsonObject, put } from "../../shared/json.js";
import { copyObject } from "./large-objects.js";
import { deepFreeze } from "./plain-json.js";

/** The keys and indexes that lead from the state to one of its values. Empty for the state itself. */
export type Path = readonly (string | number)[];

/** One difference between two states. */
export type Change<Value = Json> =
  | readonly [kind: "set", path: Path, value: Value]
  | readonly [kind: "delete", path: Path]
  /** Adds text to the end of a string. */
  | readonly [kind: "append", path: Path, text: string]
  /** Changes a list as `Array.prototype.splice` does. */
  | readonly [kind: "splice", path: Path, start: number, removed: number, added: readonly Json[]];

export type JsonContainer = readonly Json[] | JsonObject;

export function isJsonContainer(value: Json | undefined): value is JsonContainer {
  return typeof value === "object" && value !== null;
}

export function isList(value: Json | object | undefined): value is readonly Json[] {
  return Array.isArray(value);
}

export function isObject(value: Json | undefined): value is JsonObject {
  return isJsonContainer(value) && !isList(value);
}

/** Undefined for a key that the object only inherits, such as `toString`. */
export function ownValue(object: JsonObject, key: string | number): Json | undefined {
  return Object.hasOwn(object, key) ? object[key] : undefined;
}

/**
 * Returns a new, deep-frozen state. Each list and object on the path of a change is copied once. All other containers are shared with
 * `state` and `changes`, which are therefore frozen too. Throws a TypeError for a change that does not fit.
 */
export function applyChanges(state: Json, changes: readonly Change[]): Json {
  const objects = new Set<Json>();
  // A copied list stays open at its latest splice: the items after that place wait here, in reverse order. So the splices of a diff,
  // which run from front to back, move each item only twice.
  const lists = new Map<readonly Json[], Json[]>();

  function writableObject(object: JsonObject): Record<string, Json> {
    const copy = objects.has(object) ? object : copyObject(object);
    objects.add(copy);
    return copy;
  }

  /** The copy of a list, with its first `length` items in place. */
  function writableList(list: readonly Json[], length: number): Json[] {
    const copy = lists.has(list) ? (list as Json[]) : [...list]; // Only copies are in `lists`.
    const waiting = lists.get(copy) ?? [];
    lists.set(copy, waiting);

    while (copy.length < length && waiting.length > 0) copy.push(waiting.pop() ?? null);
    return copy;
  }

  /** Applies a change to the value that the first `depth` steps of its path lead to. */
  function applyAt(value: Json | undefined, change: Change, depth: number): Json {
    const [kind, path] = change;
    const step = path[depth];
    if (step === undefined) return applyHere(value, change);

    if (isList(value) && typeof step === "number") {
      const list = writableList(value, step + 1);
      if (!(step in list)) throw misfit(change);

      list[step] = applyAt(list[step], change, depth + 1);
      return list;
    }

    if (!isObject(value)) throw misfit(change);

    const object = writableObject(value);
    if (kind === "delete" && depth === path.length - 1) delete object[step];
    else put(object, `${step}`, applyAt(ownValue(object, step), change, depth + 1));

    return object;
  }

  function applyHere(value: Json | undefined, change: Change): Json {
    if (change[0] === "set") return deepFreeze(change[2]);
    if (change[0] === "append" && typeof value === "string") return value + change[2];
    if (change[0] !== "splice" || !isList(value)) throw misfit(change);

    const [, , start, removed, added] = change;
    const list = writableList(value, start + removed);
    for (const item of list.splice(start + removed).reverse()) lists.get(list)?.push(item);

    list.splice(start);
    for (const item of added) list.push(deepFreeze(item));
    return list;
  }

  const result = changes.reduce<Json>((current, change) => applyAt(current, change, 0), deepFreeze(state));

  for (const object of objects) Object.freeze(object);
  for (const list of lists.keys()) Object.freeze(writableList(list, Infinity));
  return result;
}

function misfit([kind]: Change): TypeError {
  return new TypeError(`${kind} does not fit the state`);
}
