import type { ReportError } from "../../shared/error-hook.js";
import { stackOf } from "../../shared/errors.js";
import type { Logger } from "../../shared/logger.js";
import type { Broadcast } from "./broadcast.js";

/** The second argument of `latest`. */
export type KeyFunction = (payload: unknown) => unknown;

interface KeysHost {
  readonly logger: Logger;
  readonly reportError: ReportError;
}

/**
 * Finds the keys of the messages that one route declares with `latest`. Messages with the same key replace each other in a `Backlog`.
 * It is asked only for clients that are behind, so the others cost no call of the application, and no parsing.
 */
export class LatestKeys {
  readonly #functions: ReadonlyMap<string, KeyFunction>;
  readonly #host: KeysHost;
  readonly #known = new WeakMap<Broadcast, string | undefined>();

  constructor(functions: ReadonlyMap<string, KeyFunction>, host: KeysHost) {
    this.#functions = functions;
    this.#host = host;
  }

  /** Like `of`, but once for all clients. */
  ofBroadcast(broadcast: Broadcast): string | undefined {
    const { topic, event } = broadcast;
    if (!this.#functions.has(event)) return undefined;

    if (!this.#known.has(broadcast)) this.#known.set(broadcast, this.of(topic, event, broadcast.payload));
    return this.#known.get(broadcast);
  }

  /** Undefined if the message must not be replaced: it is another event, or the application finds no key in it. */
  of(topic: string, event: string, payload: unknown): string | undefined {
    const keyFunction = this.#functions.get(event);
    if (keyFunction === undefined) return undefined;

    try {
      const key = keyFunction(payload);
      if (typeof key === "string" || typeof key === "number") return JSON.stringify([topic, event, key]);
      throw new TypeError(`the key must be a string or a number, but its type is ${typeof key}`);
    } catch (cause) {
      this.#host.logger.error("key of latest crashed", { topic, event, error: stackOf(cause) });
      this.#host.reportError(cause, { kind: "latest", topic, event });
      return undefined;
    }
  }
}
