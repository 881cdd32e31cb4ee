/**
 * A state is immutable, but an action changes it in place. So the action gets a plain copy if that is cheap. Otherwise it gets a draft:
 * a proxy that copies only the containers that the action reads.
 */

import { type Json, put } from "../../shared/json.js";
import { isList } from "./changes.js";
import { type HiddenNames, objectAsText } from "./inherited-names.js";
import { LazyCopy } from "./lazy-copy.js";
import {
  isLargeObject,
  keysIn,
  Overlay,
  type StateContainer,
  type StateObject,
  type StateValue,
  writableCopyOf,
} from "./overlay.js";
import type { OwnObjects } from "./own-objects.js";
import { type Container, isContainer } from "./plain-json.js";
import { DraftTooSlow } from "./state-errors.js";

/** Noting an item of a list costs as much as looking at ten. */
const TOUCHED_SHARE_MAX = 0.1;

const PLAIN_FROM_ITEMS = 16;

/** `watchInside` looks at this many values in a run, because a loop can read the same container again and again. */
const LOOKS_MAX = 1_000;

/** The copies and drafts of one callback. */
export class Drafts {
  /** All objects and lists that the callback has had in its hands. Any other one in a draft is still a frozen container of the state. */
  readonly #seen = new Map<object, Draft | "added">();
  /** The containers of the state, by their plain copies. */
  readonly #origins = new Map<object, StateValue>();
  readonly names: HiddenNames;
  readonly ownObjects: OwnObjects;
  #looksLeft = LOOKS_MAX;
  /** How often the callback has read, tested or set a property of a draft. */
  uses = 0;
  /** Beyond this, each use throws, so that the callback can start over on a copy. */
  usesMax = Number.POSITIVE_INFINITY;

  constructor(names: HiddenNames, ownObjects: OwnObjects) {
    this.names = names;
    this.ownObjects = ownObjects;
  }

  countUse(): void {
    if (++this.uses > this.usesMax) throw new DraftTooSlow();
  }

  /** A plain copy, which shares only the texts. */
  copy(state: StateValue): unknown {
    if (!isContainer(state)) return state;

    const copy = isList(state) ? this.#copyList(state) : this.#copyObject(state);
    this.#origins.set(copy, state);
    return copy;
  }

