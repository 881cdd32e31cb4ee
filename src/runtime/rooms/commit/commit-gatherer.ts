import { setImmediate } from "node:timers";
import { settlesWithin } from "../../settles-within.js";
import type { RoomContext } from "../room-context.js";

/** With this many writes under way, the store is what the rooms of a node wait for. */
const BUSY_FROM_WRITES = 16;

/** The longest time that a commit waits for the writes of other rooms. */
const WAIT_MS_MAX = 50;

/** Lets a commit begin later if it then gets more operations. There is one for all rooms of a node. */
export class CommitGatherer {
  readonly #context: RoomContext;
  readonly #isWorthwhile: boolean;
  readonly #writes = new Set<Promise<unknown>>();
  #waiting: Promise<void> | undefined = undefined;
  #endOfTurn: Promise<void> | undefined = undefined;

  /** `isWorthwhile` is false for a store whose writes cost next to nothing. */
  constructor(context: RoomContext, isWorthwhile: boolean) {
    this.#context = context;
    this.#isWorthwhile = isWorthwhile;
  }

  /** Resolves when the node has read its connections. A busy store would queue the write anyway, so the earlier writes go first. */
  async gather(): Promise<void> {
    if (!this.#isWorthwhile) return;

    if (this.#writes.size >= BUSY_FROM_WRITES) this.#waiting ??= this.#waitForWrites();
    await this.#waiting;

    this.#endOfTurn ??= new Promise<void>((resolve) => {
      setImmediate(() => {
        this.#endOfTurn = undefined;
        resolve();
      });
    });
    await this.#endOfTurn;
  }

  async track<Result>(write: Promise<Result>): Promise<Result> {
    this.#writes.add(write);
    try {
      return await write;
    } finally {
      this.#writes.delete(write);
    }
  }

  async #waitForWrites(): Promise<void> {
    await settlesWithin(this.#context.clock, WAIT_MS_MAX, Promise.allSettled(this.#writes));
    this.#waiting = undefined;
  }
}
