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
  #memory = Memories.#next;

  static get(container: Container): Memory | undefined {
    return #memory in container ? container.#memory : undefined;
  }

  static set(container: Container, memory: Memory): void {
    if (#memory in container) {
      container.#memory = memory;
    } else if (Object.isExtensible(container)) {
      Memories.#next = memory;
      new Memories(container);
      Memories.#next = null;
    }
  }
}

/** The application's objects and lists in one run of a callback. */
export class OwnObjects {
  readonly #task: string | undefined;
  /** The content that each had when it was put into the state. */
  #watched: Map<Container, readonly unknown[]> | undefined = undefined;

  /** `task` names a task's attempt, whose updates may share the objects that it has made. */
  constructor(task?: string) {
    this.#task = task;
  }

  get #owner(): unknown {
    return this.#task ?? this;
  }

  /** Notes a value that has just been put into the state. Without that, a change in the first run that stores it would pass for its content. */
  watch(value: unknown, isOwn: (container: Container) => boolean, depth = 0): void {
    if (!isContainer(value) || depth > DEPTH_MAX || !isOwn(value) || this.#watched?.has(value)) return;
    if (!Array.isArray(value) && !isPlainObject(value)) return;

    const content = contentOf(value);
    this.#watched ??= new Map();
    this.#watched.set(value, content);
    for (const child of content) this.watch(child, isOwn, depth + 1);
  }

  /** Call it when the callback is done, even if its change is discarded. */
  noteChanges(): void {
    for (const [container, content] of this.#watched ?? []) {
      if (areSame(contentOf(container), content)) continue;

      const memory = Memories.get(container);
      const mayBeOwn = memory === undefined || this.#owns(memory);
      Memories.set(container, mayBeOwn ? new Owned(this.#owner) : SPOILED);
    }
    this.#watched = undefined;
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

/** An initializer or `migrate` can't change an object through the state, and may return one from a cache that changes. */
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
  const values = Object.values(container);
  return Array.isArray(container) ? values : values.concat(Object.keys(container));
}

function areSame(one: readonly unknown[], other: readonly unknown[]): boolean {
  return one.length === other.length && one.every((item, index) => Object.is(item, other[index]));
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