  #copyList(list: readonly Json[]): Container {
    const items = [...list];
    return items.some(isContainer) ? items.map((item) => this.copy(item)) : items;
  }

  #copyObject(object: StateObject): Container {
    const copy = writableCopyOf(object);

    for (const key of keysIn(object)) {
      const value = copy[key];
      if (isContainer(value)) put(copy, key, this.copy(value));
    }
    return copy;
  }

  originOf(copy: Container): StateValue | undefined {
    return this.#origins.get(copy);
  }

  /** A draft, or a plain copy if a draft would save nothing. */
  open(state: StateValue, depth = 0): unknown {
    if (!isContainer(state)) return state;

    const items = isList(state) ? this.#plainItemsOf(state) : undefined;
    if (items !== undefined) {
      this.#seen.set(items, "added");
      this.#origins.set(items, state);
      return items;
    }

    const draft = this.#draft(state, depth);
    this.#seen.set(draft.proxy, draft);
    return draft.proxy;
  }

  #draft(base: StateContainer, depth: number): Draft {
    // `slice` is a hundred times slower for a frozen list.
    if (isList(base)) return new Draft(this, base, depth, Array.from(base));
    if (base instanceof Overlay || isLargeObject(base)) return new LazyDraft(this, base, depth);

    return new Draft(this, base, depth, { ...base });
  }

  /** The copy of a long list without objects and lists, such as pixels. A loop over its draft would take a hundred times as long. */
  #plainItemsOf(list: readonly Json[]): Json[] | undefined {
    if (list.length < PLAIN_FROM_ITEMS || isContainer(list[0]) || !this.names.isEmpty) return undefined;

    const items = [...list];
    for (let index = 0; index < items.length; index++) if (isContainer(items[index])) return undefined;
    return items;
  }

  /** The callback has put a value into a draft. */
  add(value: unknown): void {
    if (!isContainer(value) || this.#seen.has(value)) return;

    this.#seen.set(value, "added");
    this.watch(value);
    this.names.adopt(value, (container) => this.draftOf(container) === undefined);
  }

  /** The callback has put a value into the state, or made it the state. */
  watch(value: unknown): void {
    this.ownObjects.watch(value, (container) => !this.draftOf(container) && !this.#origins.has(container));
  }

  /** No trap sees an assignment to a plain container in the state. But code usually reads that container again before it changes the value. */
  watchInside(value: unknown): void {
    if (!isContainer(value) || this.draftOf(value) !== undefined) return;
    if (this.#looksLeft <= 0 || (Array.isArray(value) && value.length > this.#looksLeft)) return;

    const children = Object.values(value);
    this.#looksLeft -= children.length + 1;
    for (const child of children) this.watch(child);
  }

  isUntouched(value: unknown): value is Container & Json {
    return isContainer(value) && !this.#seen.has(value);
  }

  draftOf(value: unknown): Draft | undefined {
    const seen = isContainer(value) ? this.#seen.get(value) : undefined;
    return seen === "added" ? undefined : seen;
  }
}

/** Node's `console.log` takes a proxy for revoked if its target has `null` at index 0. It shows the items by their descriptors. */
const forInspection: ProxyHandler<Container> = {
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
export class Draft implements ProxyHandler<Container> {
  readonly base: StateContainer;
  /** It never contains an overlay. A lazy one may lack keys until `completeCopy` is called. */
  readonly copy: Container;
  /** Only for a large object or an overlay. */
  readonly lazy: LazyCopy | undefined;
  readonly proxy: Container;
  readonly depth: number;
  /** The keys of `base` that have another value in `copy`. Complete unless `needsFullPass`. Undefined: none. */
  touched: Set<string> | undefined = undefined;
  /** Whether `touched` isn't enough for a complete copy, as after keys were added, removed or moved, or a long list was searched. */
  needsFullPass = false;
  /** Its next version, which all places that have the draft share. */
  finalized: StateValue | undefined = undefined;
  readonly #drafts: Drafts;

  constructor(drafts: Drafts, base: StateContainer, depth: number, copy: Container | LazyCopy) {
    this.#drafts = drafts;
    this.base = base;
    this.depth = depth;
    this.lazy = copy instanceof LazyCopy ? copy : undefined;
    this.copy = this.lazy?.object ?? copy;

    // `forInspection` is needed even before the callback has used that key.
    this.lazy?.load("0");
    const hasIndexZero = isList(base) || 0 in this.copy;
    this.proxy = new Proxy(hasIndexZero ? new Proxy(this.copy, forInspection) : this.copy, this);
  }

  completeCopy(): Container {
    this.lazy?.complete();
    return this.copy;
  }

  get(_target: Container, key: string | symbol): unknown {
    if (this.#hasOwn(key)) return this.#read(key);
    if (this.#hides(key)) return undefined;

    const isList = Array.isArray(this.copy);
    if (isList && isShortcut(key)) return this.#shortcut(key);
    if (!isList && key === Symbol.toPrimitive && this.#hides("toString")) return objectAsText;
    return Reflect.get(this.copy, key);
  }

  has(_target: Container, key: string | symbol): boolean {
    this.#drafts.countUse();
    return this.#hasOwn(key) || (key in this.copy && !this.#hides(key));
  }

  set(_target: Container, key: string | symbol, value: unknown, receiver: object): boolean {
    const isNew = !this.#hasOwn(key);

    // An assignment to `Object.create(draft)` changes that object, and not the state.
    const isInherited = receiver !== this.proxy && Object.prototype.isPrototypeOf.call(this.proxy, receiver);
    if (isInherited) return Reflect.set(this.copy, key, value, receiver);

    this.#drafts.countUse();
    this.#drafts.add(value);

    if (isNew || value === undefined || key === "length" || typeof key === "symbol")
      this.needsFullPass = true;
    else this.#touch(key);

    if (!isNew) return Reflect.set(this.copy, key, value);

    return Reflect.defineProperty(this.copy, key, {
      value,
      writable: true,
      enumerable: true,
      configurable: true,
    });
  }

  deleteProperty(_target: Container, key: string | symbol): boolean {
    this.needsFullPass = true;
    this.lazy?.noteDeleted(key);
    return Reflect.deleteProperty(this.copy, key);
  }

  getOwnPropertyDescriptor(_target: Container, key: string | symbol): PropertyDescriptor | undefined {
    if (this.#hasOwn(key)) this.#read(key);
    return Reflect.getOwnPropertyDescriptor(this.copy, key);
  }

  defineProperty(_target: Container, key: string | symbol, descriptor: PropertyDescriptor): boolean {
    // A property that is frozen cannot be given a draft later.
    if (this.#hasOwn(key)) this.#read(key);

    this.needsFullPass = true;
    this.#drafts.add(descriptor.value);
    return Reflect.defineProperty(this.completeCopy(), key, descriptor);
  }

  setPrototypeOf(_target: Container, prototype: object | null): boolean {
    this.needsFullPass = true;
    return Reflect.setPrototypeOf(this.completeCopy(), prototype);
  }

  #hasOwn(key: string | symbol): boolean {
    this.lazy?.load(key);
    return Object.hasOwn(this.copy, key);
  }

  #touch(key: string): void {
    if (this.needsFullPass) return;

    this.touched ??= new Set();
    this.touched.add(key);
    if (Array.isArray(this.copy) && this.touched.size > this.copy.length * TOUCHED_SHARE_MAX)
      this.needsFullPass = true;
  }

  #hides(key: string | symbol): boolean {
    if (Array.isArray(this.copy)) return key === "__proto__";
    return typeof key === "string" && this.#drafts.names.hides(key);
  }

  #read(key: string | symbol): unknown {
    const value = Reflect.get(this.copy, key);
    this.#drafts.countUse();
    if (!this.#drafts.isUntouched(value)) {
      this.#drafts.watchInside(value);
      return value;
    }

    const draft = this.#drafts.open(value, this.depth + 1);
    if (Reflect.set(this.copy, key, draft)) {
      this.#touch(String(key));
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

    this.needsFullPass = true;
    for (const value of values) drafts.add(value);

    const result = Reflect.apply(method, this.copy, values);
    return method === Array.prototype.splice ? result.map(open) : open(result);
  }
}

/** The draft of a large object or an overlay. */
class LazyDraft extends Draft {
  constructor(drafts: Drafts, base: StateObject, depth: number) {
    super(drafts, base, depth, new LazyCopy(base, (overlay) => drafts.open(overlay, depth + 1)));
    // The copy opens drafts for the overlays in it, which `touched` doesn't list. A large object contains none.
    this.needsFullPass = !isLargeObject(base);
  }

  /** The proxy looks for this trap, finds none, and lists the keys of the complete copy. V8 is slow to validate the result of a real trap. */
  get ownKeys(): undefined {
    this.completeCopy();
    return undefined;
  }

  preventExtensions(): boolean {
    return Reflect.preventExtensions(this.completeCopy());
  }
}
