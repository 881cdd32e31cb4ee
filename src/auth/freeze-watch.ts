import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import { PauseDetector } from "../shared/pause-detector.js";

/** A node whose timers haven't run for this long was frozen, or too busy to read its links. */
export const FROZEN_MS = 1_000;

export const TICK_MS = FROZEN_MS / 2;

/** After a shorter freeze, the links are still open, so the revocations are only as late as any other message. */
const LONG_FREEZE_MS = 5_000;

/** A node that keeps freezing is overloaded. It serves its clients after this many attempts to catch up. */
const ATTEMPTS_MAX = { afterShortFreeze: 2, afterLongFreeze: 4 };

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
  /** Resolves when the node has learned what was revoked until the call, or has waited long enough for its store. Never rejects. */
  catchUp(frozenMs: number): Promise<void>;
}

/**
 * A node that wakes finds its clients' messages before the revocations that it has missed. So it suspends every connection with a token
 * until it has caught up.
 */
export class FreezeWatch {
  readonly #context: FreezeContext;
  /** On the wall clock, because the monotonic one stands still while the machine is suspended. */
  readonly #pauses = new PauseDetector();
  /** What has waited longest comes first. */
  readonly #resumes = new Map<Suspendable, () => void>();
  /** Set while the node catches up. */
  #waking: Promise<void> | undefined = undefined;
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
    if (frozenMs === 0) return;

    // The next freeze counts from here.
    this.#pauses.tick(nowMs, FROZEN_MS);
    this.#missedMs += frozenMs;
    if (this.#waking !== undefined) return;

    this.#waking = this.#wake();
    for (const connection of connections()) this.add(connection);
    logger.info("node was frozen, so clients with tokens wait until it has the revocations", {
      frozenMs: Math.round(frozenMs),
    });
  };

  /** Undefined if the node is up to date. */
  whenCaughtUp(): Promise<void> | undefined {
    this.notice();
    // Resuming the connections can cause another freeze. This waits for only one more, because an overloaded node may never stop freezing.
    return this.#waking?.then(() => this.#waking);
  }

  /** For a new connection, whose token may have been checked before the freeze. */
  add(connection: Suspendable): void {
    if (this.#waking !== undefined && !this.#resumes.has(connection))
      this.#resumes.set(connection, connection.suspend());
  }

  async #wake(): Promise<void> {
    // Not in the middle of a write.
    await undefined;
    await this.#catchUp();
    this.#missedMs = 0;
    this.#waking = undefined;

    for (const [connection, resume] of this.#resumes) {
      this.#resumes.delete(connection);
      resume();

      // The messages that have waited can add up to another freeze.
      this.notice();
      if (this.#waking !== undefined) return;
    }
  }

  async #catchUp(): Promise<void> {
    for (let attempts = 0; this.#missedMs > 0; attempts++) {
      const missedMs = this.#missedMs;
      const attemptsMax =
        missedMs < LONG_FREEZE_MS ? ATTEMPTS_MAX.afterShortFreeze : ATTEMPTS_MAX.afterLongFreeze;
      if (attempts >= attemptsMax) {
        this.#context.logger.warn("node is overloaded, so sign-outs reach its clients late", {
          lateMs: Math.round(missedMs),
          fix: "add nodes, or move long work off the event loop",
        });
        return;
      }

      this.#missedMs = 0;
      await this.#context.catchUp(missedMs);
      this.notice();
    }
  }
}
