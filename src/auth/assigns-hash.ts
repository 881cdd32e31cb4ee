/** Lets a client tell whether two of its connections have the same assigns and permissions, without being able to guess them. */

import { createHmac } from "node:crypto";
import { types } from "node:util";
import { hashOf } from "./claims-hash.js";

/** These limit the work for each connection, and end a cycle. */
const VALUES_MAX = 10_000;
const DEPTH_MAX = 100;

/** Returns undefined for a value that isn't plain JSON, because its hash could miss a difference. */
export type AssignsHasher = (value: unknown) => string | undefined;

export function assignsHasher(secret: string | Uint8Array): AssignsHasher {
  // The application may sign its tokens with the same secret.
  const key = createHmac("sha256", secret).update("simurgh assigns hash").digest();

  return (value) =>
    isPlainJson(value) ? createHmac("sha256", key).update(hashOf(value)).digest("base64url") : undefined;
}

/** `undefined` is allowed, because `connect` often copies a claim that a token lacks. */
function isPlainJson(root: unknown): boolean {
  const values = [{ value: root, depth: 0 }];

  for (const { value, depth } of values) {
    if (isLeaf(value)) continue;
    if (typeof value !== "object" || value === null || types.isProxy(value)) return false;

    const isList = Array.isArray(value);
    const keys = Reflect.ownKeys(value).filter((key) => !isList || key !== "length");
    const isPlain = isList
      ? keys.length === value.length
      : [Object.prototype, null].includes(Object.getPrototypeOf(value));
    if (!isPlain || depth > DEPTH_MAX || values.length + keys.length > VALUES_MAX) return false;

    for (const key of keys) {
      const property = Object.getOwnPropertyDescriptor(value, key);
      if (typeof key === "symbol" || !property?.enumerable || !("value" in property)) return false;
      values.push({ value: property.value, depth: depth + 1 });
    }
  }
  return true;
}

function isLeaf(value: unknown): boolean {
  return (
    value === null || Number.isFinite(value) || ["string", "boolean", "undefined"].includes(typeof value)
  );
}
