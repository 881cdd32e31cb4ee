import { setImmediate } from "node:timers";
import type { Clock } from "../contracts/clock.js";

/** Heavy work goes on for about this time. Then the node serves its connections before it continues. */
export const SLICE_MS = 10;

/**
 * Gives the heavy work of a node its pauses: that of rooms, and the parsing of large frames. Promises alone give none: with a store in
 * memory, commit follows commit without a turn of the event loop.
 */
export class Pacer {
  readonly #clock: Clock;
  /** The duration of the work since the last pause. */
  #busyMs = 0;
  #turn: Promise<void> | undefined = undefined;
  #pause: Promise<void> | undefined = undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the slice is used up, so that work must wait for `pause`. */
  get isSpent(): boolean {
    return this.#busyMs >= SLICE_MS;
  }

  /** Runs synchronous work: at once, or in a later turn of the event loop if the slice is used up. */
  async run<Result>(work: () => Result): Promise<Result> {
    while (this.isSpent) await this.pause();
    return this.count(work);
  }

  /** Runs synchronous work at once, as a part of the slice. */
  count<Result>(work: () => Result): Result {
    const beganAtMs = this.#clock.monotonic();
    try {
      return work();
    } finally {
      this.#busyMs += this.#clock.monotonic() - beganAtMs;
    }
  }

  /** Like `run`, but always after a pause. */
  async later(work: () => void): Promise<void> {
    await this.pause();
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

  /** Resolves at the end of this turn of the event loop, when the node has handled what it has read from its connections. */
  endOfTurn(): Promise<void> {
    this.#turn ??= new Promise((resolve) => {
      setImmediate(() => {
        this.#turn = undefined;
        resolve();
      });
    });
    return this.#turn;
  }

  /** Resolves with a new slice, when the node has run its timers and read its connections again. Neither happens within a turn. */
  pause(): Promise<void> {
    this.#pause ??= new Promise((resolve) => {
      const end = (): void => {
        this.#pause = undefined;
        this.#busyMs = 0;
        resolve();
      };
      setImmediate(() => setImmediate(end));
    });
    return this.#pause;
  }
}
