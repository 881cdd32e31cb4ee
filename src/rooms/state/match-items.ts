import type { Json } from "../../shared/json.js";
import { isJsonContainer } from "./changes.js";

/** Where the items of a list were before. */
export interface Matches {
  /** For each new item, the index of an old one that is the same object, or else equal. -1 if there is none. */
  readonly sources: readonly number[];
  /** The indexes of the old items that are no source, in rising order. */
  readonly unused: readonly number[];
}

/** Uses each old item at most once. `textOf` returns the JSON text of a list or object, or undefined to leave it unmatched. */
export function matchItems(
  before: readonly Json[],
  after: readonly Json[],
  textOf: (item: Json) => string | undefined,
): Matches {
  let sources = after.map(() => -1);
  let unused = before.map((_item, index) => index);

  const byIdentity = (item: Json | undefined) => item;
  const byText = (item: Json | undefined) => (isJsonContainer(item) ? textOf(item) : undefined);

  for (const keyOf of [byIdentity, byText]) {
    const keys = after.map((item, index) => (sources[index] === -1 ? keyOf(item) : undefined));
    const candidates = new Map<Json | undefined, number[]>();

    // Of several equal items, the one at the same index wins, and then the first one.
    for (const source of [...unused].reverse()) {
      const key = keyOf(before[source]);
      if (key === undefined) continue;

      if (key === keys[source]) sources[source] = source;
      else if (candidates.has(key)) candidates.get(key)?.push(source);
      else candidates.set(key, [source]);
    }

    sources = sources.map((source, index) =>
      source >= 0 ? source : (candidates.get(keys[index])?.pop() ?? -1),
    );
    const used = new Set(sources);
    unused = unused.filter((source) => !used.has(source));
  }

  return { sources, unused };
}
