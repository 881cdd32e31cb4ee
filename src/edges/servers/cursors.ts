/** The groups of `pattern` in the cursor of a list. A cursor comes from users, so any other text throws a `RangeError`. */
export function readCursor(cursor: string, pattern: RegExp): string[] {
  const match = pattern.exec(cursor);
  if (match !== null) return match.slice(1);

  throw new RangeError("the cursor is invalid: pass that of the page before, or none");
}
