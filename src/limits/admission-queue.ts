import type { Clock } from "../shared/clock.js";

/**
 * Clients that wait to be served. It is first in, first out, until the oldest one has waited for `longWaitMs`. Then the newest one comes first
 * (adaptive LIFO). Otherwise, under lasting overload, all work would go to clients that have given up or are about to.
 */
export class AdmissionQueue<Client> {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #longWaitMs: number;
  /** The oldest one first. */
  readonly #sinceMs = new Map<Client, number>();
  /** The newest one last, because a Map cannot be read from its end. It also has clients that were deleted. */
  #stack: Client[] = [];

  constructor(clock: Pick<Clock, "monotonic">, longWaitMs: number) {
    this.#clock = clock;
    this.#longWaitMs = longWaitMs;
  }

  get size(): number {
    return this.#sinceMs.size;
  }

  [Symbol.iterator](): Iterator<Client> {
    return this.#sinceMs.keys();
  }

  add(client: Client): void {
    this.#sinceMs.set(client, this.#clock.monotonic());
    this.#stack.push(client);
  }

  delete(client: Client): void {
    this.#sinceMs.delete(client);
    if (this.#stack.length > 2 * this.#sinceMs.size) this.#stack = [...this.#sinceMs.keys()];
  }

  /** The client to serve next. It stays in the queue. */
  peek(): Client | undefined {
    const [oldest] = this.#sinceMs;
    if (oldest === undefined) return undefined;

    const [client, sinceMs] = oldest;
    return this.#clock.monotonic() - sinceMs < this.#longWaitMs ? client : this.#newest();
  }

  #newest(): Client | undefined {
    let newest = this.#stack.at(-1);
    while (newest !== undefined && !this.#sinceMs.has(newest)) {
      this.#stack.pop();
      newest = this.#stack.at(-1);
    }
    return newest;
  }
}
