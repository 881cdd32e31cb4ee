/** What a promise shares with those that `then` derives from it. */
interface Chain {
  readonly log: (cause: unknown) => void;
  isCaught: boolean;
}

/** What the work of any chain has rejected with. Other errors come from the application's callbacks, and stay unhandled rejections. */
const failures = new WeakSet<object>();

/**
 * A promise that the application may await or ignore. If nobody waits for its failure, that is logged, and is no unhandled rejection,
 * which would end the process in an outage. The same holds for the promises that `then` and `finally` derive from it.
 *
 * It is a subclass because `await` calls the `then` of a subclass, but not that of a plain promise.
 */
export class OptionalPromise<Value> extends Promise<Value> {
  readonly #work: Promise<Value>;
  readonly #chain: Chain;
  #isFollowed = false;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  static of<Value>(work: Promise<Value>, log: (cause: unknown) => void): OptionalPromise<Value> {
    work.catch((cause: unknown) => failures.add(Object(cause)));
    return new OptionalPromise(work, { log, isCaught: false });
  }

  private constructor(work: Promise<Value>, chain: Chain) {
    super((resolve, reject) => {
      work.then(resolve, (cause: unknown) => {
        if (failures.has(Object(cause))) this.#logUnlessFollowed(cause);
        reject(cause);
      });
    });
    this.#work = work;
    this.#chain = chain;
  }

  /** Settles like this promise. Waiting for it doesn't count as waiting for this one. */
  get work(): Promise<Value> {
    return this.#work;
  }

  /** Whether the application has awaited this chain, or given it a callback for failures. */
  get isCaught(): boolean {
    return this.#chain.isCaught;
  }

  #logUnlessFollowed(cause: unknown): void {
    // The callback runs a microtask later, by when an `await` has called `then`.
    super.then(undefined, () => {
      if (!this.#isFollowed) this.#chain.log(cause);
    });
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise.
  override then<Done = Value, Failed = never>(
    onDone?: ((value: Value) => Done | PromiseLike<Done>) | null,
    onFailed?: ((cause: unknown) => Failed | PromiseLike<Failed>) | null,
  ): Promise<Done | Failed> {
    this.#isFollowed = true;
    if (onFailed) this.#chain.isCaught = true;

    return new OptionalPromise(super.then(onDone, onFailed), this.#chain);
  }

  override finally(onSettled?: (() => void) | null): Promise<Value> {
    this.#isFollowed = true;
    return new OptionalPromise(super.then().finally(onSettled), this.#chain);
  }
}
