/** An error's fields often hold secrets, such as the URL, headers and body of a failed request. So only its public part is sent. */

/** Also true for the errors of another realm, such as Node's own under Jest. */
export function isError(value: unknown): value is Error {
  if (typeof value !== "object" || value === null) return false;
  return value instanceof Object ? value instanceof Error : isForeignError(value);
}

/** Looks for that realm's `Error.prototype`. The tag of `toString` isn't enough, because classes such as `DOMException` change it. */
function isForeignError(value: object): boolean {
  for (let parent = Object.getPrototypeOf(value); parent !== null; parent = Object.getPrototypeOf(parent))
    if (
      Object.hasOwn(parent, "message") &&
      Object.getOwnPropertyDescriptor(parent, "name")?.value === "Error"
    )
      return true;

  return false;
}

/** `{ reason, code }`. A nested error is only its message if it has no code, or if it's itself the `reason`. */
export function publicPartOf(
  error: Error & { readonly code?: unknown },
  key: string | number,
  isNested: boolean,
): unknown {
  // Some libraries copy a response's fields onto the error, so `message` can be an object.
  const reason = typeof error.message === "string" ? error.message : "";
  const { code } = error;

  if (isNested && key === "reason") return reason;
  if (typeof code === "string") return { reason, code };
  return isNested ? reason : { reason };
}
