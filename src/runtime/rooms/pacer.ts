import { setImmediate } from "node:timers";
import type { Clock } from "../../contracts/clock.js";

/** The rooms of a node work for about this time. Then the node serves its connections before they go on. */
export const SLICE_MS = 10;

/** Gives the work of all rooms its pauses. Promises alone give none: with a store in memory, commit follows commit without a turn. */
export class Pacer {
  readonly #clock: Clock;
  /** The duration of the work since the last pause. */
  #busyMs = 0;
  #pause: Promise<void> | undefined = undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs synchronous work: at once, or in a later turn of the event loop if the slice is used up. */
  async run<Result>(work: () => Result): Promise<Result> {
    while (this.#busyMs >= SLICE_MS) await this.#nextTurn();

    const beganAtMs = this.#clock.monotonic();
    try {
      return work();
    } finally {
      this.#busyMs += this.#clock.monotonic() - beganAtMs;
    }
  }

  #nextTurn(): Promise<void> {
    this.#pause ??= new Promise((resolve) => {
      setImmediate(() => {
        this.#pause = undefined;
        this.#busyMs = 0;
        resolve();
      });
    });
    return this.#pause;
  }
}
