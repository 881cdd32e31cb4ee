import type { Cancel, Clock } from "../shared/clock.js";
import { Fifo } from "../shared/fifo.js";
import type { Entry } from "./state/entry.js";

/**
 * Says when the keys that have lost their last presence have waited long enough.
 *
 * Each node waits for the keys of all nodes. The node of the presence cannot do it alone: it may stop or crash, and a third node can
 * receive its removal before the join of the node that the user has returned to.
 */
export class LeaveDelay {
  readonly #delayMs: number;
  readonly #clock: Clock;
  readonly #expired: (entries: readonly Entry[]) => void;
  /** Oldest first. All wait equally long, so one timer is enough. */
  readonly #waiting = new Fifo<{ readonly entry: Entry; readonly dueMs: number }>();
  #cancelTimer: Cancel | undefined = undefined;

  /** `expired` receives all entries that are due together, so that the end of a node causes one diff for each topic. */
  constructor(delayMs: number, clock: Clock, expired: (entries: readonly Entry[]) => void) {
    this.#delayMs = delayMs;
    this.#clock = clock;
    this.#expired = expired;
  }

  add(entry: Entry): void {
    this.#waiting.push({ entry, dueMs: this.#clock.monotonic() + this.#delayMs });
    this.#cancelTimer ??= this.#clock.after(this.#delayMs, () => this.#expire());
  }

  stop(): void {
    this.#cancelTimer?.();
  }

  #expire(): void {
    const nowMs = this.#clock.monotonic();
    const due: Entry[] = [];

    let next = this.#waiting.peek();
    while (next !== undefined && next.dueMs <= nowMs) {
      due.push(next.entry);
      this.#waiting.shift();
      next = this.#waiting.peek();
    }

    this.#cancelTimer = next && this.#clock.after(next.dueMs - nowMs, () => this.#expire());
    this.#expired(due);
  }
}
