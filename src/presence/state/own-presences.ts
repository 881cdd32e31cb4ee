import type { JsonObject } from "../../shared/json.js";
import { between, type Entry } from "./entry.js";
import { type Changes, noProgress, type Progress } from "./message.js";
import { utf8Bytes } from "./meta.js";
import { hasGrown } from "./text-entry.js";
import type { TopicIndex } from "./topic-index.js";

/** Estimated bytes of a clock in a message, and of changes without their lists. */
const CLOCK_BYTES = 10;
const HEAD_BYTES = 700;

/** The presences of this node. Other nodes have copies, see `PresenceReplica`. */
export class OwnPresences {
  readonly #all: TopicIndex;
  readonly #refPrefix: string;
  readonly #entries = new Map<number, Entry>();
  readonly #removalsMax: number;
  /** The clocks of removed entries, by the clock of the removal. */
  readonly #removals = new Map<number, number>();
  /** The clock of the latest removal that was forgotten. `#removals` has all later ones. */
  #droppedClock = 0;
  /** Not 0, so that others can know that there are no presences yet. */
  #clock = 1;
  #moves = 0;

  /**
   * `all`: the presences of all nodes. `refPrefix`: unique in the cluster. `removalsMax`: removals that are kept, and at most
   * twice as many. A node that has missed more receives all entries.
   */
  constructor(all: TopicIndex, refPrefix: string, removalsMax: number) {
    this.#all = all;
    this.#refPrefix = refPrefix;
    this.#removalsMax = removalsMax;
  }

  get clock(): number {
    return this.#clock;
  }

  /** Adds a presence. `before`: the presence with the same topic and key that it replaces. */
  add(topic: string, key: string, meta: JsonObject, before?: Entry): Entry {
    this.#clock += 1;
    return this.#insert(
      { topic, key, clock: this.#clock, ref: this.#ref, prevRef: before?.ref, meta },
      before,
    );
  }

  at(clock: number): Entry | undefined {
    return this.#entries.get(clock);
  }

  /** Replaces a meta without a change for `changesSince`. Refuses one that has grown, because the memory limits of all nodes must count it. */
  move(before: Entry, meta: JsonObject): Entry | undefined {
    const { topic, key, clock } = before;
    this.#moves += 1;
    const entry = this.#all.compacted({ topic, key, clock, ref: this.#ref, prevRef: before.ref, meta });
    if (hasGrown(before, entry)) return undefined;

    this.#entries.set(clock, entry);
    this.#all.replace(before, entry);
    return entry;
  }

  /** Gives a moved entry a new clock. It keeps its ref, so a node that has the move sends its clients nothing. */
  renew(before: Entry): Entry {
    const { topic, key, ref, prevRef, meta } = before;
    this.#clock += 1;
    return this.#insert({ topic, key, clock: this.#clock, ref, prevRef, meta }, before);
  }

  /** The ref of the latest change. */
  get #ref(): string {
    return this.#refPrefix + (this.#clock + this.#moves).toString(36).padStart(8, "0");
  }

  #insert(fields: Entry, before: Entry | undefined): Entry {
    const entry = this.#all.compacted(fields);
    this.#entries.set(entry.clock, entry);
    this.#all.add(entry);
    // Last, so that the key keeps its position in lists.
    if (before !== undefined) this.#drop(before);
    return entry;
  }

  remove(entry: Entry): void {
    this.#clock += 1;
    this.#drop(entry);
  }

  #drop(entry: Entry): void {
    this.#entries.delete(entry.clock);
    this.#all.remove(entry);
    this.#removals.set(this.#clock, entry.clock);

    if (this.#removals.size <= 2 * this.#removalsMax) return;
    for (const clock of this.#removals.keys()) {
      if (this.#removals.size <= this.#removalsMax) return;
      this.#removals.delete(clock);
      this.#droppedClock = clock;
    }
  }

  /** The changes that another node does not know: all removals, and as many entries as fit into `bytesMax`. */
  changesSince(progress: Progress, bytesMax: number): Changes {
    const clock = this.#clock;
    const after = progress.clock < this.#droppedClock ? noProgress : progress;
    // Without a progress, the receiver has no entries.
    const removed = [...between(this.#removals, after.clock, clock)].filter((one) => one <= after.upTo);

    const entries: Entry[] = [];
    let bytes = HEAD_BYTES + removed.length * CLOCK_BYTES;
    for (const entry of between(this.#entries, after.upTo, clock)) {
      bytes += utf8Bytes(JSON.stringify(entry));
      const last = entries.at(-1);
      // At least one entry, so that each message advances.
      if (last !== undefined && bytes > bytesMax) {
        return { after, known: { clock, upTo: last.clock }, removed, entries };
      }
      entries.push(entry);
    }
    return { after, known: { clock, upTo: clock }, removed, entries };
  }
}
