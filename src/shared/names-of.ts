/** The names of all properties that an object has or inherits, such as the getters of a class, without those that every object has. */
export function namesOf(object: object | null): string[] {
  // Not a comparison with `Object.prototype`, because each realm has its own.
  if (object === null || Object.hasOwn(object, "isPrototypeOf")) return [];

  const names = [...Object.getOwnPropertyNames(object), ...namesOf(Object.getPrototypeOf(object))];
  return [...new Set(names)].filter((name) => name !== "constructor");
}
