/**
 * An object that a callback puts into a state is still the application's, and may outlive the callback, as a constant does. Changing it
 * would hand one room's data to the next. JavaScript can't tell a new object from an old one, so each remembers what was stored of it, and
 * is refused if it comes back changed. Decision 21 has the alternatives.
 */

import type { Json } from "../../shared/json.js";
import { isList, isObject, ownValue } from "./changes.js";
import { plainOf, type StateValue } from "./overlay.js";
import { type Container, isContainer, isPlainObject } from "./plain-json.js";
import { DEPTH_MAX, SharedObject } from "./state-errors.js";

/** Only `owner` may change the object and store it again. */
class Owned {
  readonly owner: unknown;
  /** Undefined once the object has changed, so that nobody else may store it. */
  readonly stored: StateValue | undefined;

  constructor(owner: unknown, stored?: StateValue) {
    this.owner = owner;
    this.stored = stored;
  }
}

const SPOILED = new Owned("nobody");

/** Mostly the frozen copy that a state has got of the object, which costs no allocation. */
type Memory = StateValue | Owned;

/** `new` on a subclass adds its private fields to the given object. */
class Itself {
  constructor(object: object) {
    // biome-ignore lint/correctness/noConstructorReturn: see above.
    return object;
  }
}

/** A `WeakMap` from objects to their memories. A real one doubles the time of an action that stores a thousand new objects. */
class Memories extends Itself {
  /** For the initializer below. Assigning the field afterwards would double the cost for an object that a spread has made. */
  static #next: Memory = null;
  static readonly #ofSealed = new WeakMap<Container, Memory>();
  #memory = Memories.#next;

  static get(container: Container): Memory | undefined {
    return #memory in container ? container.#memory : Memories.#ofSealed.get(container);
  }

  static set(container: Container, memory: Memory): void {
    if (#memory in container) {
      container.#memory = memory;
    } else if (Object.isExtensible(container)) {
      Memories.#next = memory;
      new Memories(container);
      Memories.#next = null;
    } else if (!Object.isFrozen(container)) {
      Memories.#ofSealed.set(container, memory);
    }
  }
}

/** The application's objects and lists in one run of a callback. */
export class OwnObjects {
  readonly #task: string | undefined;
  /** The content that each had when it was put into the state. */
  #watched: Map<Container, readonly unknown[]> | undefined = undefined;
  #refusal: TypeError | undefined = undefined;

  /** `task` names a task's attempt, whose updates may share the objects that it has made. */
  constructor(task?: string) {
    this.#task = task;
  }

  get #owner(): unknown {
    return this.#task ?? this;
  }

  /**
   * Notes a value that is being put into the state, so that a later change doesn't pass for its content. If it can hold what another
   * callback has put there, `finish` throws, because this one could copy that.
   */
  watch(value: unknown, isOwn: (container: Container) => boolean, depth = 0): void {
    if (!isContainer(value) || depth > DEPTH_MAX || !isOwn(value) || this.#watched?.has(value)) return;
    if (!Array.isArray(value) && !isPlainObject(value)) return;

    const memory = Memories.get(value);
    if (memory instanceof Owned && memory.stored === undefined && !this.#owns(memory))
      this.#refusal ??= new TypeError(`the assigned value ${new SharedObject().message}`);

    const content = contentOf(value);
    this.#watched ??= new Map();
    this.#watched.set(value, content);
    for (const child of content) if (isContainer(child)) this.watch(child, isOwn, depth + 1);
  }

  /** Call it when the callback is done, even if its change is discarded. */
  finish(): void {
    this.#watched?.forEach((content, container) => {
      if (hasContent(container, content)) return;

      const memory = Memories.get(container);
      const mayBeOwn = memory === undefined || this.#owns(memory);
      Memories.set(container, mayBeOwn ? new Owned(this.#owner) : SPOILED);
    });
    this.#watched = undefined;

    if (this.#refusal !== undefined) throw this.#refusal;
  }

  /** `stored` is the container's frozen copy. Throws `SharedObject` if it can hold what another callback has put there. */
  admit(container: Container, stored: StateValue): void {
    const memory = Memories.get(container);
    if (memory === undefined) {
      Memories.set(container, this.#task === undefined ? stored : new Owned(this.#task, stored));
      return;
    }

    const earlier = storedIn(memory);
    if (earlier !== undefined && areEqual(plainOf(earlier), plainOf(stored))) {
      if (!this.#owns(memory)) Memories.set(container, stored);
      return;
    }

    Memories.set(container, this.#owns(memory) ? new Owned(this.#owner) : SPOILED);
    if (!this.#owns(memory)) throw new SharedObject();
  }

  #owns(memory: Memory): boolean {
    return memory instanceof Owned && memory.owner === this.#owner;
  }
}

/** An initializer may return an object from a cache that changes, so only a change by a callback counts. */
export class LoadedObjects extends OwnObjects {
  override admit(container: Container, stored: StateValue): void {
    const memory = Memories.get(container);
    if (memory !== undefined && storedIn(memory) === undefined) throw new SharedObject();
    Memories.set(container, stored);
  }
}

function storedIn(memory: Memory): StateValue | undefined {
  return memory instanceof Owned ? memory.stored : memory;
}

function contentOf(container: Container): unknown[] {
  if (Array.isArray(container)) return Object.values(container);

  const content: unknown[] = [];
  // The object has this key.
  for (const key in container) content.push(key, container[key as keyof object]);
  return content;
}

function hasContent(container: Container, content: readonly unknown[]): boolean {
  const now = contentOf(container);
  const isKept = (item: unknown, index: number): boolean =>
    Object.is(item, content[index]) || (index % 2 === 1 && isGetter(container, now[index - 1]));

  return now.length === content.length && now.every(isKept);
}

/** A getter may make a new value each time. */
function isGetter(container: Container, key: unknown): boolean {
  return typeof key === "string" && Object.getOwnPropertyDescriptor(container, key)?.get !== undefined;
}

function areEqual(one: Json | undefined, other: Json | undefined): boolean {
  if (one === other) return true;
  if (isList(one) && isList(other))
    return one.length === other.length && one.every((item, index) => areEqual(item, other[index]));
  if (!isObject(one) || !isObject(other)) return false;

  const keys = Object.keys(one);
  return (
    keys.length === Object.keys(other).length && keys.every((key) => areEqual(one[key], ownValue(other, key)))
  );
}
