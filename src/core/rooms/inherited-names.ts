/**
 * All objects inherit names such as `constructor`. For `players[name]`, such a name must be missing until it is set. But a library that
 * compares `a.constructor` with `b.constructor` must find it. A proxy gets the same question from both, so the data decides.
 */

import { isPart, isPlainObject, type Part } from "./plain-json.js";
import { DEPTH_MAX } from "./state-errors.js";

export const INHERITED_NAMES = Object.getOwnPropertyNames(Object.prototype);
const NAME_SET = new Set(INHERITED_NAMES);
export const NAME_LENGTH_MAX = Math.max(...INHERITED_NAMES.map(({ length }) => length));
const NAME_BY_LOWER_CASE = new Map(INHERITED_NAMES.map((name) => [name.toLowerCase(), name]));
const NONE: readonly string[] = [];

/** Programs often make a key of what a user has typed: in lower case, and with its letters alone. That can only yield this name. */
const CONSTRUCTOR = new RegExp([..."constructor"].join("[^a-z]*"), "i");
const ANY_NAME = new RegExp([...INHERITED_NAMES, CONSTRUCTOR.source].join("|"), "i");
const EXACTLY_A_NAME = new RegExp(`^(?:${INHERITED_NAMES.join("|")})$`, "i");

/** The inherited names that are keys or texts of a state. */
type NamesOfState = Pick<ReadonlySet<string>, "has" | "size">;

/** The inherited names that are ordinary keys for one run of a callback. */
export class InheritedNames {
  readonly #ofState: NamesOfState | undefined;
  readonly #input: readonly string[];
  #namesOfInput: readonly string[] | undefined = undefined;
  /** The application's objects that have `prototype` for now, with their own prototypes. */
  #adopted: { readonly prototype: object; readonly originals: Map<Part, object> } | undefined = undefined;

  /** A name is a key if it occurs in `input`, or if it is a key or a text of the state. */
  constructor(input: readonly string[], ofState?: NamesOfState) {
    this.#ofState = ofState;
    this.#input = input;
  }

  static allKeys(): InheritedNames {
    return new InheritedNames(INHERITED_NAMES);
  }

  /** For a callback that calls the inherited methods. Only the two names that lead to `Object` itself can be keys. */
  withoutMethods(): InheritedNames {
    return new InheritedNames(["__proto__", "constructor"].filter((name) => this.#isInData(name)));
  }

  #isInData(name: string): boolean {
    return this.#inInput().includes(name) || this.#ofState?.has(name) === true;
  }

  /** Whether an object that lacks the key must not give what it inherits. */
  hides(key: string): boolean {
    if (!(key in Object.prototype)) return false;
    return key === "__proto__" || this.#isInData(key);
  }

  /** Whether an object that lacks the key gives what it inherits. */
  shows(key: string): boolean {
    return NAME_SET.has(key) && !this.hides(key);
  }

  get areInData(): boolean {
    return (this.#ofState?.size ?? 0) > 0 || this.#inInput().length > 0;
  }

  /** Hides the names of the input in an object of the application, too, until `restore`. `isOwn` tells such objects from drafts. */
  adopt(value: Part, isOwn: (part: Part) => boolean): void {
    const hidden = this.#inInput();
    if (hidden.length === 0) return;

    this.#adopted ??= { prototype: prototypeWithout(hidden), originals: new Map() };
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

  #inInput(): readonly string[] {
    this.#namesOfInput ??= this.#input.some((text) => ANY_NAME.test(text))
      ? this.#input.flatMap(namesInText)
      : NONE;
    return this.#namesOfInput;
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

function namesInText(text: string): readonly string[] {
  if (!ANY_NAME.test(text)) return NONE;

  const lowerCase = text.toLowerCase();
  return INHERITED_NAMES.filter((name) =>
    name === "constructor" ? CONSTRUCTOR.test(text) : lowerCase.includes(name.toLowerCase()),
  );
}

/** Whether a key or a text of plain data is an inherited name, down to this many levels. */
export function hasInheritedName(value: unknown, levels = Number.POSITIVE_INFINITY): boolean {
  if (typeof value === "string") return isInheritedName(value);
  if (!isPart(value) || levels === 0) return false;
  if (Array.isArray(value)) return [...value].some((item) => hasInheritedName(item, levels - 1));

  return (
    isPlainObject(value) &&
    Object.keys(value).some(
      (key) => isInheritedName(key) || hasInheritedName(Reflect.get(value, key), levels - 1),
    )
  );
}

function isInheritedName(text: string): boolean {
  return text.length >= "valueOf".length && EXACTLY_A_NAME.test(text);
}

/** The inherited name that a text is, in any case of letters. */
export function asInheritedName(text: string): string | undefined {
  return isInheritedName(text) ? NAME_BY_LOWER_CASE.get(text.toLowerCase()) : undefined;
}
