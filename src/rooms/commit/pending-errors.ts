import type { ErrorContext, ReportError } from "../../shared/error-hook.js";
import type { Commit } from "../record.js";

/** While the store fails, there is an attempt every 200 ms. The write of an early one can still arrive. */
const ATTEMPTS_MAX = 50;

export interface PendingError {
  readonly cause: unknown;
  readonly context: ErrorContext;
}

/**
 * What callbacks have thrown in the attempts at a room's next commit. Only the errors of the attempt that the store has accepted go to
 * `onError`. The callbacks of the others run again, here or on another node.
 */
export class PendingErrors {
  readonly #reportError: ReportError;
  /** Undefined while there are none, to save memory. */
  #byTag: Map<string, readonly PendingError[]> | undefined = undefined;

  constructor(reportError: ReportError) {
    this.#reportError = reportError;
  }

  add({ tag }: Commit, errors: readonly PendingError[]): void {
    if (errors.length === 0) return;

    this.#byTag ??= new Map();
    this.#byTag.set(tag, errors);

    const [oldest = tag] = this.#byTag.keys();
    if (this.#byTag.size > ATTEMPTS_MAX) this.#byTag.delete(oldest);
  }

  /** The store has this commit, so it accepts none of the other attempts. */
  settle({ tag }: Commit): void {
    for (const { cause, context } of this.#byTag?.get(tag) ?? []) this.#reportError(cause, context);
    this.#byTag = undefined;
  }
}
