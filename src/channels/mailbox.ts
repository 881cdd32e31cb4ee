import { setImmediate } from "node:timers";
import { Fifo } from "../shared/fifo.js";

/** Maximum items that a mailbox runs in one turn of the event loop. */
const ITEMS_PER_TURN = 1_000;

export interface MailboxOwner<Item> {
  /** Runs an item. If it returns a promise, the next item waits for it. MUST NOT throw or reject. */
  runItem(item: Item): Promise<void> | undefined;
  /** No item runs or waits any more. */
  onIdle(): void;
}

/**
 * Runs items one at a time, in the order of their arrival. An item that finds the mailbox idle runs at once, without a queue or a
 * promise. A new mailbox only collects items, until `start`.
 */
export class Mailbox<Item extends object> {
  readonly #owner: MailboxOwner<Item>;
  #state: "collecting" | "idle" | "busy" = "collecting";
  /** Undefined while no item waits, to save memory. */
  #waiting: Fifo<Item> | undefined = undefined;

  constructor(owner: MailboxOwner<Item>) {
    this.#owner = owner;
  }

  /** The number of items that wait. The running one does not count. */
  get length(): number {
    return this.#waiting?.length ?? 0;
  }

  post(item: Item): void {
    if (this.#state === "idle") {
      this.#runFrom(item);
      return;
    }

    this.#waiting ??= new Fifo();
    this.#waiting.push(item);
  }

  /** Puts an item before the collected ones. Only before `start`. */
  postFirst(item: Item): void {
    const collected = this.#waiting ?? [];
    this.#waiting = new Fifo();
    for (const next of [item, ...collected]) this.#waiting.push(next);
  }

  /** Runs the collected items, and all later ones. Call it once. */
  start(): void {
    this.#runWaiting();
  }

  /** Removes the next item if it matches. The running item does its work. */
  takeIf<Taken extends Item>(matches: (item: Item) => item is Taken): Taken | undefined {
    const next = this.#waiting?.peek();
    if (next === undefined || !matches(next)) return undefined;

    this.#waiting?.shift();
    return next;
  }

  /** Replaces each item that waits, in its place. */
  replaceWaiting(replace: (item: Item) => Item): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = new Fifo();
    for (const item of waiting) this.#waiting.push(replace(item));
  }

  /** Drops the items that wait, and returns them. The running one completes. */
  clear(): Iterable<Item> {
    const dropped = this.#waiting ?? [];
    this.#waiting = undefined;
    return dropped;
  }

  #runWaiting(): void {
    this.#runFrom(this.#waiting?.shift());
  }

  #runFrom(first: Item | undefined): void {
    this.#state = "busy";

    let count = 0;
    for (let item = first; item !== undefined; item = this.#waiting?.shift()) {
      const running = this.#owner.runItem(item);
      if (running !== undefined) {
        void running.then(() => this.#runWaiting());
        return;
      }

      // An item that always posts another one would block the event loop.
      count++;
      if (count >= ITEMS_PER_TURN && this.length > 0) {
        setImmediate(() => this.#runWaiting());
        return;
      }
    }

    this.#waiting = undefined;
    this.#state = "idle";
    this.#owner.onIdle();
  }
}
