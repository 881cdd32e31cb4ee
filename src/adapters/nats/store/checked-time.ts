import type { Clock } from "../../../shared/clock.js";
import { type ClockReading, jumpMsBetween, readClocks } from "../../../shared/clock-jump.js";
import { Batcher } from "../../shared/batcher.js";
import { errorClassOf } from "../connection/nats-errors.js";

/** A clock that is this close to that of the server counts as right. */
const TOLERANCE_MS = 5_000;

/** The time between two comparisons of a clock that has not jumped. */
const COMPARE_MS = 600_000;

interface Comparison extends ClockReading {
  /** What must be added to the wall clock. */
  readonly correctionMs: number;
}

/**
 * The wall clock of this node, corrected if it is far from that of the server. JetStream runs no scripts, so nodes decide what has
 * expired. One wrong clock would otherwise drop messages, or hide timers, for all nodes.
 *
 * `StoreClock` of the rooms cannot serve, because it prefers to be late. A slow first answer leaves it behind until the next request, and
 * it misses a suspension while the server cannot tell its time. Messages with such an old time would expire early.
 */
export class CheckedTime {
  readonly #clock: Clock;
  readonly #server: { now(): Promise<number> };
  /** Not a `SingleFlight`: a comparison can end without a result, and callers that arrived during it then need their own. */
  readonly #comparisons = new Batcher(async (callers: readonly null[]) => {
    if (this.#needsComparison()) await this.#compare();
    return callers;
  });
  #last: Comparison | undefined = undefined;

  constructor(clock: Clock, server: { now(): Promise<number> }) {
    this.#clock = clock;
    this.#server = server;
  }

  /** Rarely needs a request. */
  async now(): Promise<number> {
    if (this.#needsComparison()) await this.#comparisons.add(null);
    return this.#clock.now() + (this.#last?.correctionMs ?? 0);
  }

  #needsComparison(): boolean {
    if (this.#last === undefined) return true;

    const now = readClocks(this.#clock);
    const ageMs = now.monotonicMs - this.#last.monotonicMs;
    return ageMs > COMPARE_MS || jumpMsBetween(this.#last, now) > TOLERANCE_MS;
  }

  async #compare(): Promise<void> {
    const askedAt = readClocks(this.#clock);
    const serverMs = await this.#server.now().catch((cause: unknown) => {
      // A full stream of version 2.9 cannot tell its time, but must stay readable. The next call asks again.
      if (errorClassOf(cause) !== "refused") throw cause;
      return undefined;
    });

    const answeredAt = readClocks(this.#clock);
    const { wallMs, monotonicMs } = answeredAt;
    // On some systems, the monotonic clock stands still during a suspension.
    const wasSuspended =
      monotonicMs - askedAt.monotonicMs + jumpMsBetween(askedAt, answeredAt) > TOLERANCE_MS;
    if (serverMs === undefined || wasSuspended) return;

    const isRight = Math.abs(serverMs - wallMs) <= TOLERANCE_MS;
    this.#last = { wallMs, monotonicMs, correctionMs: isRight ? 0 : serverMs - wallMs };
  }
}
