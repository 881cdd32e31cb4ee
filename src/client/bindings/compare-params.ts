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

/**
 * What a component does about the join of its topic:
 *
 * - `share` it,
 * - `inherit` it from a component that is gone,
 * - `extend` it with more params,
 * - `replace` it, or
 * - `yield` to it, and not push.
 */
export type Verdict = "share" | "inherit" | "extend" | "replace" | "yield";

export interface Contest {
  readonly joined: Params;
  readonly wanted: Params;
  /** Whether whatever has given the join its params is still there. */
  readonly hasOwner: boolean;
  /** What that wants by now. Undefined if it can't be told. */
  ofOwner(): Params | undefined;
  /** False for a hidden component beside visible ones. */
  mayMoveOthers(): boolean;
  /** Whether the topic has components that are gone, or their pushes. */
  hasLeftovers(): boolean;
}

export function judge({ joined, wanted, hasOwner, ofOwner, mayMoveOthers, hasLeftovers }: Contest): Verdict {
  if (hasOwner && covers(joined, wanted)) return "share";
  if (isEqual(joined, wanted)) return "inherit";

  const ownersParams = hasOwner ? ofOwner() : {};
  if (ownersParams === undefined || !covers(wanted, ownersParams) || !mayMoveOthers()) return "yield";

  return covers(wanted, joined) && !hasLeftovers() ? "extend" : "replace";
}
