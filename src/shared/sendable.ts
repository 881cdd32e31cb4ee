/**
 * Each value of the application passes `toSendable` before it becomes JSON for a client, the store or the HTTP API.
 *
 * A small push can make a handler put the same list into a thousand places, whose text would exhaust the heap. So the walk also weighs the
 * value, and stops at a limit. The weight is an estimate of the JSON's length: a fixed weight for each value, plus its keys and strings.
 */

import { put } from "./json.js";
import { isError, publicPartOf } from "./json-errors.js";
import { describeLoss, lossOf } from "./json-loss.js";

export const VALUE_WEIGHT = 8;
export const WEIGHT_MAX = 32_000_000;

/** An object or a list takes about this much memory if the text is parsed again. */
export const CONTAINER_WEIGHT = 64;
const LONG_NUMBER_WEIGHT = 24;

/** The most that a value can weigh per byte of its JSON. Nested empty lists reach it. */
export const WEIGHT_PER_BYTE_MAX = CONTAINER_WEIGHT / "[]".length;

/** Looking for escapes takes as long as writing the text, so the strings before this weight count by their length. */
const ESCAPES_FROM_WEIGHT = 5_000_000;

/** A deeper value may contain itself, so the quick check gives up. */
const QUICK_DEPTH_MAX = 32;

/** Above any limit, but a small integer, which V8 adds without allocating. */
const GIVEN_UP = 2 ** 29;

/** The keys and indexes that lead to a value. */
type Path = readonly (string | number)[];

