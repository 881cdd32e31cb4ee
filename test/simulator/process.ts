import type { Cancel, Clock } from "../../src/shared/clock.js";
import type { Random } from "../../src/shared/random.js";
import { Prng } from "../support/prng.js";
import type { Scheduler } from "./scheduler.js";

/** The wall clock at the start of the simulation. */
const beginningMs = 1_700_000_000_000;

/** Longest time from a deferred call to the end of the turn. */
const turnUsMax = 200;

interface Timer {
  readonly dueUs: number;
  readonly order: number;
  readonly run: () => void;
}

/** A simulated process: its clock, random numbers and timers, and whether it is running, frozen or dead. */
export class Process {
  readonly name: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly #scheduler: Scheduler;
  readonly #chance: Prng;
  readonly #timers = new Set<object>();
  #timerOrders = 0;
  #dueTimers: Timer[] = [];
  #inbox: (() => void)[] = [];
  #alive = true;
  #isFrozen = false;
  #catchingUp = false;
  /** When it last continued after a freeze. */
  thawedAtUs: number;
  wallOffsetMs = 0;

  constructor(scheduler: Scheduler, name: string, seed: number) {
    this.#scheduler = scheduler;
    this.name = name;
    this.thawedAtUs = scheduler.nowUs;
    this.#chance = new Prng(seed, name);
    const chance = this.#chance;
    this.random = { fraction: () => chance.fraction(), bytes: (length) => chance.bytes(length) };
    const startedUs = scheduler.nowUs;
    this.clock = {
      now: () => Math.floor(beginningMs + this.wallOffsetMs + scheduler.nowUs / 1_000),
      monotonic: () => (scheduler.nowUs - startedUs) / 1_000,
      after: (delayMs, callback) => this.#after(delayMs, callback),
      every: (periodMs, callback) => this.#every(periodMs, callback),
    };
  }

  get alive(): boolean {
    return this.#alive;
  }

  /** Whether it is frozen, or still handles the input that arrived during the freeze. */
  get frozen(): boolean {
    return this.#isFrozen || this.#catchingUp;
  }

  /** Number of active timers. */
  get timers(): number {
    return this.#timers.size;
  }

  /** Runs a callback for external input: now, or after a freeze. Never if the process is dead. */
  handle(run: () => void): void {
    if (!this.#alive) return;
    if (this.frozen) this.#inbox.push(run);
    else run();
  }

  /** The same as `handle`, in a new turn. */
  handleNext(run: () => void): void {
    this.#scheduler.after(0, () => this.handle(run));
  }

  /** Runs `flush` at the end of this turn. */
  defer(flush: () => void): void {
    this.#scheduler.after(this.#chance.between(0, turnUsMax), () => this.handle(flush));
  }

  /** Stops the process. Input is queued. */
  freeze(): void {
    this.#isFrozen = true;
  }

  /** Continues the process. Due timers run first, then the queued input. */
  thaw(): void {
    this.#isFrozen = false;
    this.thawedAtUs = this.#scheduler.nowUs;
    this.#dueTimers.sort((a, b) => a.dueUs - b.dueUs || a.order - b.order);
    if (this.#catchingUp) return;
    this.#catchingUp = true;
    this.#catchUp();
  }

  /** Runs the queued callbacks one by one. */
  #catchUp(): void {
    this.#scheduler.after(0, () => {
      const run =
        this.#isFrozen || !this.#alive ? undefined : (this.#dueTimers.shift()?.run ?? this.#inbox.shift());
      if (run === undefined) {
        this.#catchingUp = false;
        return;
      }
      this.#catchUp();
      run();
    });
  }

  /** Ends the process. */
  die(): void {
    this.#alive = false;
    this.#timers.clear();
    this.#dueTimers = [];
    this.#inbox = [];
  }

  #after(delayMs: number, callback: () => void): Cancel {
    const key = {};
    this.#timers.add(key);
    this.#set(delayMs, () => {
      if (this.#timers.delete(key)) callback();
    });
    return () => void this.#timers.delete(key);
  }

  #every(periodMs: number, callback: () => void): Cancel {
    const key = {};
    this.#timers.add(key);
    const again = () =>
      this.#set(periodMs, () => {
        if (!this.#timers.has(key)) return;
        again();
        callback();
      });
    again();
    return () => void this.#timers.delete(key);
  }

  #set(delayMs: number, run: () => void): void {
    if (!this.#alive) return;
    this.#timerOrders += 1;
    const dueUs = this.#scheduler.nowUs + Math.max(0, Math.ceil(delayMs * 1_000));
    const timer: Timer = { dueUs, order: this.#timerOrders, run };
    this.#scheduler.at(dueUs, () => this.#fire(timer));
  }

  #fire(timer: Timer): void {
    if (!this.#alive) return;
    if (this.frozen) this.#dueTimers.push(timer);
    else timer.run();
  }
}
