import type { Logger } from "../../shared/logger.js";
import { explain, loadFailed, useListen } from "./load-errors.js";

/** A program with a timer or a server of its own looks like one that waits for its database, so both only get a warning. */
const WARN_AFTER_MS = 3_000;

/**
 * Waits for a program that calls `listen` after its import has ended, such as in `async function main()`. Create it before the
 * import, because `main` can reject during it.
 */
export class ListenWait {
  readonly #path: string;
  readonly #logger: Logger;
  #fail = (_error: Error) => {};
  /** The first sign that the program will not listen. It counts only after `begin`, so a program that listens during its import ignores it. */
  readonly #failure = new Promise<Error>((resolve) => {
    this.#fail = resolve;
  });
  #endWait = () => {};

  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
    process.on("unhandledRejection", this.#onRejection);
  }

  readonly #onRejection = (cause: unknown): void =>
    this.#fail(loadFailed(`${this.#path} threw an error before listen: ${explain(cause)}`, cause));

  /** The program has nothing left to do, or has attached its endpoint to a server of its own. */
  readonly giveUp = (): void => this.#fail(loadFailed(`${this.#path} starts no endpoint: ${useListen}`));

  /** Resolves at `end`. Rejects with `app_load_failed` if the program will not listen. */
  begin(): Promise<void> {
    return new Promise((resolve, reject) => {
      void this.#failure.then(reject);

      process.on("beforeExit", this.giveUp);
      // The channel to `simurgh up` would keep the event loop busy.
      process.channel?.unref();

      const warning = setTimeout(() => this.#warn(), WARN_AFTER_MS).unref();

      this.#endWait = () => {
        clearTimeout(warning);
        process.channel?.ref();
        process.off("beforeExit", this.giveUp);
        resolve();
      };
    });
  }

  /** Call it when the program has handed over its endpoint, or has failed. */
  end(): void {
    process.off("unhandledRejection", this.#onRejection);
    this.#endWait();
  }

  #warn(): void {
    this.#logger.warn("still waiting for the application to call endpoint.listen", {
      fix: "if it never does, call that instead of app.listen, and pass the request listener as the http option",
    });
  }
}
