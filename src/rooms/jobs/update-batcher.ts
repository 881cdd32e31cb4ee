import type { Cancel, Clock } from "../../shared/clock.js";

/** The interval between the commits of a task that does not await its updates, such as one that streams words. */
const BATCH_MS = 50;

/**
 * Holds back the updates of a task that follow each other quickly, so that they share a commit. An update that is awaited never waits.
 *
 * In the row `streams` of `npm run bench -- rooms`, it gives about 1.2 times the updates per CPU second.
 */
export class UpdateBatcher {
  readonly #clock: Clock;
  /** Monotonic. */
  #passedAtMs = Number.NEGATIVE_INFINITY;
  #batch: { readonly ended: Promise<void>; readonly end: () => void; readonly cancel: Cancel } | undefined =
    undefined;
  /** Whether the task has awaited an update. It then sets the pace itself. */
  #awaits = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined if the update can go at once. Otherwise it goes when the promise resolves, after the earlier ones. */
  wait(): Promise<void> | undefined {
    if (this.#batch !== undefined) return this.#batch.ended;

    const nowMs = this.#clock.monotonic();
    const leftMs = this.#passedAtMs + BATCH_MS - nowMs;
    if (leftMs <= 0 || this.#awaits) {
      this.#passedAtMs = nowMs;
      return undefined;
    }

    let end = (): void => {};
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    // Until the held updates have gone, a new one must queue behind them.
    void ended.then(() => {
      this.#passedAtMs = this.#clock.monotonic();
      this.#batch = undefined;
    });

    this.#batch = { ended, end, cancel: this.#clock.after(leftMs, end) };
    return ended;
  }

  end(): void {
    this.#batch?.cancel();
    this.#batch?.end();
  }

  /** Returns a promise with the same result. If the task awaits it, the batch ends at once. */
  endWhenAwaited(update: Promise<void>): Promise<void> {
    return WatchedPromise.of(update, () => {
      this.#awaits = true;
      this.end();
    });
  }
}

/**
 * Notices that a task awaits its update. Nothing else tells the two kinds of task apart: without it, either each awaited update would wait
 * for `BATCH_MS`, or a task that streams would cause far more commits.
 *
 * It is a subclass because `await` calls the `then` of a subclass, but not that of a plain promise. A bare thenable would notice too, but
 * `task.update` returns a real `Promise`.
 */
class WatchedPromise extends Promise<void> {
  #onAwaited: (() => void) | undefined = undefined;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  static of(promise: Promise<void>, onAwaited: () => void): Promise<void> {
    const watched = new WatchedPromise((resolve, reject) => void promise.then(resolve, reject));
    // The attempt handles the failure of each update, so the task need not.
    watched.catch(() => {});
    watched.#onAwaited = onAwaited;
    return watched;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise.
  override then<Done = void, Failed = never>(
    onDone?: ((value: undefined) => Done | PromiseLike<Done>) | null,
    onFailed?: ((cause: unknown) => Failed | PromiseLike<Failed>) | null,
  ): Promise<Done | Failed> {
    // `catch` alone does not wait for the update.
    if (onDone) this.#onAwaited?.();
    return super.then(onDone && (() => onDone(undefined)), onFailed);
  }
}
