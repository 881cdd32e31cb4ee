/**
 * Notices that a task awaits its update. Nothing else tells the two kinds of task apart: without it, either each awaited update would wait
 * for the beat, or a task that streams would cause far more commits.
 *
 * It is a subclass because `await` calls the `then` of a subclass, but not that of a plain promise. A bare thenable would notice too, but
 * `task.update` returns a real `Promise`.
 */
export class WatchedPromise extends Promise<void> {
  onAwaited: (() => void) | undefined = undefined;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise.
  override then<Done = void, Failed = never>(
    onDone?: ((value: undefined) => Done | PromiseLike<Done>) | null,
    onFailed?: ((cause: unknown) => Failed | PromiseLike<Failed>) | null,
  ): Promise<Done | Failed> {
    // `catch` alone does not wait for the update.
    if (onDone) this.onAwaited?.();
    return super.then(onDone && (() => onDone(undefined)), onFailed);
  }
}
