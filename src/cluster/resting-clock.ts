import type { Cancel, Clock } from "../shared/clock.js";

interface FakeableClock extends Clock {
  fakeTimers?(): unknown;
}

interface PeriodicWork {
  readonly periodMs: number;
  readonly callback: () => void;
  /** Undefined during a rest. */
  cancel: Cancel | undefined;
}

/**
 * The clock of an endpoint. `simurgh/testing` lets its periodic work rest, because a fake day would fire 280,000 timers or more. Nothing
 * else does, so in production this is the clock that it was given.
 */
export class RestingClock implements Clock {
  readonly #own: FakeableClock;
  readonly #works = new Set<PeriodicWork>();
  #rest: { readonly periodMs: number; readonly cancel: Cancel } | undefined = undefined;

  constructor(own: FakeableClock) {
    this.#own = own;
  }

  /** By how much periodic work can be late on purpose. 0 except during a rest. */
  readonly restMs = (): number => this.#rest?.periodMs ?? 0;

  /** Identifies the fake timers that a test runner has installed. Undefined: there are none. */
  readonly fakeTimers = (): unknown => this.#own.fakeTimers?.();

  readonly now = (): number => this.#own.now();
  readonly monotonic = (): number => this.#own.monotonic();
  readonly after = (delayMs: number, callback: () => void): Cancel => this.#own.after(delayMs, callback);

  readonly every = (periodMs: number, callback: () => void): Cancel => {
    const cancel = this.#rest === undefined ? this.#own.every(periodMs, callback) : undefined;
    const work = { periodMs, callback, cancel };
    this.#works.add(work);

    return () => {
      work.cancel?.();
      this.#works.delete(work);
    };
  };

  /** Until `wake`, all periodic work shares one timer. It also runs at once, so that it can prepare for the first gap. */
  rest(periodMs: number): void {
    for (const work of this.#works) {
      work.cancel?.();
      work.cancel = undefined;
    }

    this.#rest = { periodMs, cancel: this.#own.every(periodMs, () => this.#runAll()) };
    this.#runAll();
  }

  wake(): void {
    if (this.#rest === undefined) return;

    // Still as a part of the rest, so that nothing takes the last gap for an outage.
    this.#runAll();
    this.#rest.cancel();
    this.#rest = undefined;

    for (const work of this.#works) work.cancel = this.#own.every(work.periodMs, work.callback);
  }

  #runAll(): void {
    for (const { callback } of this.#works) callback();
  }
}
