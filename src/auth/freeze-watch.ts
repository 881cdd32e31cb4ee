import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import { PauseDetector } from "../shared/pause-detector.js";

/** A node that hasn't called `notice` for this long was frozen. */
export const FROZEN_MS = 1_000;

/** How often an idle node calls `notice`. */
export const NOTICE_PERIOD_MS = FROZEN_MS / 2;

/** A node that keeps freezing serves its clients after this many attempts to catch up. */
const ATTEMPTS_MAX = 3;

/** A connection with a token. */
export interface Suspendable {
  /** Holds what the client sends and receives. The returned function checks its token, and continues. Neither may throw. */
  suspend(): () => void;
}

interface FreezeContext {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether the node can miss revocations. */
  isOn(): boolean;
  connections(): Iterable<Suspendable>;
  /** Resolves when the node has learned what was revoked until the call, or has waited long enough. Never rejects. */
  catchUp(frozenMs: number): Promise<void>;
}

/**
 * A node that wakes finds its clients' messages before the revocations that it has missed. So it suspends every connection with a token
 * until it has caught up.
 */
export class FreezeWatch {
  readonly #context: FreezeContext;
  readonly #pauses = new PauseDetector();
  /** Set while the node catches up. */
  #waking: { readonly resumes: (() => void)[]; readonly done: Promise<void> } | undefined = undefined;
  /** How long the node was frozen since its latest attempt began. */
  #missedMs = 0;

  constructor(context: FreezeContext) {
    this.#context = context;
  }

  /** MUST be called regularly, and before the node handles or sends a message. Those can come before the overdue timers. */
  readonly notice = (): void => {
    const { isOn, clock, logger, connections } = this.#context;
    if (!isOn()) return;

    // The wall clock, because the monotonic one stands still while the machine is suspended.
    const frozenMs = this.#pauses.tick(clock.now(), FROZEN_MS);
    if (frozenMs > 0) {
      this.#missedMs += frozenMs;
      logger.info("node was frozen, so clients with tokens wait until it has the revocations", {
        frozenMs: Math.round(frozenMs),
      });
    }
    if (this.#missedMs === 0 || this.#waking !== undefined) return;

    const resumes = [...connections()].map((connection) => connection.suspend());
    this.#waking = { resumes, done: this.#wake(resumes) };
  };

  /** Undefined if the node is up to date. */
  whenCaughtUp(): Promise<void> | undefined {
    this.notice();
    return this.#waking?.done;
  }

  /** For a new connection, whose token may have been checked before the freeze. */
  add(connection: Suspendable): void {
    this.#waking?.resumes.push(connection.suspend());
  }

  async #wake(resumes: readonly (() => void)[]): Promise<void> {
    // Not in the middle of a write.
    await undefined;

    for (let attempt = 0; attempt < ATTEMPTS_MAX && this.#missedMs > 0; attempt++) {
      const missedMs = this.#missedMs;
      this.#missedMs = 0;
      await this.#context.catchUp(missedMs);
      this.notice();
    }

    this.#missedMs = 0;
    // All at once, so that the next freeze finds no connection suspended.
    for (const resume of resumes) resume();
    this.#waking = undefined;
  }
}
