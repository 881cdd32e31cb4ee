import type { Cancel, Clock } from "../../shared/clock.js";
import type { StreamCopy } from "./stream-copy.js";
import type { StreamEntry } from "./stream-link.js";

/** How long a node waits for a notice that is probably on its way, before it reads the database instead. */
export const NOTICE_WAIT_MS = 50;

type Copy = Pick<StreamCopy, "nextOffset" | "receive">;

/**
 * Puts the entries of one stream in order. Each writer announces its own entries, so those of two writers often overtake each other.
 * A copy reads the database as soon as an entry is missing, which would then cost a read for every second message.
 */
export class NoticeOrder {
  readonly #clock: Clock;
  /** The entries that arrived ahead of an earlier one, by offset. */
  readonly #early = new Map<number, { readonly entry: StreamEntry; readonly cancelWait: Cancel }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Passes an entry to the copy when the ones before it have arrived, or after `NOTICE_WAIT_MS`. */
  add(entry: StreamEntry, copy: Copy): void {
    const { offset } = entry.at;
    const isEarly = copy.nextOffset !== undefined && offset > copy.nextOffset;
    if (!isEarly || this.#early.has(offset)) {
      this.#pass(entry, copy);
      return;
    }

    const cancelWait = this.#clock.after(NOTICE_WAIT_MS, () => {
      this.#early.delete(offset);
      this.#pass(entry, copy);
    });
    this.#early.set(offset, { entry, cancelWait });
  }

  clear(): void {
    for (const { cancelWait } of this.#early.values()) cancelWait();
    this.#early.clear();
  }

  #pass(entry: StreamEntry, copy: Copy): void {
    copy.receive(entry);

    for (let next = this.#take(copy.nextOffset); next !== undefined; next = this.#take(copy.nextOffset))
      copy.receive(next);
  }

  #take(offset: number | undefined): StreamEntry | undefined {
    const early = offset === undefined ? undefined : this.#early.get(offset);
    if (early === undefined) return undefined;

    early.cancelWait();
    this.#early.delete(early.entry.at.offset);
    return early.entry;
  }
}
