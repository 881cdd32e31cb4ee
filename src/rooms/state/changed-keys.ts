/** A large object or list remembers the keys that actions have changed, so that its size and its diff need no pass over the others. */

/** A pass over a smaller list or object costs less than noting its changes. */
const NOTED_FROM_ITEMS = 200;

/** The memory that a chain may take, per item of its container. A full chain starts over, which costs one diff a full pass. */
const CHAIN_BYTES_PER_ITEM = 16;

const HEAP_BYTES = { version: 100, key: 24, character: 2 };

/** One version of a container. It does not refer to the container, so a chain keeps no earlier state in memory. */
interface Version {
  readonly previous: Version | undefined;
  readonly changed: readonly string[];
  /** The memory of this version and of all earlier ones. */
  readonly bytes: number;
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

/** `next` has `length` items, and differs from `base` only in these keys. A list MUST have kept its length. */
export function noteChange(base: object, next: object, changed: readonly string[], length: number): void {
  if (length < NOTED_FROM_ITEMS) return;

  const bytesMax = length * CHAIN_BYTES_PER_ITEM;
  let bytes = HEAP_BYTES.version;
  for (const key of changed) bytes += HEAP_BYTES.key + HEAP_BYTES.character * key.length;
  if (bytes > bytesMax) return;

  let previous = versions.get(base);
  if (previous === undefined || previous.bytes + bytes > bytesMax) {
    previous = { previous: undefined, changed: [], bytes: 0 };
    versions.set(base, previous);
  }

  versions.set(next, { previous, changed, bytes: previous.bytes + bytes });
}

/** `copy` has the same keys and values as `original`. */
export function noteEqual(original: object, copy: object): void {
  const version = versions.get(original);
  if (version !== undefined) versions.set(copy, version);
}
