import type { Json } from "../../shared/json.js";
import { isJsonContainer, isList, isObject } from "./changes.js";
import { keysIn, knownValueIn, type StateObject, type StateValue } from "./overlay.js";
import { isContainer, isPlainText } from "./plain-json.js";

/** A step takes about as long as comparing two numbers in a list. All steps together take a few tens of milliseconds. */
const STEPS_MAX = 1_000_000;
const STEPS_PER_CONTAINER = 4;
const STEPS_PER_KEY = 4;

/** Measuring a smaller list or object again is cheaper than remembering its size. */
const REMEMBERED_BYTES_MIN = 256;

/**
 * Compares and measures values for one diff, and counts that work. In a nested state, each level may read the same values again. So
 * once the work is spent, a diff stops looking for the shortest changes, and settles for correct ones.
 */
export class DiffWork {
  #stepsLeft = STEPS_MAX;
  readonly #bytes = new Map<object, number>();

  get isSpent(): boolean {
    return this.#stepsLeft <= 0;
  }

  /** Takes the steps if that many are left. */
  trySpend(steps: number): boolean {
    if (steps > this.#stepsLeft) return false;

    this.#stepsLeft -= steps;
    return true;
  }

  keysOf(object: StateObject): readonly string[] {
    const keys = keysIn(object);
    this.#stepsLeft -= keys.length * STEPS_PER_KEY;
    return keys;
  }

  /** Whether two values have the same JSON text. Once the work is spent: whether they are identical. */
  isEqual(a: Json | undefined, b: Json | undefined): boolean {
    this.#stepsLeft--;
    if (a === b) return true;
    if (this.isSpent || !isJsonContainer(a)) return false;

    this.#stepsLeft -= STEPS_PER_CONTAINER;
    if (isList(a))
      return isList(b) && a.length === b.length && a.every((item, index) => this.isEqual(item, b[index]));
    if (!isObject(b)) return false;

    const keys = this.keysOf(a);
    const otherKeys = this.keysOf(b);
    if (keys.length !== otherKeys.length) return false;

    return keys.every((key, index) => key === otherKeys[index] && this.isEqual(a[key], b[key]));
  }

  /** The JSON text of a value. Undefined once the work is spent. */
  textOf(value: Json): string | undefined {
    if (this.isSpent) return undefined;

    const text = JSON.stringify(value);
    this.#stepsLeft -= text.length / 2;
    return text;
  }

  /** The size of a value as JSON in UTF-8. If that is more than `limit`, it stops early, and returns some number above `limit`. */
  bytesOf(value: StateValue, limit = Number.POSITIVE_INFINITY): number {
    this.#stepsLeft--;
    if (typeof value === "string") return value.length > limit ? value.length : this.#textBytes(value);
    if (!isContainer(value)) return String(value).length;

    const known = this.#bytes.get(value);
    if (known !== undefined) return known;

    this.#stepsLeft -= STEPS_PER_CONTAINER;
    // The brackets, and a comma after each value but the last.
    let bytes = 1;

    if (isList(value)) {
      for (let index = 0; index < value.length && bytes <= limit; index++)
        bytes += this.bytesOf(value[index] ?? null, limit - bytes) + 1;
    } else {
      for (const key of this.keysOf(value)) {
        if (bytes > limit) break;
        bytes += this.bytesOf(key, limit - bytes) + 1;
        bytes += this.bytesOf(knownValueIn(value, key), limit - bytes) + 1;
      }
    }

    if (bytes >= REMEMBERED_BYTES_MIN && bytes <= limit) this.#bytes.set(value, bytes);
    return Math.max(bytes, "[]".length);
  }

  #textBytes(text: string): number {
    this.#stepsLeft -= text.length / 8;
    if (isPlainText(text)) return text.length + '""'.length;

    const json = JSON.stringify(text);
    let bytes = json.length;
    for (let index = 0; index < json.length; index++) {
      const code = json.charCodeAt(index);
      const isHalfOfPair = code >= 0xd800 && code <= 0xdfff;
      if (code >= 0x80) bytes += code < 0x800 || isHalfOfPair ? 1 : 2;
    }
    return bytes;
  }
}
