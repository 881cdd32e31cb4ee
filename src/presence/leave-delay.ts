import type { Cancel, Clock } from "../shared/clock.js";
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
  /** By topic and key, oldest first. All wait equally long, so one timer is enough. */
  readonly #waiting = new Map<string, { readonly entry: Entry; readonly dueMs: number }>();
  #cancelTimer: Cancel | undefined = undefined;

  /** `expired` receives all entries that are due together, so that the end of a node causes one diff for each topic. */
  constructor(delayMs: number, clock: Clock, expired: (entries: readonly Entry[]) => void) {
    this.#delayMs = delayMs;
    this.#clock = clock;
    this.#expired = expired;
  }

  add(entry: Entry): void {
    // An earlier entry of this key has been replaced, and must not stay in memory.
    const id = JSON.stringify([entry.topic, entry.key]);
    this.#waiting.delete(id);
    this.#waiting.set(id, { entry, dueMs: this.#clock.monotonic() + this.#delayMs });
    this.#cancelTimer ??= this.#clock.after(this.#delayMs, () => this.#expire());
  }

  stop(): void {
    this.#cancelTimer?.();
  }

  #expire(): void {
    const nowMs = this.#clock.monotonic();
    const due: Entry[] = [];

    for (const [id, { entry, dueMs }] of this.#waiting) {
      if (dueMs > nowMs) break;
      due.push(entry);
      this.#waiting.delete(id);
    }

    const [next] = this.#waiting.values();
    this.#cancelTimer = next && this.#clock.after(next.dueMs - nowMs, () => this.#expire());
    this.#expired(due);
  }
}
