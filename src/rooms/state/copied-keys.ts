/** Integer keys take their extra memory only in objects that were built key by key, and not in those that were parsed from the store. */

import { integerKeyBytes, isIntegerKey } from "../../limits/integer-keys.js";

/** About what the estimate of a state allows for any object with a few keys. */
const NEGLIGIBLE_BYTES = 300;

const bytesOfCopies = new WeakMap<object, number>();

/** Call it with each new object of a state that isn't parsed. */
export function noteCopy<Copy extends object>(copy: Copy, keys: readonly string[]): Copy {
  const bytes = integerKeyBytes(keys);
  if (bytes > NEGLIGIBLE_BYTES) bytesOfCopies.set(copy, bytes);
  return copy;
}

export function copiedKeyBytes(object: object, keys: readonly string[]): number {
  return isIntegerKey(keys[0] ?? "") ? (bytesOfCopies.get(object) ?? 0) : 0;
}