/** `payload.cards[0].due` */
function fieldAt(root: string, path: Path): string {
  return root + path.map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`)).join("");
}

/** JSON would drop the content of a value. */
export class LossyValue extends TypeError {
  readonly field: string;
  /** For the log, because any key may have come from a payload. The stack has this message too. */
  readonly messageWithoutKeys: string;

  constructor(root: string, path: Path, loss: string) {
    const hidden = path.map((step) => (typeof step === "number" ? step : "*"));
    super(describeLoss(fieldAt(root, hidden), loss));

    this.messageWithoutKeys = this.message;
    // Some runtimes only write the stack when it's first read, which must happen before the message gets the keys.
    this.stack = `${this.stack}`;
    this.field = fieldAt(root, path);
    this.message = describeLoss(this.field, loss);
  }
}

export class TooLarge extends RangeError {
  constructor(root: string) {
    super(`${root} is too large: send less, or send it as bytes`);
  }
}

export interface SendOptions {
  /** What errors call the value. Default: `payload`. */
  readonly root?: string;
  /** Default: `WEIGHT_MAX`. */
  readonly weightMax?: number;
  /** For a value that must be sent anyway. It's called for the first loss. Default: throws the error. */
  readonly onLoss?: ((error: LossyValue) => void) | undefined;
}

/**
 * A value with the same JSON, except that each error has only its message and a string `code`. It's the value itself if nothing has to
 * change. Throws `LossyValue` and `TooLarge`, and a `TypeError` if the value contains itself.
 */
export function toSendable(value: unknown, options?: SendOptions): unknown {
  const weightMax = options?.weightMax ?? WEIGHT_MAX;
  const weight = addWeight(0, value, weightMax);

  if (weight >= GIVEN_UP) return new Conversion(options).convert(value, "");
  if (weight > weightMax) throw new TooLarge(options?.root ?? "payload");
  return value;
}

/**
 * Adds a value's weight to `sum`, until that's above `max`. Returns at least `GIVEN_UP` unless JSON can write the value as it is. Nearly all
 * payloads end here, so this does as little as it can. A replacer would double the time of `JSON.stringify`.
 */
function addWeight(sum: number, value: unknown, max: number): number {
  return isObject(value) ? addContainer(sum, value, max, 0) : addLeaf(sum, value);
}

function addLeaf(sum: number, value: unknown): number {
  if (typeof value === "string") return addText(sum + VALUE_WEIGHT, value);
  if (typeof value === "number") return addNumber(sum, value);
  return typeof value === "boolean" || value === null ? sum + VALUE_WEIGHT : GIVEN_UP;
}

function addNumber(sum: number, value: number): number {
  if ((value | 0) === value) return sum + VALUE_WEIGHT;
  return Number.isFinite(value) ? sum + LONG_NUMBER_WEIGHT : GIVEN_UP;
}

function addText(sum: number, text: string): number {
  const total = sum + text.length;
  return total < ESCAPES_FROM_WEIGHT ? total : total + extraBytesOf(text);
}

function addContainer(sum: number, value: object, max: number, depth: number): number {
  if (depth === QUICK_DEPTH_MAX) return GIVEN_UP;
  let total = sum + CONTAINER_WEIGHT;

  if (Array.isArray(value)) {
    if ("toJSON" in value) return GIVEN_UP;

    for (let index = 0; index < value.length && total <= max; index++) {
      const item: unknown = value[index];
      total = isObject(item) ? addContainer(total, item, max, depth + 1) : addLeaf(total, item);
    }
    return total;
  }

  if (hasToJson(value)) return isValidDate(value) ? sum + DATE_WEIGHT : GIVEN_UP;
  if (value.constructor !== Object && (isError(value) || Symbol.toStringTag in value || "then" in value))
    return GIVEN_UP;

  // Twice as fast as `Object.keys`.
  for (const key in value) {
    // biome-ignore lint/suspicious/noPrototypeBuiltins: V8 makes this free in a `for … in`, unlike `Object.hasOwn`.
    if (!Object.prototype.hasOwnProperty.call(value, key)) continue;

    // The object has this key. `Reflect.get` needs no cast, but is slower.
    const field: unknown = value[key as keyof object];
    total = addText(total, key);
    total = isObject(field) ? addContainer(total, field, max, depth + 1) : addLeaf(total, field ?? null);
    if (total > max) return total;
  }

  const isEmpty = total === sum + CONTAINER_WEIGHT;
  return isEmpty && lossOf(value, value, true) !== undefined ? GIVEN_UP : total;
}

const DATE_WEIGHT = VALUE_WEIGHT + "2000-01-01T00:00:00.000Z".length;

function isValidDate(value: { toJSON(key: string): unknown }): boolean {
  return value.toJSON === Date.prototype.toJSON && value instanceof Date && !Number.isNaN(value.getTime());
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function hasToJson(value: { readonly toJSON?: unknown }): value is { toJSON(key: string): unknown } {
  return typeof value.toJSON === "function";
}

/** Takes the steps of `JSON.stringify`, and copies only the lists and objects in which something changes. */
class Conversion {
  readonly #root: string;
  readonly #weightMax: number;
  readonly #onLoss: SendOptions["onLoss"];
  /** The lists and objects around the current value, each with its own key. */
  readonly #parents = new Map<object, string | number>();
  #weight = 0;
  #hasLoss = false;

  constructor({ root = "payload", weightMax = WEIGHT_MAX, onLoss }: SendOptions = {}) {
    this.#root = root;
    this.#weightMax = weightMax;
    this.#onLoss = onLoss;
  }

  convert(value: unknown, key: string | number): unknown {
    if (typeof value === "string" || Number.isFinite(value))
      return this.#reach(value, addLeaf(this.#weight, value));

    const written = isError(value) ? value : jsonOf(value, key);
    const isNested = this.#parents.size > 0;
    if (isError(written)) {
      const part = publicPartOf(written, key, isNested);
      return this.#weigh(part, JSON.stringify(part).length);
    }

    // The rows of an ORM come this way.
    const isResult = written !== value && written !== null && !hasToJson(Object(written));
    const sum = isResult ? addWeight(this.#weight, written, this.#weightMax) : GIVEN_UP;
    if (sum < GIVEN_UP) return this.#reach(written, sum);

    const loss = lossOf(value, written, isNested && typeof key === "string");
    if (loss !== undefined) this.#lose(written, key, loss);

    return isObject(written) ? this.#convertContainer(written, key) : this.#weigh(written, VALUE_WEIGHT);
  }

  #convertContainer(container: object, key: string | number): object {
    if (this.#parents.has(container)) throw new TypeError("it has a circular structure");
    this.#weigh(container, CONTAINER_WEIGHT);

    this.#parents.set(container, key);
    const converted = Array.isArray(container)
      ? this.#convertItems(container)
      : this.#convertFields(container);
    this.#parents.delete(container);
    if (!hasToJson(converted)) return converted;

    // JSON calls `toJSON` only once, so the result's own must not run later.
    return Array.isArray(converted) ? [...converted] : { ...converted, toJSON: undefined };
  }

  #convertItems(list: readonly unknown[]): object {
    let copy: unknown[] | undefined;

    for (let index = 0; index < list.length; index++) {
      const item = list[index];
      const converted = this.convert(item, index);
      if (Object.is(converted, item)) continue;

      copy ??= [...list];
      copy[index] = converted;
    }
    return copy ?? list;
  }

  #convertFields(object: object): object {
    let copy: object | undefined;

    for (const key of Object.keys(object)) {
      // As above, the object has this key.
      const field: unknown = object[key as keyof object];
      const converted = this.convert(field, this.#reach(key, addText(this.#weight, key)));
      if (Object.is(converted, field)) continue;

      copy ??= { ...object };
      put(copy, key, converted);
    }
    return copy ?? object;
  }

  #weigh<Value>(value: Value, weight: number): Value {
    return this.#reach(value, this.#weight + weight);
  }

  #reach<Value>(value: Value, sum: number): Value {
    this.#weight = sum;
    if (this.#weight > this.#weightMax) throw new TooLarge(this.#root);
    return value;
  }

  #lose(value: unknown, key: string | number, loss: string): void {
    // The error says what is wrong. An unhandled rejection would end the process.
    if (value instanceof Promise) value.catch(() => {});
    if (this.#hasLoss) return;

    this.#hasLoss = true;
    const error = new LossyValue(this.#root, [...this.#parents.values(), key].slice(1), loss);
    if (this.#onLoss === undefined) throw error;
    this.#onLoss(error);
  }
}

/** Applications often give `BigInt` a `toJSON`. */
function jsonOf(value: unknown, key: string | number): unknown {
  if (isObject(value)) return hasToJson(value) ? value.toJSON(String(key)) : value;
  return typeof value === "bigint" ? (Object(value).toJSON?.call(value, String(key)) ?? value) : value;
}

/** The bytes beyond one for each character. It takes each control character and surrogate for an escape such as `\u0001`. */
function extraBytesOf(text: string): number {
  let bytes = 0;

  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code < 0x20 || (code & 0xf800) === 0xd800) bytes += 5;
    else if (code >= 0x80) bytes += code < 0x800 ? 1 : 2;
  }
  return bytes;
}
