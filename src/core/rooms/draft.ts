/**
 * A state is immutable, but an action changes it in place. So the action gets a draft, which copies only the parts that it reads.
 * `settle` then makes the next state, in which all that has not changed is the same object as before.
 */

import type { Json } from "../shared/json.js";
import { type InheritedNames, objectAsText } from "./inherited-names.js";
import { freezeCopy, frozenObjectOf, shallowCopy } from "./large-objects.js";
import { depthOf, isPart, isPlainObject, type Part, put, settleLeaf } from "./plain-json.js";
import { DEPTH_MAX, NotJson, TooDeep, TooManyKeys } from "./state-errors.js";

/** The drafts of one callback. */
export class Drafts {
  /** All objects and lists that the callback has had in its hands. Any other one in a draft is still a frozen part of the state. */
  readonly #seen = new Map<object, Draft | "added">();
  readonly names: InheritedNames;
  /** For each object that `settle` makes. */
  keysMax = Number.POSITIVE_INFINITY;

  constructor(names: InheritedNames) {
    this.names = names;
  }

  open(state: Json, depth = 0): unknown {
    if (!isPart(state)) return state;

    const draft = new Draft(this, state, depth);
    this.#seen.set(draft.proxy, draft);
    return draft.proxy;
  }

  /** The callback has put a value into a draft. */
  add(value: unknown): void {
    if (!isPart(value) || this.#seen.has(value)) return;

    this.#seen.set(value, "added");
    this.names.adopt(value, (part) => this.draftOf(part) === undefined);
  }

  isUntouched(value: unknown): value is Part & Json {
    return isPart(value) && !this.#seen.has(value);
  }

  draftOf(value: unknown): Draft | undefined {
    const seen = isPart(value) ? this.#seen.get(value) : undefined;
    return seen === "added" ? undefined : seen;
  }

  /**
   * Returns a value as a frozen state. Objects of the application are copied, and a property that is undefined counts as missing.
   * Throws `NotJson` if another node would not read the same value, `TooDeep`, and `TooManyKeys`.
   */
  settle(value: unknown, depth = 0): Json {
    if (!isPart(value)) return settleLeaf(value);
    if (depth > DEPTH_MAX) throw new TooDeep();

    const draft = this.draftOf(value);
    if (draft === undefined) return this.#settleAdded(value, depth);

    const settled = this.#settleDraft(draft, depth);
    // The parts that it has kept were checked only for the place that it had before.
    if (depth > draft.depth && depth + depthOf(settled) > DEPTH_MAX) throw new TooDeep();
    return settled;
  }

  #settleAdded(value: Part, depth: number): Json {
    if (Array.isArray(value)) {
      return Object.freeze(Array.from(value, (item, index) => this.#settleAt(index, item, depth)));
    }
    return this.#settleObject(value, (key, part) => this.#settleAt(key, part, depth));
  }

  #settleDraft(draft: Draft, depth: number): Json {
    const { base, copy } = draft;
    if (!draft.isReshaped) return this.#settleTouched(draft, depth);

    // V8 is slow to read a frozen list.
    const before = Array.isArray(base) ? shallowCopy(base) : base;
    const settlePart = (key: string | number, value: unknown): Json => {
      const isKept = value !== undefined && Object.is(value, Reflect.get(before, key));
      // The state has only JSON.
      return isKept || this.isUntouched(value) ? (value as Json) : this.#settleAt(key, value, depth);
    };
    if (Array.isArray(copy)) return Object.freeze(Array.from(copy, (item, index) => settlePart(index, item)));
    return this.#settleObject(copy, settlePart);
  }

  #settleObject(object: Part, settlePart: (key: string, part: unknown) => Json): Json {
    if (!isPlainObject(object)) throw new NotJson(`is a ${object.constructor?.name}`);

    const keys = Object.keys(object);
    if (keys.length > this.keysMax) throw new TooManyKeys();

    return frozenObjectOf(keys, (key) => {
      const part = Reflect.get(object, key);
      return part === undefined ? undefined : settlePart(key, part);
    });
  }

  /** The usual case, which looks only at the keys that the callback has used. */
  #settleTouched({ base, copy, touched }: Draft, depth: number): Json {
    let next: Part | undefined;

    for (const key of touched) {
      const value = Reflect.get(copy, key);
      const settled = this.#settleAt(Array.isArray(base) ? Number(key) : key, value, depth);
      if (settled === Reflect.get(base, key)) continue;

      next ??= shallowCopy(base);
      put(next, key, settled);
    }
    // It is a copy of a part of the state, with settled values.
    return next === undefined ? base : (freezeCopy(next, base) as Json);
  }

  #settleAt(key: string | number, value: unknown, parentDepth: number): Json {
    try {
      return this.settle(value, parentDepth + 1);
    } catch (cause) {
      if (cause instanceof NotJson) cause.path.unshift(key);
      throw cause;
    }
  }
}

