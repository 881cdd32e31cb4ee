import type { Cancel, Clock } from "../../src/shared/clock.js";

interface Timer {
  dueMs: number;
  readonly order: number;
  readonly run: () => void;
}

/** A clock that the test controls. Timers run in the order of their due time. */
export class FakeClock implements Clock {
  #nowMs = 1_000_000;
  #orders = 0;
  readonly #timers = new Set<Timer>();

  now(): number {
    return 1_700_000_000_000 + this.#nowMs;
  }

  monotonic(): number {
    return this.#nowMs;
  }

  /** The number of timers. */
  get pending(): number {
    return this.#timers.size;
  }

  after(delayMs: number, callback: () => void): Cancel {
    const timer = this.#set(delayMs, () => {
      this.#timers.delete(timer);
      callback();
    });
    return () => void this.#timers.delete(timer);
  }

  every(periodMs: number, callback: () => void): Cancel {
    const timer = this.#set(periodMs, () => {
      timer.dueMs += periodMs;
      callback();
    });
    return () => void this.#timers.delete(timer);
  }

  /** Advances the time and runs due timers. `settle` runs after each timer. */
  async advance(byMs: number, settle: () => Promise<void> = async () => {}): Promise<void> {
    const untilMs = this.#nowMs + byMs;
    while (this.#runNext(untilMs)) await settle();
    this.#nowMs = untilMs;
    await settle();
  }

  /** The same without waiting for promises. */
  pass(byMs: number): void {
    const untilMs = this.#nowMs + byMs;
    while (this.#runNext(untilMs));
    this.#nowMs = untilMs;
  }

  #runNext(untilMs: number): boolean {
    const next = [...this.#timers].sort((a, b) => a.dueMs - b.dueMs || a.order - b.order)[0];
    if (next === undefined || next.dueMs > untilMs) return false;
    this.#nowMs = Math.max(this.#nowMs, next.dueMs);
    next.run();
    return true;
  }

  /** Simulates a blocked process: time passes, and due timers run late. */
  skip(byMs: number): void {
    const from = this.#nowMs;
    this.#nowMs += byMs;
    for (const timer of this.#timers)
      if (timer.dueMs < this.#nowMs) timer.dueMs = Math.max(from, this.#nowMs);
  }

  #set(delayMs: number, run: () => void): Timer {
    this.#orders += 1;
    const timer = { dueMs: this.#nowMs + Math.max(0, delayMs), order: this.#orders, run };
    this.#timers.add(timer);
    return timer;
  }
}
