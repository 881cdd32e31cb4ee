import type { Cancel, Clock } from "../../shared/clock.js";

/** The interval between the commits of a task that does not await its updates, such as one that streams words. */
const BEAT_MS = 50;

/**
 * When the streaming tasks of a node commit. They all do so in the same turn, so the store gets their rooms in one request. See the row
 * `streams` of `npm run bench -- rooms`.
 */
export class Beat {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  #cancelTimer: Cancel = () => {};

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Grows by one with each beat. */
  get count(): number {
    return Math.floor(this.#clock.monotonic() / BEAT_MS);
  }

  /** Calls `callback` once, at the next beat. */
  onNext(callback: () => void): Cancel {
    if (this.#waiting.size === 0) {
      const leftMs = BEAT_MS - (this.#clock.monotonic() % BEAT_MS);
      this.#cancelTimer = this.#clock.after(leftMs, () => this.#strike());
    }
    this.#waiting.add(callback);

    return () => {
      if (this.#waiting.delete(callback) && this.#waiting.size === 0) this.#cancelTimer();
    };
  }

  #strike(): void {
    const callbacks = [...this.#waiting];

    this.#waiting.clear();
    for (const callback of callbacks) callback();
  }
}
