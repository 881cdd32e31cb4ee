import { createHash } from "node:crypto";

/** The groups of `pattern` in the cursor of a list. A cursor comes from users, so any other text throws a `RangeError`. */
export function readCursor(cursor: string, pattern: RegExp): string[] {
  const match = pattern.exec(cursor);
  if (match !== null) return match.slice(1);

  throw new RangeError("the cursor is invalid: pass the one from the previous page, or none");
}

/** The epoch of a store as 12 hexadecimal digits, by which a list notices that its cursor is from before a restart. */
export function hashOfEpoch(epoch: string): string {
  return createHash("sha256").update(epoch).digest("hex").slice(0, 12);
}
