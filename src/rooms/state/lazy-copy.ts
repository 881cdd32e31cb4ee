import { inspect } from "node:util";
import { put } from "../../shared/json.js";
import { fill } from "./large-objects.js";
import { keysIn, knownValueIn, Overlay, type StateObject, type StateValue, valueIn } from "./overlay.js";

/** `console.log` bypasses a proxy and reads its target. Node and Bun each read one of these properties before they list the keys. */
const READ_BY_LOG = [Symbol.toStringTag, inspect.custom];

const LAZY_COPY = Symbol("lazy copy");

/** One getter for all copies. V8 would keep a closure, and all drafts with it, until its next major garbage collection. */
const COMPLETE_ON_READ: PropertyDescriptor = {
  configurable: true,
  get(this: { readonly [LAZY_COPY]?: LazyCopy }): void {
    this[LAZY_COPY]?.complete();
  },
};

/**
 * The copy of a large object or an overlay, for its draft. It gets each key on first use, and all keys as soon as anything but a single string key is
 * used. It is then an ordinary object, so no library can see its symbols and conclude that it isn't plain.
 */
export class LazyCopy {
  readonly base: StateObject;
  /** Until it is complete, it has only the keys that were used. Added keys are in their order. */
  readonly object: Record<string, unknown> = { [LAZY_COPY]: this };
  /** The keys of `base` that were deleted. Some may have been added again. */
  readonly deleted = new Set<string>();
  readonly #draftOf: (overlay: Overlay) => unknown;
  #stage: "lazy" | "filling" | "complete" = "lazy";

  constructor(base: StateObject, draftOf: (overlay: Overlay) => unknown) {
    this.#draftOf = draftOf;
    this.base = base;

    for (const key of READ_BY_LOG) Object.defineProperty(this.object, key, COMPLETE_ON_READ);
  }

  /** Throws if the callback has caught a stack overflow in `complete`. A half-filled copy must be neither read nor stored. */
  get isComplete(): boolean {
    if (this.#stage === "filling")
      throw new RangeError("the stack overflowed while room.state was being read");
    return this.#stage === "complete";
  }

  /** Call it before each use of a key of `object`. */
  load(key: string | symbol): void {
    if (this.isComplete) return;

    if (typeof key === "symbol") this.complete();
    else if (!Object.hasOwn(this.object, key) && !this.deleted.has(key)) {
      const value = valueIn(this.base, key);
      if (value !== undefined) put(this.object, key, this.#withoutOverlay(value));
    }
  }

  /** Call it before a key is deleted from `object`. */
  noteDeleted(key: string | symbol): void {
    if (typeof key === "symbol") this.complete();
    else if (valueIn(this.base, key) !== undefined) this.deleted.add(key);
  }

  /** Gives `object` all its keys, in their order. */
  complete(): void {
    if (this.isComplete) return;
    this.#stage = "filling";

    const { base, object, deleted } = this;
    const used = Object.entries(object);
    for (const key of Reflect.ownKeys(object)) Reflect.deleteProperty(object, key);

    fill(object, keysIn(base), (key) =>
      deleted.has(key) ? undefined : this.#withoutOverlay(knownValueIn(base, key)),
    );
    for (const [key, value] of used) put(object, key, value);
    this.#stage = "complete";
  }

  /** `console.log` would show an overlay in `object`, so its draft takes its place right away. */
  #withoutOverlay(value: StateValue): unknown {
    return value instanceof Overlay ? this.#draftOf(value) : value;
  }
}
