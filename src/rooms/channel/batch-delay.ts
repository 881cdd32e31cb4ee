import type { Clock } from "../../shared/clock.js";

/** The longest pause between the replies to a client's actions and the start of its next ones. */
const PAUSE_MS_MAX = 2;

/** This many pushes are worth a commit of their own. */
const ENOUGH_PUSHES = 50;

/**
 * Delays the next batch of a client's actions. A client that keeps several actions in flight sends a new one for each reply. Without a
 * pause after the replies, those would just miss the next commit, and the client would need twice as many commits. A client that awaits
 * each reply never waits here.
 *
 * In the row `under-way` of `npm run bench -- rooms`, it gives 1.1 to 1.2 times the actions per CPU second.
 */
export class BatchDelay {
  readonly #clock: Clock;
  readonly #waiting: { readonly size: number };
  #expected = 0;
  /** Monotonic. */
  #untilMs = 0;
  #endPause: (() => void) | undefined = undefined;

  constructor(clock: Clock, waiting: { readonly size: number }) {
    this.#clock = clock;
    this.#waiting = waiting;
  }

  /** Call it when `count` actions have got their replies. A pause that is longer than they have taken would not pay. */
  answered(count: number, beganAtMs: number): void {
    const nowMs = this.#clock.monotonic();

    this.#expected = Math.min(count + this.#waiting.size, ENOUGH_PUSHES);
    this.#untilMs = nowMs + Math.min(nowMs - beganAtMs, PAUSE_MS_MAX);
  }

  /** Undefined if the waiting pushes can run at once. */
  pause(): Promise<void> | undefined {
    if (this.#waiting.size >= this.#expected) return undefined;

    const leftMs = this.#untilMs - this.#clock.monotonic();
    if (leftMs <= 0) return undefined;

    return new Promise((resolve) => {
      const cancel = this.#clock.after(leftMs, () => this.#endPause?.());

      this.#endPause = () => {
        this.#endPause = undefined;
        cancel();
        resolve();
      };
    });
  }

  /** Call it when another push has begun to wait. */
  arrived(): void {
    if (this.#waiting.size >= this.#expected) this.#endPause?.();
  }
}
