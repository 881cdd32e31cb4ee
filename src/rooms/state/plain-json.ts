import { copyText } from "../../shared/copy-text.js";
import type { Json } from "../../shared/json.js";
import { NotJson } from "./state-errors.js";

/** An object or a list, which need not be JSON yet. See also `JsonContainer`. */
export type Container = object;

export function isContainer(value: unknown): value is Container {
  return typeof value === "object" && value !== null;
}

/** Test runners such as Jest have an `Object` of their own, so the prototype cannot be compared. */
export function isPlainObject(container: Container): boolean {
  const prototype = Object.getPrototypeOf(container);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** All characters but printable ASCII, and the two that JSON escapes. */
const NEEDS_MORE_THAN_ONE_BYTE = /[^ -~]|["\\]/;

/** For keys and other short texts, a loop is faster than starting the pattern. */
const SHORT_LENGTH_MAX = 12;

/** Whether each character takes one byte in JSON. */
export function isPlainText(text: string): boolean {
  if (text.length > SHORT_LENGTH_MAX) return !NEEDS_MORE_THAN_ONE_BYTE.test(text);

  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code < 0x20 || code > 0x7e || code === 0x22 || code === 0x5c) return false;
  }
  return true;
}

/** A value that is neither an object nor a list, as another node would read it. Throws `NotJson`. */
export function finalizeLeaf(value: unknown): Json {
  if (value === null || typeof value === "boolean") return value;
  if (typeof value === "string") return copyText(value);
  if (typeof value !== "number")
    throw new NotJson(value === undefined ? "is undefined" : `is a ${typeof value}`);
  if (!Number.isFinite(value)) throw new NotJson(`is ${value}`);

  // JSON has no negative zero.
  return value === 0 ? 0 : value;
}

/** The levels of objects and lists below a value. */
export function depthOf(value: Json): number {
  let depth = 0;
  if (!isContainer(value)) return depth;

  for (const child of Object.values(value))
    if (isContainer(child)) depth = Math.max(depth, 1 + depthOf(child));
  return depth;
}

/** Freezes a parsed JSON value and all that it contains. */
export function deepFreeze<Value>(value: Value): Value {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return value;

  for (const child of Object.values(value)) deepFreeze(child);
  return Object.freeze(value);
}
