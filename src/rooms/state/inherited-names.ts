/**
 * All objects inherit names such as `constructor`. Libraries rely on that, but `players[name]` must be missing until it is set. So a callback
 * can get objects in which some of these names are hidden. `chooseRun` decides which.
 */

import { type Container, isContainer, isPlainObject } from "./plain-json.js";
import { DEPTH_MAX } from "./state-errors.js";

export const INHERITED_NAMES: readonly string[] = Object.getOwnPropertyNames(Object.prototype);
const NAME_SET = new Set(INHERITED_NAMES);

// Both searches ignore case, because programs often make a key of a word in lower case.
const ANY_NAME = new RegExp(INHERITED_NAMES.join("|"), "i");
const EXACTLY_A_NAME = new RegExp(`^(?:${INHERITED_NAMES.join("|")})$`, "i");

/** Deep enough for `assigns.user.teams[0]`. Assigns need not be JSON, and may contain themselves. */
const ASSIGNS_LEVELS = 3;

/** What `object[key]` gives for such a name: `Object.prototype`, `Object`, `toString` and so on. */
export const INHERITED_VALUES: ReadonlySet<unknown> = new Set(
  INHERITED_NAMES.map((name) => Reflect.get({}, name)).filter((value) => value !== undefined),
);

export function isInheritedName(key: string): boolean {
  return NAME_SET.has(key);
}

/** The inherited names that occur anywhere in these texts. */
export function namesInTexts(texts: readonly string[]): string[] {
  const hasName = (text: string): boolean => ANY_NAME.test(text);
  if (!texts.some(hasName)) return [];

  const matching = texts.filter(hasName).map((text) => text.toLowerCase());
  return INHERITED_NAMES.filter((name) => matching.some((text) => text.includes(name.toLowerCase())));
}

/** The inherited names that are a whole key or text of a user's assigns or member. */
export function namesOfUser(assigns: object, member: object | undefined): string[] {
  const words: string[] = [];

  const search = (value: unknown, levels: number): void => {
    if (typeof value === "string" && EXACTLY_A_NAME.test(value)) words.push(value);
    if (!isContainer(value) || levels === 0) return;

    if (Array.isArray(value)) {
      for (const item of value) search(item, levels - 1);
    } else if (isPlainObject(value)) {
      for (const key of Object.keys(value)) {
        search(key, 0);
        search(Reflect.get(value, key), levels - 1);
      }
    }
  };
  search(assigns, ASSIGNS_LEVELS);
  search(member, Number.POSITIVE_INFINITY);

  return namesInTexts(words);
}

/** The inherited names that are ordinary keys for one run of a callback. */
export class HiddenNames {
  readonly #names: readonly string[];
  /** The application's objects that have `prototype` for now, with their own prototypes. */
  #adopted:
    | {
        readonly prototype: object;
        readonly originals: Map<Container, object>;
        readonly visited: Set<Container>;
      }
    | undefined = undefined;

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
  adopt(value: Container, isOwn: (container: Container) => boolean): void {
    if (this.isEmpty) return;

    this.#adopted ??= { prototype: prototypeWithout(this.#names), originals: new Map(), visited: new Set() };
    const { prototype, originals, visited } = this.#adopted;

    const visit = (container: unknown, depth: number): void => {
      if (!isContainer(container) || depth > DEPTH_MAX || visited.has(container) || !isOwn(container)) return;
      visited.add(container);

      const original = Object.getPrototypeOf(container);
      const inherits = original !== null && isPlainObject(container) && original !== prototype;
      if (inherits && Reflect.setPrototypeOf(container, prototype)) originals.set(container, original);
      for (const child of Object.values(container)) visit(child, depth + 1);
    };
    visit(value, 0);
  }

  restore(): void {
    for (const [container, original] of this.#adopted?.originals ?? [])
      Reflect.setPrototypeOf(container, original);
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
