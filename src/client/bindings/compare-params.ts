import type { Params } from "../subscriber.js";

/** Whether `all` has each of `some`, with the same value. `since` doesn't count, because each handle has its own. */
export function covers(all: Params, some: Params): boolean {
  return Object.entries(some).every(
    ([name, value]) =>
      name === "since" || value === undefined || JSON.stringify(value) === JSON.stringify(all[name]),
  );
}

export function isEqual(one: Params, other: Params | undefined): boolean {
  return other !== undefined && covers(one, other) && covers(other, one);
}

/** Undefined if the application's function throws. That must not fail another component, and the join that needs them reports it. */
export function read(make: () => Params): Params | undefined {
  try {
    return make();
  } catch {
    return undefined;
  }
}
