/** A value that changes. Creating or reading a binding has no effect; only a subscription has. */
export interface Binding<Value> {
  /** The value before the first subscription. Render it on the server and during hydration. */
  readonly initial: Value;
  /** The current value. It is the same object until something changes. */
  readonly get: () => Value;
  /** Calls `listener` with the current value, and after each change, until the returned function is called. */
  readonly subscribe: (listener: (value: Value) => void) => () => void;
}

interface BindingSource<Value> {
  readonly initial: Value;
  get(): Value;
  /** Calls `changed` whenever the value may have changed, until the returned function is called. */
  watch(changed: () => void): () => void;
}

export function createBinding<Value>({ initial, get, watch }: BindingSource<Value>): Binding<Value> {
  function subscribe(listener: (value: Value) => void): () => void {
    let delivered = get();
    listener(delivered);

    function deliverChange(): void {
      const value = get();
      if (value === delivered) return;

      delivered = value;
      listener(value);
    }

    const stop = watch(deliverChange);
    // Watching can change the value, for example by sharing the join of a topic that is already joined.
    deliverChange();
    return stop;
  }

  return { initial, get, subscribe };
}

/** A binding that never changes. */
export function constantBinding<Value>(value: Value): Binding<Value> {
  return createBinding({ initial: value, get: () => value, watch: () => () => {} });
}

/** One function that calls all of `stops`. */
export function stopAll(...stops: readonly (() => void)[]): () => void {
  return () => {
    for (const stop of stops) stop();
  };
}

/** The value of all empty lists, so that an empty list never counts as a change. */
export const emptyList: readonly never[] = [];
