import { createServer, type Server } from "node:net";
import type { Logger } from "../../shared/logger.js";
import { canDuplicateHandles, duplicateHandle } from "../../system/duplicate-handle.js";

/** With turns of 100 ms, so many listeners empty the system's default queue in less than 7 s. */
const LISTENERS = 64;

/** How long they stay open after the last slow turn with waiting clients. */
const OPEN_MS = 10_000;

/**
 * Further listeners for the port of a server, while it is saturated. Node accepts one connection for each listener in a turn of the event
 * loop. They do not stay open, because each connection wakes all of them.
 */
export class ExtraListeners {
  readonly #server: Server;
  readonly #backlog: number;
  readonly #serve: (listener: Server) => void;
  readonly #logger: Logger;
  /** Undefined while they are closed. */
  #open: { readonly closing: AbortController; readonly timer: NodeJS.Timeout } | undefined = undefined;

  /** `serve` gets each listener when it has begun to listen. */
  constructor(server: Server, backlog: number, serve: (listener: Server) => void, logger: Logger) {
    this.#server = server;
    this.#backlog = backlog;
    this.#serve = serve;
    this.#logger = logger;
  }

  /** Opens them, or keeps them open for longer. */
  keepOpen(): void {
    if (this.#open !== undefined) this.#open.timer.refresh();
    else if (this.#server.listening && canDuplicateHandles()) this.#openAll();
  }

  close(): void {
    clearTimeout(this.#open?.timer);
    this.#open?.closing.abort();
    this.#open = undefined;
  }

  #openAll(): void {
    const closing = new AbortController();
    const { signal } = closing;
    this.#open = { closing, timer: setTimeout(() => this.close(), OPEN_MS) };

    const listeners: Server[] = [];
    const onError = (cause: unknown): void =>
      this.#logger.warn("cannot accept connections faster", { error: String(cause) });
    const onHandle = (handle: object): void => {
      const listener = createServer().on("error", onError).listen(handle, this.#backlog);
      this.#serve(listener);
      if (signal.aborted) listener.close();
      else listeners.push(listener);
    };

    try {
      const stopCopying = duplicateHandle(this.#server, { count: LISTENERS, onHandle, onError });
      signal.addEventListener("abort", () => {
        stopCopying();
        for (const listener of listeners) listener.close();
      });
    } catch (cause) {
      // For example, the permission model of Node.js forbids child processes.
      onError(cause);
    }
  }
}