/** Node's `console.log` takes a proxy for revoked if its target has `null` at index 0. It shows the items by their descriptors. */
const forInspection: ProxyHandler<Part> = {
  get(copy, key) {
    const isNullAtZero =
      key === "0" && Reflect.get(copy, key) === null && Reflect.getOwnPropertyDescriptor(copy, key)?.writable;
    return isNullAtZero ? undefined : Reflect.get(copy, key);
  },
};

/** Through the proxy, these methods would be slow: most of them would make a draft of each item that they move. */
type Shortcut = "push" | "splice" | "shift" | "unshift";

function isShortcut(key: string | symbol): key is Shortcut {
  return key === "push" || key === "splice" || key === "shift" || key === "unshift";
}

/**
 * One object or list of the state, as the handler of a proxy. The target is a shallow copy, so all that has no trap here behaves as it
 * does for plain data, and `console.log` shows the right values.
 */
class Draft implements ProxyHandler<Part> {
  readonly base: Part & Json;
  readonly copy: Part;
  readonly proxy: Part;
  readonly depth: number;
  /** The keys of `base` that have another value in `copy`. Complete unless `isReshaped`. */
  readonly touched = new Set<string>();
  /** Whether keys were added, removed or moved. */
  isReshaped = false;
  readonly #drafts: Drafts;

  constructor(drafts: Drafts, base: Part & Json, depth: number) {
    this.#drafts = drafts;
    this.base = base;
    this.copy = shallowCopy(base);
    this.proxy = new Proxy(
      Array.isArray(base) || 0 in base ? new Proxy(this.copy, forInspection) : this.copy,
      this,
    );
    this.depth = depth;
  }

  get(_target: Part, key: string | symbol): unknown {
    if (Object.hasOwn(this.copy, key)) return this.#read(key);
    if (this.#hides(key)) return undefined;

    const isList = Array.isArray(this.copy);
    if (isList && isShortcut(key)) return this.#shortcut(key);
    if (!isList && key === Symbol.toPrimitive && this.#hides("toString")) return objectAsText;
    return Reflect.get(this.copy, key);
  }

  has(_target: Part, key: string | symbol): boolean {
    return Object.hasOwn(this.copy, key) || (key in this.copy && !this.#hides(key));
  }

  set(_target: Part, key: string | symbol, value: unknown): boolean {
    const isNew = !Object.hasOwn(this.copy, key);
    this.#drafts.add(value);

    if (isNew || value === undefined || key === "length" || typeof key === "symbol") this.isReshaped = true;
    else this.touched.add(key);

    if (!isNew) return Reflect.set(this.copy, key, value);

    if (typeof key === "string") this.#drafts.names.added(key);
    return Reflect.defineProperty(this.copy, key, {
      value,
      writable: true,
      enumerable: true,
      configurable: true,
    });
  }

  deleteProperty(_target: Part, key: string | symbol): boolean {
    this.isReshaped = true;
    return Reflect.deleteProperty(this.copy, key);
  }

  getOwnPropertyDescriptor(_target: Part, key: string | symbol): PropertyDescriptor | undefined {
    if (Object.hasOwn(this.copy, key)) this.#read(key);
    return Reflect.getOwnPropertyDescriptor(this.copy, key);
  }

  defineProperty(_target: Part, key: string | symbol, descriptor: PropertyDescriptor): boolean {
    // A property that is frozen cannot be given a draft later.
    if (Object.hasOwn(this.copy, key)) this.#read(key);

    this.isReshaped = true;
    this.#drafts.add(descriptor.value);
    return Reflect.defineProperty(this.copy, key, descriptor);
  }

  setPrototypeOf(_target: Part, prototype: object | null): boolean {
    this.isReshaped = true;
    return Reflect.setPrototypeOf(this.copy, prototype);
  }

  #hides(key: string | symbol): boolean {
    if (Array.isArray(this.copy)) return key === "__proto__";
    return typeof key === "string" && this.#drafts.names.hides(key);
  }

  #read(key: string | symbol): unknown {
    const value = Reflect.get(this.copy, key);
    if (!this.#drafts.isUntouched(value)) return value;

    const draft = this.#drafts.open(value, this.depth + 1);
    if (Reflect.set(this.copy, key, draft)) {
      this.touched.add(String(key));
      return draft;
    }

    // A getter of the application has made the value.
    this.#drafts.add(value);
    return value;
  }

  #shortcut(name: Shortcut): (...values: unknown[]) => unknown {
    const method = Array.prototype[name];
    const draft = this;

    return function (this: unknown, ...values) {
      return this === draft.proxy ? draft.#callOnCopy(method, values) : Reflect.apply(method, this, values);
    };
  }

  #callOnCopy(method: (...values: never[]) => unknown, values: readonly unknown[]): unknown {
    const drafts = this.#drafts;
    const open = (item: unknown): unknown =>
      drafts.isUntouched(item) ? drafts.open(item, this.depth + 1) : item;

    this.isReshaped = true;
    for (const value of values) drafts.add(value);

    const result = Reflect.apply(method, this.copy, values);
    return method === Array.prototype.splice ? result.map(open) : open(result);
  }
}
