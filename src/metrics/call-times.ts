import type { Clock } from "../shared/clock.js";
import { isPromise } from "../shared/result.js";
import { Histogram } from "./histogram.js";

/** Time between two measurements. To read the clock can cost more than a whole handler. */
const PERIOD_MS = 10;

/** What `start` returns for a call that is not measured. */
const NOT_MEASURED = -1;

/** How long the handler of an event takes. One call in 10 ms is measured, and stands for those that follow within that time. */
export class CallTimes {
  readonly #histogram = new Histogram();
  readonly #clock: Clock;
  #measuredAtMs = Number.NEGATIVE_INFINITY;
  /** Undefined until a call that was measured has ended. */
  #lastMs: number | undefined = undefined;
  /** Calls that count like the last one that was measured. */
  #unmeasured = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Begins a call. `nowMs` may be a little old. The result is for `end`. */
  start(nowMs: number): number {
    if (nowMs - this.#measuredAtMs < PERIOD_MS) {
      this.#unmeasured++;
      return NOT_MEASURED;
    }

    this.#countUnmeasured();
    this.#measuredAtMs = nowMs;
    return this.#clock.monotonic();
  }

  /** Ends a call. When it has returned a promise, the call ends when that settles. */
  end(startedMs: number, returned: unknown): void {
    if (startedMs === NOT_MEASURED) return;

    const ended = (): void => {
      this.#lastMs = this.#clock.monotonic() - startedMs;
      this.#histogram.observe(this.#lastMs);
    };

    if (isPromise(returned)) Promise.resolve(returned).then(ended, ended);
    else ended();
  }

  get histogram(): Histogram {
    this.#countUnmeasured();
    return this.#histogram;
  }

  /** Adds the calls that were not measured to the histogram, each with the time of the last one that was. */
  #countUnmeasured(): void {
    if (this.#lastMs === undefined || this.#unmeasured === 0) return;

    this.#histogram.observe(this.#lastMs, this.#unmeasured);
    this.#unmeasured = 0;
  }
}
