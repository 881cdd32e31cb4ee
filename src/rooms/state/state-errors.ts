/** A state may have this many levels. The limit also ends the search in a value that contains itself. */
export const DEPTH_MAX = 100;

export class TooDeep extends RangeError {
  constructor() {
    super(`the state is nested more than ${DEPTH_MAX} levels deep, or contains itself`);
  }
}

export class DraftTooSlow extends Error {
  constructor() {
    super("the callback has used its state very often, and starts over on a plain copy");
  }
}

/** How large a state may be. */
export interface StateBounds {
  /** Bytes of JSON. */
  readonly bytes: number;
  /** Objects and lists. */
  readonly containers: number;
  /** The keys of each object. */
  readonly keys: number;
  /** The extra memory of the new objects that have small integer keys. */
  readonly integerKeyBytes: number;
}

export class StateTooLarge extends RangeError {
  readonly bound: keyof StateBounds;

  constructor(bound: keyof StateBounds) {
    super(`the state has too many ${bound}`);
    this.bound = bound;
  }
}

/** A value can't be stored. The message continues a sentence that begins with its path. */
export class InvalidValue extends TypeError {
  /** The keys and indexes that lead to the value. Each level adds its own while the error passes. */
  readonly path: (string | number)[] = [];
}

/** A value would not be the same after it was stored as JSON. */
export class NotJson extends InvalidValue {
  constructor(what: string) {
    super(
      `${what}, which JSON cannot store: use objects, arrays, strings, finite numbers, booleans and null`,
    );
  }
}

export class SharedObject extends InvalidValue {
  constructor() {
    super(
      "contains a shared object, such as a constant, that was changed and may hold another room's data: " +
        "store a copy made with structuredClone(…), and restart the node",
    );
  }
}

/** Any key may have come from a payload, and the message is logged, so it names none: `state.*[0] is a Map`. */
export class InvalidState extends TypeError {
  readonly #cause: InvalidValue;

  constructor(cause: InvalidValue) {
    super(describe(cause, () => "*"));
    this.#cause = cause;
  }

  /** For whoever has sent the state. */
  messageWithKeys(): string {
    return describe(this.#cause, (key) => key);
  }
}

function describe({ path, message }: InvalidValue, show: (key: string) => string): string {
  const steps = path.map((step) => (typeof step === "number" ? `[${step}]` : `.${show(step)}`));
  return `state${steps.join("")} ${message}`;
}
