import type { Cancel } from "../../src/shared/clock.js";
import { EventQueue } from "./event-queue.js";
import type { TraceField } from "./trace.js";
import { Trace } from "./trace.js";

/** Microtasks that run before the next event. */
const microtasksPerStep = 12;

/** Runs all events in virtual time, one after the other. */
export class Scheduler {
  readonly #queue = new EventQueue();
  readonly #trace: Trace;
  readonly #steps: (() => void)[] = [];
  #nowUs = 0;
  #step = 0;
  #violation: string | undefined;

  constructor(print?: (line: string) => void) {
    this.#trace = new Trace(print);
  }

  /** Virtual time since the start, in microseconds. */
  get nowUs(): number {
    return this.#nowUs;
  }

  /** Number of events so far. */
  get step(): number {
    return this.#step;
  }

  /** The first violation. */
  get violation(): string | undefined {
    return this.#violation;
  }

  get hash(): string {
    return this.#trace.hash;
  }

  note(what: string, ...fields: readonly TraceField[]): void {
    this.#trace.note(this.#nowUs, what, ...fields);
  }

  /** Reports a violation and ends the run. */
  fail(violation: string): void {
    if (this.#violation !== undefined) return;
    this.#violation = violation;
    this.note("VIOLATION", violation);
  }

  at(atUs: number, run: () => void): Cancel {
    const event = this.#queue.push(Math.max(this.#nowUs, Math.round(atUs)), run);
    return () => {
      event.run = undefined;
    };
  }

  after(delayUs: number, run: () => void): Cancel {
    return this.at(this.#nowUs + delayUs, run);
  }

  /** Calls `check` after every event. */
  everyStep(check: () => void): void {
    this.#steps.push(check);
  }

  /** Runs events until a time, until `done` returns true, or until a violation. */
  async runUntil(untilUs: number, done: () => boolean = () => false): Promise<void> {
    while (this.#violation === undefined && !done()) {
      const next = this.#queue.peek();
      if (next === undefined || next.at > untilUs) {
        this.#nowUs = untilUs;
        return;
      }
      this.#queue.pop();
      this.#nowUs = next.at;
      this.#step += 1;
      this.#run(next.run);
      // Runs pending promises before the next event.
      for (let i = 0; i < microtasksPerStep; i++) await undefined;
      for (const check of this.#steps) check();
    }
  }

  #run(run: (() => void) | undefined): void {
    try {
      run?.();
    } catch (cause) {
      this.fail(`threw: ${cause instanceof Error ? (cause.stack ?? cause.message) : String(cause)}`);
    }
  }
}
