import { toJson } from "../../channels/delivery/payload.js";
import type { Json, JsonObject } from "../../shared/json.js";
import { isPromise } from "../../shared/result.js";
import {
  CONTAINER_WEIGHT,
  type LossyValue,
  TooLarge,
  toSendable,
  VALUE_WEIGHT,
  WEIGHT_MAX,
} from "../../shared/sendable.js";
import { isJsonContainer, isList, isObject, type JsonContainer, ownValue } from "../state/changes.js";
import { INHERITED_VALUES } from "../state/inherited-names.js";

/** A deeper value may contain itself. */
const DEPTH_MAX = 200;

/** Each level down to this one is compared with the earlier result, so even a deep value is compared only a few times. */
const COMPARED_DEPTH_MAX = 3;

/** The weights here count each character once, but JSON can write it as `\u0001`. */
const ESCAPE_LENGTH = 6;

/** Lists and objects that were found to be plain JSON, and deeply frozen, with their weights. `Object.isFrozen` says neither. */
const constants = new WeakMap<object, number>();

/** The parts that the views of several clients have in common. */
const sharedParts = new WeakSet<object>();

/** A view has returned what an object inherits, such as `Object` for `hands.constructor`. */
class InheritedValue extends TypeError {}

export interface ViewOptions {
  /** Throws a `TypeError` for an inherited value. Default: false. */
  readonly refusesInherited?: boolean;
  /** See `toSendable`. */
  readonly weightMax?: number;
  /** Another client's result. Its equal parts become those of the new one, so they aren't copied, and are diffed only once. */
  readonly earlier?: Json | undefined;
  /** Gets the first value whose content JSON has dropped. */
  readonly onLoss?: ((error: LossyValue) => void) | undefined;
}

/** Whether `viewToJson` passes on this value as it is, as it does with the containers of a state. */
export function isConstant(value: unknown): value is JsonContainer {
  return typeof value === "object" && value !== null && constants.has(value);
}

/** Whether other clients' views may contain this very container. It never changes. */
export function isCommon(container: object): boolean {
  return constants.has(container) || sharedParts.has(container);
}

/**
 * The result of a view as a client would parse it. Containers of the frozen state stay the same objects, and are read only the first time.
 * Throws `payload_not_json` for values that JSON cannot write, and `TooLarge`.
 */
export function viewToJson(result: unknown, options: ViewOptions = {}): Json {
  const { refusesInherited = false, weightMax = WEIGHT_MAX, earlier, onLoss } = options;
  if (isConstant(result)) return result;
  if (refusesInherited && INHERITED_VALUES.has(result)) throw new InheritedValue();

  // A forgotten `await` is refused, because no client could ever use that view.
  if (isPlain(result) && Object.values(result).some(isPromise)) toJson(result, { root: "view" });

  const conversion = new ViewConversion(weightMax);
  const checks = { root: "view", weightMax, onLoss: onLoss ?? ignore };
  if (!isPlain(result)) return JSON.parse(toJson(result, checks) ?? "null");

  let json: Json | undefined;
  try {
    json = conversion.convert(result, "", 0, earlier);
  } catch (cause) {
    if (cause instanceof TooLarge || (refusesInherited && cause instanceof InheritedValue)) throw cause;

    // `toJson` names the fault and its fix.
    return JSON.parse(toJson(result, checks));
  }

  // Only `toSendable` finds the path of a loss, and looks for escapes.
  const needsWalk =
    (conversion.hasLoss && onLoss !== undefined) || conversion.weight * ESCAPE_LENGTH > weightMax;
  if (needsWalk) toSendable(result, checks);
  return json ?? null;
}

function ignore(): void {}

class ViewConversion {
  hasLoss = false;
  weight = 0;
  readonly #weightMax: number;

  constructor(weightMax: number) {
    this.#weightMax = weightMax;
  }

  /** Undefined for values that JSON leaves out. */
  convert(value: unknown, key: string | number, depth: number, earlier: Json | undefined): Json | undefined {
    const weight = weightIfFrozen(value, depth);
    if (weight !== undefined) {
      this.#weigh(weight);
      // `weightIfFrozen` has found that it's JSON.
      return value as Json;
    }

    if (depth > 0 && isJsonContainer(earlier) && this.#reuses(earlier, value)) return earlier;

    this.#weigh(CONTAINER_WEIGHT);
    if (value === undefined && typeof key === "string") return undefined;
    if (INHERITED_VALUES.has(value)) throw new InheritedValue();
    if (!isPlain(value)) return this.#convertOther(value, key);
    if (depth > DEPTH_MAX) throw new RangeError("the view is nested too deeply");

    const compared = depth < COMPARED_DEPTH_MAX ? earlier : undefined;
    if (Array.isArray(value))
      return this.#convertList(value, depth + 1, isList(compared) ? compared : undefined);
    return this.#convertObject(value, depth + 1, isObject(compared) ? compared : undefined);
  }

  /** Whether the earlier part can stand in for the value. */
  #reuses(earlier: JsonContainer, value: unknown): boolean {
    const weight = weightIfEqual(value, earlier);
    if (weight === undefined) return false;

    this.#weigh(weight);
    sharedParts.add(earlier);
    return true;
  }

