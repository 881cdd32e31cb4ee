/**
 * Runs one piece of asynchronous work at a time. A caller that arrives meanwhile shares its result, or its error.
 *
 * That result can be from before the call. A caller that needs a newer one checks and runs again, or uses a `Batcher`.
 */
export class SingleFlight<Result = void> {
  #current: Promise<Result> | undefined = undefined;

  /** The work that is in flight, if any. */
  get current(): Promise<Result> | undefined {
    return this.#current;
  }

  /** Calls `start` unless work is in flight. By the time the promise settles, the next call starts new work. */
  run(start: () => Promise<Result>): Promise<Result> {
    this.#current ??= start().finally(() => {
      this.#current = undefined;
    });
    return this.#current;
  }
}
