/** A state may have this many levels. The limit also ends the search in a value that contains itself. */
export const DEPTH_MAX = 100;

export class TooDeep extends RangeError {
  constructor() {
    super(`the state is nested more than ${DEPTH_MAX} levels deep, or contains itself`);
  }
}

/** An object of the state has more keys than the caller allows. */
export class TooManyKeys extends RangeError {}

/** A value would not be the same after it was stored as JSON. */
export class NotJson extends TypeError {
  /** The keys and indexes that lead to the value. Each level adds its own while the error passes. */
  readonly path: (string | number)[] = [];
}

/** Any key may have come from a payload, and the message is logged, so it names none: `state.*[0] is a Map`. */
export class InvalidState extends TypeError {
  readonly #cause: NotJson;

  constructor(cause: NotJson) {
    super(describe(cause, () => "*"));
    this.#cause = cause;
  }

  /** For whoever has sent the state. */
  messageWithKeys(): string {
    return describe(this.#cause, (key) => key);
  }
}

function describe({ path, message }: NotJson, show: (key: string) => string): string {
  const steps = path.map((step) => (typeof step === "number" ? `[${step}]` : `.${show(step)}`));
  const fix = "use objects, arrays, strings, finite numbers, booleans and null";
  return `state${steps.join("")} ${message}, which JSON cannot store: ${fix}`;
}
