import type { Cancel, Clock } from "../../../src/shared/clock.js";

interface Timer {
  dueMs: number;
  readonly periodMs: number | undefined;
  readonly callback: () => void;
}

/** The clock of a process that can be suspended. Time passes meanwhile, and each timer that was due runs once afterwards. */
export class NodeClock implements Clock {
  readonly monotonic: () => number;
  readonly #timers = new Set<Timer>();

  constructor(monotonic: () => number) {
    this.monotonic = monotonic;
  }

  now(): number {
    return this.monotonic();
  }

  after(delayMs: number, callback: () => void): Cancel {
    return this.#add({ dueMs: this.monotonic() + delayMs, periodMs: undefined, callback });
  }

  every(periodMs: number, callback: () => void): Cancel {
    return this.#add({ dueMs: this.monotonic() + periodMs, periodMs, callback });
  }

  runDueTimers(): void {
    const nowMs = this.monotonic();
    for (const timer of this.#timers) {
      if (timer.dueMs > nowMs) continue;
      if (timer.periodMs === undefined) this.#timers.delete(timer);
      else timer.dueMs = nowMs + timer.periodMs;
      timer.callback();
    }
  }

  #add(timer: Timer): Cancel {
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }
}
