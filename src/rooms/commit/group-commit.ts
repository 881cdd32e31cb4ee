import { setImmediate } from "node:timers";
import { settlesWithin } from "../../shared/settles-within.js";
import type { RoomContext } from "../room-context.js";

/** With this many writes under way, the store is what the rooms of a node wait for. */
const BUSY_FROM_WRITES = 16;

/** The longest time that a commit waits for the writes of other rooms. */
const WAIT_MS_MAX = 50;

/** The longest wait of a commit while operations keep arriving: in milliseconds, and in turns of the event loop. */
const ARRIVALS_MS_MAX = 5;
const TURNS_MAX = 40;

/**
 * The turns without a new operation that end the wait. The replies of the commit before leave at the end of the first turn, so the actions
 * that follow them need further turns.
 */
const QUIET_TURNS = 3;

/**
 * Group commit: delays a commit briefly to batch more operations. There is one for all rooms of a node.
 *
 * In the rows `one-room`, `many-rooms` and `board` of `npm run bench -- rooms`, it gives about 1.2 times the actions per CPU second.
 */
export class GroupCommit {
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

  /** Resolves when the queue of a room has stopped growing. A busy store would queue the write anyway, so the earlier writes go first. */
  async waitForBatch(queue: { readonly size: number }): Promise<void> {
    if (!this.#isWorthwhile) return;

    const { clock } = this.#context;
    const untilMs = clock.monotonic() + ARRIVALS_MS_MAX;

    if (this.#writes.size >= BUSY_FROM_WRITES) this.#waiting ??= this.#waitForWrites();
    await this.#waiting;

    let quietTurns = 0;
    for (let turn = 0; turn < TURNS_MAX && quietTurns < QUIET_TURNS; turn++) {
      const { size } = queue;
      await this.#waitForTurn();

      if (clock.monotonic() >= untilMs) return;
      quietTurns = queue.size > size ? 0 : quietTurns + 1;
    }
  }

  /** Counts a write as under way until it settles. Returns the same promise. */
  track<Result>(write: Promise<Result>): Promise<Result> {
    if (!this.#isWorthwhile) return write;

    const forget = (): void => void this.#writes.delete(write);
    this.#writes.add(write);
    write.then(forget, forget);
    return write;
  }

  #waitForTurn(): Promise<void> {
    this.#endOfTurn ??= new Promise((resolve) => {
      setImmediate(() => {
        this.#endOfTurn = undefined;
        resolve();
      });
    });
    return this.#endOfTurn;
  }

  async #waitForWrites(): Promise<void> {
    await settlesWithin(this.#context.clock, WAIT_MS_MAX, Promise.allSettled(this.#writes));
    this.#waiting = undefined;
  }
}
