/** The rule for every value that leaves the application's code, on the server and in the client: JSON must not drop its content. */

/**
 * Names what JSON would drop of one value, such as `an invalid date`, without looking at its fields. Undefined: nothing.
 *
 * `written` is the result of the value's `toJSON`, or else the value. An object may leave out a field that is undefined or a method, but
 * any other place would get `null` for it.
 */
export function lossOf(value: unknown, written: unknown, isField: boolean): string | undefined {
  // The invalid dates of Luxon, Day.js and Moment behave like the built-in one.
  if (written === null) return Number.isNaN(value?.valueOf?.()) ? "an invalid date" : undefined;

  const type = typeof written;
  if (type === "number") return Number.isFinite(written) ? undefined : `${written}`;
  if (type === "object") return hiddenKindOf(Object(written));

  const isKept =
    type === "string" || type === "boolean" || (isField && (type === "undefined" || type === "function"));
  return isKept ? undefined : `of type ${type}`;
}

function hiddenKindOf(object: {
  readonly then?: unknown;
  readonly [Symbol.toStringTag]?: string;
}): string | undefined {
  if (Array.isArray(object)) return undefined;
  if (typeof object.then === "function") return "a promise";

  // A built-in object hides its content even if someone has added a field, as upload libraries do with a `File`.
  // A date only gets here as the result of a `toJSON`.
  const tag = object instanceof Date ? "Date" : object[Symbol.toStringTag];
  const isHidden =
    (tag && tag in globalThis) ||
    (Object.keys(object).length === 0 && (tag || inheritsData(Object.getPrototypeOf(object))));
  return isHidden ? `of type ${tag ?? object.constructor?.name}` : undefined;
}

/** An instance without fields may be empty. With getters or inherited data, it keeps its content where JSON can't see it. */
function inheritsData(prototype: object | null): boolean {
  const parent = prototype && Object.getPrototypeOf(prototype);
  if (!parent) return false;

  const members = Object.values(Object.getOwnPropertyDescriptors(prototype));
  return members.some(({ value }) => typeof value !== "function") || inheritsData(parent);
}

export function describeLoss(field: string, loss: string): string {
  return `${field} is ${loss}, which JSON cannot carry: ${loss === "a promise" ? "await" : "convert"} it first`;
}