  #convertList(list: readonly unknown[], depth: number, earlier: readonly Json[] | undefined): JsonContainer {
    const items: Json[] = [];
    for (let index = 0; index < list.length; index++)
      items.push(this.convert(list[index], index, depth, earlier?.[index]) ?? null);
    return items;
  }

  #convertObject(object: object, depth: number, earlier: JsonObject | undefined): JsonContainer {
    // Spreading defines the keys, so `__proto__` is a key like any other.
    const copy: Record<string, Json> = { ...object };

    for (const key of Object.keys(copy)) {
      this.#weigh(key.length);
      const child = this.convert(copy[key], key, depth, earlier && ownValue(earlier, key));
      if (child === undefined) delete copy[key];
      else copy[key] = child;
    }
    return copy;
  }

  #convertOther(value: unknown, key: string | number): Json | undefined {
    const onLoss = (): void => {
      this.hasLoss = true;
    };

    // The value is stringified under its key, because `toJSON` is called with it.
    const text = toJson({ [key]: value }, { root: "view", weightMax: this.#weightMax - this.weight, onLoss });
    this.#weigh(text.length);

    const [parsed] = Object.values<Json>(JSON.parse(text));
    if (parsed === undefined && typeof key === "number") onLoss();
    return parsed;
  }

  #weigh(weight: number): void {
    this.weight += weight;
    if (this.weight > this.#weightMax) throw new TooLarge("view");
  }
}

/** Undefined unless converting would change nothing, and no getter can change the value later. It adds what it finds to `constants`. */
function weightIfFrozen(value: unknown, depth: number): number | undefined {
  if (typeof value === "string") return VALUE_WEIGHT + value.length;
  if (value === null || typeof value === "boolean" || Number.isFinite(value)) return VALUE_WEIGHT;
  if (typeof value !== "object") return undefined;

  const known = constants.get(value);
  if (known !== undefined || depth > DEPTH_MAX || !Object.isFrozen(value) || !isPlain(value)) return known;

  const keys = Array.isArray(value) ? [] : Object.keys(value);
  const children: unknown[] = Array.isArray(value)
    ? [...value]
    : keys.map((key) => Object.getOwnPropertyDescriptor(value, key)?.value);

  let weight = keys.reduce((sum, key) => sum + key.length, CONTAINER_WEIGHT);
  for (const child of children) {
    const childWeight = weightIfFrozen(child, depth + 1);
    if (childWeight === undefined) return undefined;
    weight += childWeight;
  }

  constants.set(value, weight);
  return weight;
}

/** Undefined unless the value is plain JSON, apart from undefined fields, and has the same text as `earlier`. */
function weightIfEqual(value: unknown, earlier: Json | undefined): number | undefined {
  if (typeof earlier !== "object" || earlier === null) {
    if (value !== earlier) return undefined;
    return typeof value === "string" ? VALUE_WEIGHT + value.length : VALUE_WEIGHT;
  }

  // A part of the state only counts as equal to itself. Diffs recognize its unchanged containers by their identity.
  const known = constants.get(earlier);
  if (known !== undefined) return value === earlier ? known : undefined;

  if (!isList(earlier)) return isLiteral(value) ? weightIfEqualFields(value, earlier) : undefined;
  return isPlain(value) && Array.isArray(value) ? weightIfEqualItems(value, earlier) : undefined;
}

/** Whether it's an object literal that JSON writes by its keys. This is several times faster than `isPlain`. */
function isLiteral(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null || "toJSON" in value || Array.isArray(value)) return false;

  return Object.getPrototypeOf(value) === Object.prototype;
}

function weightIfEqualItems(list: readonly unknown[], earlier: readonly Json[]): number | undefined {
  if (list.length !== earlier.length) return undefined;

  let weight = CONTAINER_WEIGHT;
  for (let index = 0; index < list.length; index++) {
    const itemWeight = weightIfEqual(list[index], earlier[index]);
    if (itemWeight === undefined) return undefined;
    weight += itemWeight;
  }
  return weight;
}

function weightIfEqualFields(
  object: Readonly<Record<string, unknown>>,
  earlier: JsonObject,
): number | undefined {
  const earlierKeys = Object.keys(earlier);
  let weight = CONTAINER_WEIGHT;
  let count = 0;

  // This runs for each object of each client's view. With `Object.keys`, it takes a third longer.
  for (const key in object) {
    // biome-ignore lint/suspicious/noPrototypeBuiltins: V8 removes only this form of the check from such a loop.
    if (!Object.prototype.hasOwnProperty.call(object, key)) continue;

    const value = object[key];
    if (value === undefined) {
      // JSON leaves it out, but `convert` weighs it.
      weight += key.length + CONTAINER_WEIGHT;
      continue;
    }

    const valueWeight = key === earlierKeys[count] ? weightIfEqual(value, earlier[key]) : undefined;
    if (valueWeight === undefined) return undefined;

    weight += key.length + valueWeight;
    count++;
  }
  return count === earlierKeys.length ? weight : undefined;
}

/** Whether JSON writes a value by its items or keys. Test runners such as Jest have an `Object` of their own. */
function isPlain(value: unknown): value is object {
  if (typeof value !== "object" || value === null || isPromise(value)) return false;
  if ("toJSON" in value && typeof value.toJSON === "function") return false;
  if (Array.isArray(value)) return true;

  const prototype = Object.getPrototypeOf(value);
  // The results of `JSON.rawJSON` have no prototype.
  return prototype === null ? !("rawJSON" in value) : Object.getPrototypeOf(prototype) === null;
}
