/** Calls `create` only when the key differs from the previous one, so that a binding lives as long as its topic stays the same. */
export function memoizeLast<Key, Value>(create: (key: Key) => Value): (key: Key) => Value {
  let last: { readonly key: Key; readonly value: Value } | undefined;

  return (key) => {
    if (last === undefined || last.key !== key) last = { key, value: create(key) };
    return last.value;
  };
}
