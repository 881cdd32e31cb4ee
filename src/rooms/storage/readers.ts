import type { Reply } from "../../shared/result.js";
import { failures } from "../failures.js";
import type { RoomContext } from "../room-context.js";

type Settle = (failure: Reply | undefined) => void;

/** Those who wait for a room to be read from the store. A read serves only those who waited before it began. */
export class Readers {
  /** Resolves when the room has been read once. */
  readonly first: Promise<void>;
  readonly #context: RoomContext;
  readonly #waiting = new Set<Settle>();
  #onFirst: () => void = () => {};

  constructor(context: RoomContext) {
    this.#context = context;
    this.first = new Promise((resolve) => {
      this.#onFirst = resolve;
    });
  }

  get size(): number {
    return this.#waiting.size;
  }

  /** Resolves with undefined after a read, or with the reason why there is none. */
  wait(): Promise<Reply | undefined> {
    const { clock, options } = this.#context;

    return new Promise((resolve) => {
      const settle: Settle = (failure) => {
        cancelTimeout();
        this.#waiting.delete(settle);
        resolve(failure);
      };
      const cancelTimeout = clock.after(options.timeoutMs, () => settle(failures.unavailable));

      this.#waiting.add(settle);
    });
  }

  /** Returns the function to call after the read. */
  beginRead(): Settle {
    const served = [...this.#waiting];

    return (failure) => {
      if (failure === undefined) this.#onFirst();
      for (const settle of served) settle(failure);
    };
  }

  close(): void {
    for (const settle of this.#waiting) settle(failures.unavailable);
  }
}
