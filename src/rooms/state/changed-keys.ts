/** A large object or list remembers the keys that actions have changed, so that its size and its diff need no pass over the others. */

/** After this many changed keys, a chain begins anew. That limits its memory, and costs one diff a full pass. */
const CHAINED_KEYS_MAX = 500;

/** One version of a container. It does not refer to the container, so a chain keeps no earlier state in memory. */
interface Version {
  readonly previous: Version | undefined;
  readonly changed: readonly string[];
  /** The changed keys of this version and of all earlier ones. */
  readonly count: number;
}

const versions = new WeakMap<object, Version>();

/** The only keys that may differ in two containers. Undefined unless a chain of `noteChange` leads from `before` to `after`. */
export function changedKeys(before: object, after: object): ReadonlySet<string> | undefined {
  const first = versions.get(before);
  if (first === undefined) return undefined;

  const keys = new Set<string>();
  for (let version = versions.get(after); version !== first; version = version.previous) {
    if (version === undefined) return undefined;
    for (const key of version.changed) keys.add(key);
  }
  return keys;
}

/** `next` is a copy of `base` in which only these keys differ. A list MUST have kept its length. */
export function noteChange(base: object, next: object, changed: readonly string[]): void {
  let previous = versions.get(base);
  if (previous === undefined || previous.count > CHAINED_KEYS_MAX) {
    previous = { previous: undefined, changed: [], count: 0 };
    versions.set(base, previous);
  }

  versions.set(next, { previous, changed, count: previous.count + changed.length });
}
