import { PauseDetector } from "../../shared/pause-detector.js";
import { DEDUPLICATION_WINDOW_MS } from "../record.js";
import type { RoomContext } from "../room-context.js";

/** How long `simurgh/client` retries a push. A retry can wait for the rest of the deduplication window. */
const CLIENT_RETRY_MS = 60_000;
const WAIT_MS_MAX = DEDUPLICATION_WINDOW_MS - CLIENT_RETRY_MS;

/** How long a node needs after a freeze to read what has waited in its sockets. */
const WAKING_MS = 2_000;

/**
 * A room forgets the id of an action after some minutes. A call that has waited on this node for so long may have been retried on
 * another one meanwhile, and would commit again. This class detects such calls. Its times are those of `now`.
 */
export class ExpiredCalls {
  readonly #context: RoomContext;
  readonly #pauses = new PauseDetector();

  constructor(context: RoomContext) {
    this.#context = context;
  }

  /** Notices a freeze since the call before, so it MUST be called every few seconds. */
  now(): number {
    const { clock, logger, restMs } = this.#context;
    const nowMs = clock.elapsed();
    const frozenMs = Math.round(this.#pauses.tick(nowMs, WAIT_MS_MAX + restMs()));

    if (frozenMs > 0)
      logger.warn("node was frozen, so rooms refuse the calls that have waited in it", {
        frozenMs,
        fix: "check whether the machine was suspended, or a callback blocked the event loop",
      });
    return nowMs;
  }

  /** Whether a caller that the node has known since this time may have sent its call before or during a freeze. */
  mayPredateFreeze(knownSinceMs: number): boolean {
    this.now();
    return knownSinceMs < this.#pauses.resumedAtMs + WAKING_MS;
  }

  get isWaking(): boolean {
    return this.mayPredateFreeze(this.now());
  }

  /** Whether a push has waited for too long, as behind a slow handler. While its channel lives, a client retries no unanswered push. */
  isTooOld(arrivedAtMs: number, isLate: boolean, hasClient: boolean): boolean {
    if (hasClient && !isLate) return false;
    return this.now() - arrivedAtMs > (isLate ? WAIT_MS_MAX : DEDUPLICATION_WINDOW_MS);
  }
}
