import { toJson } from "../../channels/delivery/payload.js";
import type { Json } from "../../shared/json.js";
import { withoutErrors } from "../../shared/json-errors.js";
import { isPromise } from "../../shared/result.js";
import type { JsonContainer } from "../state/changes.js";
import { INHERITED_VALUES } from "../state/inherited-names.js";

/** A deeper value may contain itself. */
const DEPTH_MAX = 200;

/** Lists and objects that were found to be plain JSON, and deeply frozen. `Object.isFrozen` says neither. */
const constants = new WeakSet<object>();

/** A view has returned what an object inherits, such as `Object` for `hands.constructor`. */
class InheritedValue extends TypeError {}

/** Whether `viewToJson` passes on this value as it is, as it does with the containers of a state. */
export function isConstant(value: unknown): value is JsonContainer {
  return typeof value === "object" && value !== null && constants.has(value);
}

/**
 * The result of a view as a client would parse it. Containers of the frozen state stay the same objects, and are read only the first time.
 * Throws `payload_not_json` for values that JSON cannot write, and with `refusesInherited` a TypeError for an inherited value.
 */
export function viewToJson(result: unknown, { refusesInherited = false } = {}): Json {
  if (isConstant(result)) return result;
  if (refusesInherited && INHERITED_VALUES.has(result)) throw new InheritedValue();
  if (!isPlain(result) || Object.values(result).some(isPromise)) return JSON.parse(toJson(result));

  try {
    return convert(result, "", 0) ?? null;
  } catch (cause) {
    if (refusesInherited && cause instanceof InheritedValue) throw cause;

    // `toJson` names the fault and its fix.
    return JSON.parse(toJson(result));
  }
}

/** Undefined for values that JSON leaves out. */
function convert(value: unknown, key: string | number, depth: number): Json | undefined {
  if (value === undefined || value === null || typeof value === "string" || typeof value === "boolean")
    return value;
  if (typeof value === "number") return Number.isFinite(value) ? value : null;
  if (isFrozenJson(value, depth)) return value;
  if (INHERITED_VALUES.has(value)) throw new InheritedValue();

  if (!isPlain(value)) {
    // The value is stringified under its key, because `toJSON` is called with it.
    const [parsed] = Object.values<Json>(JSON.parse(JSON.stringify(withoutErrors({ [key]: value }))));
    return parsed;
  }

  if (depth > DEPTH_MAX) throw new RangeError("the view is nested too deeply");

  return Array.isArray(value) ? convertList(value, depth + 1) : convertObject(value, depth + 1);
}

function convertList(list: readonly unknown[], depth: number): JsonContainer {
  const items: Json[] = [];
  for (let index = 0; index < list.length; index++) items.push(convert(list[index], index, depth) ?? null);
  return items;
}

function convertObject(object: object, depth: number): JsonContainer {
  // Spreading defines the keys, so `__proto__` is a key like any other.
  const copy: Record<string, Json> = { ...object };

  for (const key of Object.keys(copy)) {
    const child = convert(copy[key], key, depth);
    if (child === undefined) delete copy[key];
    else copy[key] = child;
  }
  return copy;
}

/** Whether converting would change nothing, and no getter can change the value later. It adds what it finds to `constants`. */
function isFrozenJson(value: unknown, depth: number): value is Json {
  if (typeof value === "number") return Number.isFinite(value);
  if (value === null || typeof value === "string" || typeof value === "boolean" || isConstant(value))
    return true;
  if (depth > DEPTH_MAX || !Object.isFrozen(value) || !isPlain(value)) return false;

  const children: unknown[] = Array.isArray(value)
    ? [...value]
    : Object.keys(value).map((key) => Object.getOwnPropertyDescriptor(value, key)?.value);
  if (!children.every((child) => isFrozenJson(child, depth + 1))) return false;

  constants.add(value);
  return true;
}

/** Whether JSON writes a value by its items or keys. Test runners such as Jest have an `Object` of their own. */
function isPlain(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  if ("toJSON" in value && typeof value.toJSON === "function") return false;
  if (Array.isArray(value)) return true;

  const prototype = Object.getPrototypeOf(value);
  // The results of `JSON.rawJSON` have no prototype.
  return prototype === null ? !("rawJSON" in value) : Object.getPrototypeOf(prototype) === null;
}
