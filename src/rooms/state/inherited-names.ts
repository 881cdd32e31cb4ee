/**
 * All objects inherit names such as `constructor`. Libraries rely on that, but `players[name]` must be missing until it is set. So a callback
 * that adds such a key gets objects in which that name is hidden. `edit` finds out which names these are.
 */

import { isPart, isPlainObject, type Part } from "./plain-json.js";
import { DEPTH_MAX } from "./state-errors.js";

export const INHERITED_NAMES: readonly string[] = Object.getOwnPropertyNames(Object.prototype);
const NAME_SET = new Set(INHERITED_NAMES);

/** What `object[key]` gives for such a name: `Object.prototype`, `Object`, `toString` and so on. */
export const INHERITED_VALUES: ReadonlySet<unknown> = new Set(
  INHERITED_NAMES.map((name) => Reflect.get({}, name)).filter((value) => value !== undefined),
);

export function isInheritedName(key: string): boolean {
  return NAME_SET.has(key);
}

/** The inherited names that are ordinary keys for one run of a callback. */
export class HiddenNames {
  readonly #names: readonly string[];
  /** The application's objects that have `prototype` for now, with their own prototypes. */
  #adopted: { readonly prototype: object; readonly originals: Map<Part, object> } | undefined = undefined;

  constructor(names: readonly string[]) {
    this.#names = names;
  }

  get isEmpty(): boolean {
    return this.#names.length === 0;
  }

  /** Whether a draft that lacks the key must not give what it inherits. */
  hides(key: string): boolean {
    return key === "__proto__" || this.#names.includes(key);
  }

  /** Hides the names in an object of the application, too, until `restore`. `isOwn` tells such objects from drafts. */
  adopt(value: Part, isOwn: (part: Part) => boolean): void {
    if (this.isEmpty) return;

    this.#adopted ??= { prototype: prototypeWithout(this.#names), originals: new Map() };
    const { prototype, originals } = this.#adopted;
    const visited = new Set<Part>();

    const visit = (part: unknown, depth: number): void => {
      if (!isPart(part) || depth > DEPTH_MAX || visited.has(part) || !isOwn(part)) return;
      visited.add(part);

      const original = Object.getPrototypeOf(part);
      const inherits = original !== null && isPlainObject(part) && original !== prototype;
      if (inherits && Reflect.setPrototypeOf(part, prototype)) originals.set(part, original);
      for (const child of Object.values(part)) visit(child, depth + 1);
    };
    visit(value, 0);
  }

  restore(): void {
    for (const [part, original] of this.#adopted?.originals ?? []) Reflect.setPrototypeOf(part, original);
  }
}

export function prototypeWithout(hidden: readonly string[]): object {
  const prototype = Object.create(null, Object.getOwnPropertyDescriptors(Object.prototype));
  for (const name of ["__proto__", ...hidden]) delete prototype[name];

  return Object.defineProperty(prototype, Symbol.toPrimitive, { value: objectAsText });
}

/** Without `toString`, an object could not be turned into text. */
export function objectAsText(): string {
  return "[object Object]";
}
