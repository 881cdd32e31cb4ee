import type { RoomContext } from "../room-context.js";

/** The longest gap that is no outage. In a gap, the cluster takes no clients, or this node stands still. */
const OUTAGE_MS = 2_000;

interface StoreHealth {
  readonly sinceOutageMs: number;
}

/**
 * For how long members have been able to connect, as far as this node knows. The figure errs on the short side, which only delays a leave.
 *
 * `PauseDetector` cannot serve: a pause is over when it is noticed, but an outage lasts until a node takes clients again.
 */
export class Uptime {
  readonly #clock: RoomContext["clock"];
  readonly #restMs: () => number;
  readonly #storeHealth: StoreHealth;
  /** Both by `clock.elapsed()`. */
  #sinceMs: number;
  #servedAtMs: number;
  #hadOutage = false;

  constructor({ clock, restMs }: RoomContext, storeHealth: StoreHealth) {
    this.#clock = clock;
    this.#restMs = restMs;
    this.#storeHealth = storeHealth;
    this.#sinceMs = clock.elapsed();
    this.#servedAtMs = this.#sinceMs;
  }

  get ms(): number {
    const nowMs = this.#clock.elapsed();
    if (nowMs - this.#servedAtMs > OUTAGE_MS + this.#restMs()) return 0;

    return Math.min(Math.max(nowMs - this.#sinceMs, 0), this.#storeHealth.sinceOutageMs);
  }

  /** Call it at each tick at which a node of the cluster takes clients. */
  markServing(): void {
    const nowMs = this.#clock.elapsed();

    if (nowMs - this.#servedAtMs > OUTAGE_MS + this.#restMs()) {
      this.#sinceMs = nowMs;
      this.#hadOutage = true;
    }
    this.#servedAtMs = nowMs;
  }

  /** A new node takes the uptime of the others, so that a deploy is no outage. After an outage, their messages may be from before it. */
  adopt(uptimeMs: number): void {
    if (!this.#hadOutage) this.#sinceMs = Math.min(this.#sinceMs, this.#clock.elapsed() - uptimeMs);
  }
}
