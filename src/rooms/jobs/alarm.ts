import type { Cancel, Clock } from "../../shared/clock.js";

/** Rings once at a time of the wall clock. */
export class Alarm {
  readonly #clock: Clock;
  readonly #ring: () => void;
  #atMs: number | undefined = undefined;
  #cancel: Cancel | undefined = undefined;

  constructor(clock: Clock, ring: () => void) {
    this.#clock = clock;
    this.#ring = ring;
  }

  /** Replaces the earlier time. Undefined: it does not ring. */
  set(atMs: number | undefined): void {
    if (atMs === this.#atMs) return;

    this.#cancel?.();
    this.#atMs = atMs;
    this.#cancel = atMs === undefined ? undefined : this.#waitUntil(atMs);
  }

  #waitUntil(atMs: number): Cancel {
    return this.#clock.after(Math.max(atMs - this.#clock.now(), 0), () => {
      this.set(undefined);

      // Timers do not follow the wall clock exactly.
      if (this.#clock.now() < atMs) this.set(atMs);
      else this.#ring();
    });
  }
}
