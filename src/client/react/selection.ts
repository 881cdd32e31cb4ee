/** What a selector has returned, or thrown. It stays the same object for as long as the component needn't render. */
export interface Selection<Selected> {
  readonly value?: Selected;
  readonly failure?: { readonly cause: unknown };
}

/** Anything deeper counts as changed, which ends the comparison of a cyclic value. */
const depthMax = 32;

/** Returns a function that calls `select` once for each state. While the result equals `previous`, it returns `previous`. */
export function createSelector<State, Selected>(
  select: (state: State) => Selected,
  previous: Selection<Selected>,
): (state: State | undefined) => Selection<Selected> {
  let latest: { readonly state: State | undefined } | undefined;
  let selection = previous;

  return (state) => {
    if (latest !== undefined && latest.state === state) return selection;
    latest = { state };

    const next = state === undefined ? {} : trySelect(select, state);
    const failsAlike = (next.failure === undefined) === (selection.failure === undefined);
    if (!failsAlike || !areEqual(selection.value, next.value, 0)) selection = next;
    return selection;
  };
}

function trySelect<State, Selected>(select: (state: State) => Selected, state: State): Selection<Selected> {
  try {
    return { value: select(state) };
  } catch (cause) {
    // Not thrown: the cause can be another user's change, such as the removal of the item.
    return { failure: { cause } };
  }
}

/** Compares arrays and plain objects by content, including the order of keys. A state's unchanged parts are identical, so it skips them. */
function areEqual(a: unknown, b: unknown, depth: number): boolean {
  if (Object.is(a, b)) return true;
  if (depth === depthMax) return false;

  if (Array.isArray(a) && Array.isArray(b)) {
    // A frozen list is much slower to read than to copy.
    const [before, after] = [[...a], [...b]];
    return (
      before.length === after.length && before.every((item, index) => areEqual(item, after[index], depth + 1))
    );
  }
  if (!isPlainObject(a) || !isPlainObject(b)) return false;

  const keys = Object.keys(a);
  return areEqual(keys, Object.keys(b), depth) && keys.every((key) => areEqual(a[key], b[key], depth + 1));
}

function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null) return false;

  // The result of `Object.groupBy` has no prototype.
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
