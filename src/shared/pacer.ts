import { setImmediate } from "node:timers";
import type { Clock } from "./clock.js";
import { Fifo } from "./fifo.js";
import type { Steps } from "./json-in-steps.js";

/** Roughly how long heavy work goes on at a stretch. Then the node serves its connections before it continues. */
export const SLICE_MS = 10;

/** JSON of this length can take milliseconds to parse. */
export const LARGE_FROM_LENGTH = 32_000;

/**
 * Gives the heavy work of a node its pauses: that of rooms, and the handling of large frames. Promises alone give none: with a store in
 * memory, commit follows commit without a turn of the event loop.
 */
export class Pacer {
  readonly #clock: Clock;
  /** The duration of the work since the last pause. */
  #busyMs = 0;
  #reservedMs = 0;
  /** In the order of arrival, so that no client or room can keep the others waiting. */
  readonly #waiting = new Fifo<() => void>();
  #isPausing = false;
  /** Settles when all work that `runSteps` has taken is done. */
  #lastSteps: Promise<unknown> = Promise.resolve();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether work can run at once. */
  get isFree(): boolean {
    return this.#hasTimeLeft && this.#waiting.length === 0;
  }

  get #hasTimeLeft(): boolean {
    return this.#busyMs + this.#reservedMs < SLICE_MS;
  }

  /** Runs synchronous work: at once, or after a pause and after the work that waits already. */
  async run<Result>(work: () => Result): Promise<Result> {
    return this.isFree ? this.count(work) : this.later(work);
  }

  /** Runs synchronous work at once, as a part of the slice. */
  count<Result>(work: () => Result): Result {
    const busyMs = this.#busyMs;
    const beganAtMs = this.#clock.monotonic();

    try {
      return work();
    } finally {
      // Not `+=`, because the work may have counted a part of itself.
      this.#busyMs = busyMs + this.#clock.monotonic() - beganAtMs;
    }
  }

  /** Resolves when the slice has time for work that follows, and that the pacer cannot run itself. */
  reserve(estimatedMs: number): Promise<void> {
    return this.run(() => {
      this.#reservedMs += estimatedMs;
    });
  }

  /** Like `run`, but always after a pause. */
  later<Result>(work: () => Result | Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#waiting.push(() => {
        try {
          resolve(this.count(work));
        } catch (cause) {
          reject(cause);
        }
      });
      this.#pause();
    });
  }

  /** Runs work with pauses between its steps. It begins when earlier such work is done, so that half-built results do not pile up. */
  runSteps<Result>(steps: Steps<Result>): Promise<Result> {
    const result = this.#lastSteps.then(() => this.#runToEnd(steps));

    // The caller gets the result, or the error. Neither may stay in memory.
    const forget = (): void => {};
    this.#lastSteps = result.then(forget, forget);
    return result;
  }

  async #runToEnd<Result>(steps: Steps<Result>): Promise<Result> {
    for (;;) {
      const last = await this.run(() => this.#stepForOneSlice(steps));
      if (last.done) return last.value;
    }
  }

  #stepForOneSlice<Result>(steps: Steps<Result>): IteratorResult<void, Result> {
    const untilMs = this.#clock.monotonic() + SLICE_MS;

    for (;;) {
      const step = steps.next();
      if (step.done || this.#clock.monotonic() >= untilMs) return step;
    }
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

  /** Two turns, because the first callback can run before the node has read its connections again. */
  #pause(): void {
    if (this.#isPausing) return;

    this.#isPausing = true;
    setImmediate(() => setImmediate(() => this.#runSlice()));
  }

  #runSlice(): void {
    this.#isPausing = false;
    this.#busyMs = 0;
    this.#reservedMs = 0;

    // Work that arrives meanwhile waits for the next slice.
    for (let left = this.#waiting.length; left > 0 && this.#hasTimeLeft; left--) this.#waiting.shift()?.();
    if (this.#waiting.length > 0) this.#pause();
  }
}
