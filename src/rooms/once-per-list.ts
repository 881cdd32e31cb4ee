/**
 * A commit that doesn't change a record's timers, failed jobs or members passes that list on as the same object. What is derived from such a
 * list therefore serves many commits, and is freed with the list.
 */

/** For a shorter list, computing again is cheaper than remembering. */
export const LONG_FROM_ITEMS = 16;

/** `compute` MUST depend only on the list. Neither the list nor the result may ever change. */
export function oncePerList<Item, Result extends NonNullable<unknown>>(
  compute: (list: readonly Item[]) => Result,
): (list: readonly Item[]) => Result {
  const results = new WeakMap<readonly Item[], Result>();

  return (list) => {
    if (list.length < LONG_FROM_ITEMS) return compute(list);

    const result = results.get(list) ?? compute(list);
    results.set(list, result);
    return result;
  };
}
