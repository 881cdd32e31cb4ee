import { SimurghError } from "../../runtime/errors.js";

/** The groups of `pattern` in the cursor of a list. A cursor comes from users, so any other text throws `store_refused`. */
export function readCursor(cursor: string, pattern: RegExp): string[] {
  const match = pattern.exec(cursor);
  if (match !== null) return match.slice(1);

  throw new SimurghError("store_refused", "the cursor is invalid: pass that of the page before, or none");
}
