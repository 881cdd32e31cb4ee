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

  /** Such as `state.players is a Map`. */
  describe(): string {
    const steps = this.path.map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`));
    return `state${steps.join("")} ${this.message}`;
  }
}
