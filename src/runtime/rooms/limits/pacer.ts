import { setImmediate } from "node:timers";
import type { Clock } from "../../../contracts/clock.js";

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
    while (this.#busyMs >= SLICE_MS) await this.nextTurn();

    const beganAtMs = this.#clock.monotonic();
    try {
      return work();
    } finally {
      this.#busyMs += this.#clock.monotonic() - beganAtMs;
    }
  }

  /** Like `run`, but always after a pause. */
  async later(work: () => void): Promise<void> {
    await this.nextTurn();
    await this.run(work);
  }

  /** Handles the items in order, with pauses between them. */
  async forEach<Item>(items: readonly Item[], handle: (item: Item) => unknown): Promise<void> {
    const left = items.values();
    while (!(await this.run(() => this.forOneSlice(left, handle))));
  }

  /** Handles items until there are none, which it reports with true, or until a slice of time is over. */
  forOneSlice<Item>(items: Iterator<Item>, handle: (item: Item) => unknown): boolean {
    const untilMs = this.#clock.monotonic() + SLICE_MS;

    for (let next = items.next(); !next.done; next = items.next()) {
      handle(next.value);
      if (this.#clock.monotonic() >= untilMs) return false;
    }
    return true;
  }

  /** Resolves when the node has read its connections. */
  nextTurn(): Promise<void> {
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
