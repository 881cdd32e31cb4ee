import { isStoreRefusal, stackOf } from "../../shared/errors.js";
import type { RoomContext } from "../room-context.js";

/** How long the other nodes have, after a failure of the store, to say that they still have clients in a room. */
const RECOVERY_MS = 10_000;

/** Whether this node can reach its store. */
export class StoreHealth {
  readonly #name: string;
  readonly #context: RoomContext;
  /** Both are monotonic. */
  #upSinceMs: number | undefined;
  #failedAtMs = Number.NEGATIVE_INFINITY;
  #hadOutage = false;
  #isClosed = false;

  constructor(name: string, context: RoomContext) {
    this.#name = name;
    this.#context = context;
    this.#upSinceMs = context.clock.monotonic();
  }

  /** Since when the store has answered without a break, by the wall clock. Undefined while it does not. */
  get upSinceMs(): number | undefined {
    const { clock } = this.#context;
    return this.#upSinceMs === undefined ? undefined : clock.now() - (clock.monotonic() - this.#upSinceMs);
  }

  /** Milliseconds since the end of the last outage that this node has seen. */
  get sinceOutageMs(): number {
    if (this.#upSinceMs === undefined) return 0;
    return this.#hadOutage ? this.#context.clock.monotonic() - this.#upSinceMs : Number.POSITIVE_INFINITY;
  }

  get hasFailedLately(): boolean {
    return this.#context.clock.monotonic() - this.#failedAtMs < RECOVERY_MS;
  }

  failed(cause: unknown): void {
    if (this.#isClosed) return;

    const { clock, counters, logger } = this.#context;
    counters.store_errors_total++;
    this.#failedAtMs = clock.monotonic();

    if (isStoreRefusal(cause)) {
      logger.error("store refused a request of a room", { store: this.#name, error: String(cause) });
      return;
    }

    this.#upSinceMs = undefined;
    this.#hadOutage = true;
    logger.error("store failed, so rooms wait", { store: this.#name, error: stackOf(cause) });
  }

  answered(): void {
    if (this.#upSinceMs !== undefined) return;

    this.#upSinceMs = this.#context.clock.monotonic();
    this.#context.logger.info("store answers again", { store: this.#name });
  }

  /** Requests that fail because the node closes the store are no fault. */
  close(): void {
    this.#isClosed = true;
  }
}
