import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import { PauseDetector } from "../shared/pause-detector.js";

/** A node whose timers haven't run for this long was frozen, or too busy to read its links. */
export const FROZEN_MS = 1_000;

export const TICK_MS = FROZEN_MS / 2;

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
  /** Resolves when the node has learned what was revoked until the call, or with false when its store has failed. Never rejects. */
  catchUp(frozenMs: number): Promise<boolean>;
}

/**
 * A node that wakes finds its clients' messages before the revocations that it has missed. So it suspends every connection with a token
 * until it has caught up.
 */
export class FreezeWatch {
  readonly #context: FreezeContext;
  /** On the wall clock, because the monotonic one stands still while the machine is suspended. */
  readonly #pauses = new PauseDetector();
  /** Set while the node catches up. */
  #waking: { readonly resumes: (() => void)[]; readonly done: Promise<void> } | undefined = undefined;
  /** How long the node was frozen since it last began to catch up. */
  #missedMs = 0;

  constructor(context: FreezeContext) {
    this.#context = context;
  }

  /** MUST be called every `TICK_MS`. */
  readonly tick = (): void => {
    this.notice();
    this.#pauses.tick(this.#context.clock.now(), FROZEN_MS);
  };

  /** MUST be called before the node handles or sends a message, which can come before the overdue tick. */
  readonly notice = (): void => {
    const { isOn, clock, logger, connections } = this.#context;
    if (!isOn()) return;

    const nowMs = clock.now();
    const frozenMs = this.#pauses.check(nowMs, FROZEN_MS);
    if (frozenMs > 0) {
      // The next freeze counts from here.
      this.#pauses.tick(nowMs, FROZEN_MS);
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

    // Only another freeze repeats this. A node goes on serving through an outage of its store, so that ends it.
    let hasStore = true;
    while (hasStore && this.#missedMs > 0) {
      const missedMs = this.#missedMs;
      this.#missedMs = 0;
      hasStore = await this.#context.catchUp(missedMs);
      this.notice();
    }
    this.#missedMs = 0;

    // All at once, so that the next freeze finds no connection suspended.
    for (const resume of resumes) resume();
    this.#waking = undefined;
  }
}
