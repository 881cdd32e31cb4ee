import type { Cancel, Clock } from "../shared/clock.js";
import { PauseDetector } from "../shared/pause-detector.js";

/** Smaller differences are ignored: messages between nodes take time. */
const DIFFERENCE_MIN_MS = 500;
/** How many messages are compared. The one with the shortest delay is used, because messages can wait for 10 s in a broker. */
const REPORTS = 15;

/** A node whose tick is later than this was frozen. After a shorter pause, it still has the reports from before. */
const FROZEN_MS = 3_000;
/** How long a node reads old messages after a freeze. They would set the clock back by the length of the freeze. */
const WAKING_MS = 1_000;

/**
 * The wall clock that most nodes agree on; of two nodes, the slower one. With the clock of one node, a revocation "until now" would
 * include tokens that are issued later if this clock is ahead.
 */
export class ClusterClock implements Clock {
  readonly #own: Clock;
  /** How far the clocks of other nodes are ahead of this one, by their last messages. */
  readonly #others = new Map<string, readonly number[]>();
  #aheadMs = 0;
  readonly #pauses = new PauseDetector();
  /** The longest time between two ticks that is no freeze. */
  #gapMsMax = FROZEN_MS;

  constructor(own: Clock) {
    this.#own = own;
  }

  /** Call it once in each period, so that the clock notices a freeze. */
  tick(periodMs: number): void {
    this.#gapMsMax = periodMs + FROZEN_MS;
    this.#pauses.tick(this.monotonic(), this.#gapMsMax);
  }

  /** A message of a node has arrived that was sent at `clockMs` on its clock. */
  report(node: string, clockMs: number): void {
    if (this.#isWaking()) return;

    const reports = [clockMs - this.#own.now(), ...(this.#others.get(node) ?? [])];
    this.#others.set(node, reports.slice(0, REPORTS));
    this.#compare();
  }

  forget(node: string): void {
    this.#others.delete(node);
    if (!this.#isWaking()) this.#compare();
  }

  /** How far the clock of this node is ahead of the others. Negative: behind. */
  get aheadMs(): number {
    return this.#aheadMs;
  }

  #isWaking(): boolean {
    const nowMs = this.monotonic();
    this.#pauses.check(nowMs, this.#gapMsMax);
    return nowMs < this.#pauses.resumedAtMs + WAKING_MS;
  }

  #compare(): void {
    const others = [...this.#others.values()].map((reports) => Math.max(...reports));
    const all = [0, ...others].sort((a, b) => a - b);
    const middle = all[Math.floor((all.length - 1) / 2)] ?? 0;
    this.#aheadMs = Math.abs(middle) < DIFFERENCE_MIN_MS ? 0 : -middle;
  }

  /** What this node tells the others for `report`. */
  ownNow(): number {
    return this.#own.now();
  }

  now(): number {
    return this.#own.now() - this.aheadMs;
  }

  readonly monotonic = (): number => this.#own.monotonic();
  readonly after = (delayMs: number, callback: () => void): Cancel => this.#own.after(delayMs, callback);
  readonly every = (periodMs: number, callback: () => void): Cancel => this.#own.every(periodMs, callback);
}
