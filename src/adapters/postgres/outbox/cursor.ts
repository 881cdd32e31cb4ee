/** What a look at the whole outbox has seen, in one snapshot. */
export interface Survey {
  /** The number of the first message that waits. */
  readonly first: bigint | undefined;
  /** The ids of the transactions that were open. */
  readonly open: readonly bigint[];
  /** Changes when numbers may be given again: after a restart, a failover or `truncate`. */
  readonly numbering: string;
}

/** A place in the order of the messages, and the conditions under which no message waits at or before it. */
export interface Floor {
  readonly n: bigint;
  /** Transactions that may have taken a lower number. The floor holds until one of them ends. */
  readonly open: readonly bigint[];
  readonly numbering: string;
}

interface DeletedBatch {
  /** The number of its last message. */
  readonly n: bigint;
  /** The transaction that deleted it. */
  readonly transactionId: bigint;
}

/**
 * Where a relay begins to search for messages. Deleted rows stay in the index until a vacuum, so a search from the start is slow.
 *
 * The last number that was sent is not a safe place: a transaction takes its numbers before it becomes visible, and the time between
 * has no limit. But it has its id before its numbers. So if the relay gets an id after it has read a number, each transaction with a
 * lower number has a lower id. Those that have ended are visible to the next survey, and the others are listed in the floor.
 */
export class Cursor {
  /** Undefined: search from the start. */
  floor: Floor | undefined;
  #numbering: string | undefined;
  #lastBatch: DeletedBatch | undefined;
  /** The last batch before the previous survey. Few transactions are open for so long, so the floor seldom has to be given up. */
  #earlierBatch: DeletedBatch | undefined;

  /** A batch that ends with the number `n` was deleted, by a transaction that got its id after it had read the batch. */
  onBatch(n: bigint, transactionId: bigint): void {
    this.#lastBatch = { n, transactionId };
  }

  onSurvey({ first, open, numbering }: Survey): void {
    if (numbering !== this.#numbering) {
      this.#numbering = numbering;
      this.#lastBatch = undefined;
      this.#earlierBatch = undefined;
    }

    const batch = this.#earlierBatch;
    this.#earlierBatch = this.#lastBatch;

    this.floor = batch && {
      n: first !== undefined && first <= batch.n ? first - 1n : batch.n,
      open: open.filter((id) => id < batch.transactionId),
      numbering,
    };
  }
}
