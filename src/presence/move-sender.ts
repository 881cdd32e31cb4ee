import type { Cancel, Clock } from "../shared/clock.js";
import type { JsonObject } from "../shared/json.js";
import type { Entry } from "./state/entry.js";
import type { Move } from "./state/message.js";
import type { OwnPresences } from "./state/own-presences.js";
import { heapBytesOf } from "./state/text-entry.js";

/** Tells the holder of an entry that another one has taken its place. */
export type OnReplaced = (before: Entry, after: Entry) => void;

interface SenderContext {
  readonly own: OwnPresences;
  readonly clock: Clock;
  readonly flushMs: number;
  readonly messageBytesMax: number;
  hasPeers(): boolean;
  /** Sends to the nodes with readers in the topic. */
  send(topic: string, moves: readonly Move[]): void;
}

/**
 * Sends the changes of presences that keep changing, such as cursors, only to the nodes that read them. A move leaves the tracker's clock
 * alone, so the other nodes miss nothing. They get the newest value at the next checkpoint, which also repairs a lost move.
 */
export class MoveSender {
  readonly #context: SenderContext;
  /** The entries that have moved since the last checkpoint, by topic and clock. They may have been removed since. */
  readonly #moved = new Map<string, Map<number, OnReplaced>>();
  /** The same since the last flush. */
  readonly #unsent = new Map<string, Set<number>>();
  /** The entries up to this clock were at rest at the last checkpoint. */
  #restingClock = 0;
  #cancelFlush: Cancel | undefined = undefined;

  constructor(context: SenderContext) {
    this.#context = context;
  }

  /** Returns the new entry, or undefined if all nodes must get this change. */
  move(before: Entry, meta: JsonObject, onReplaced: OnReplaced): Entry | undefined {
    // A single change would be sent twice: as a move, and at the checkpoint.
    if (before.clock <= this.#restingClock) return undefined;

    const { own, clock, flushMs } = this.#context;
    const entry = own.move(before, meta);
    if (entry === undefined) return undefined;

    const moved = this.#moved.get(entry.topic) ?? new Map<number, OnReplaced>();
    this.#moved.set(entry.topic, moved.set(entry.clock, onReplaced));
    if (!this.#context.hasPeers()) return entry;

    const unsent = this.#unsent.get(entry.topic) ?? new Set<number>();
    this.#unsent.set(entry.topic, unsent.add(entry.clock));

    this.#cancelFlush ??= clock.after(flushMs, () => this.#flush());
    return entry;
  }

  /**
   * Turns the moves into ordinary changes. `flushChanges` gets one message's worth at a time. Otherwise the first message would have all
   * removals, and cursors would vanish until their own message arrives.
   */
  checkpoint(flushChanges: () => void): void {
    const { own } = this.#context;
    const moved = new Map([...this.#moved.values()].flatMap((ofTopic) => [...ofTopic]));
    this.#moved.clear();
    this.#restingClock = own.clock;
    if (moved.size > 0) flushChanges();

    for (const batch of this.#batchesOf(moved.keys())) {
      for (const { clock } of batch) {
        // A flush can run callbacks that end a channel.
        const entry = own.at(clock);
        if (entry !== undefined) moved.get(clock)?.(entry, own.renew(entry));
      }
      flushChanges();
    }
  }

  /** What a node without readers has missed in a topic, as one list for each message. */
  sinceCheckpoint(topic: string): Move[][] {
    return this.#batchesOf(this.#moved.get(topic)?.keys() ?? []).map(asMoves);
  }

  stop(): void {
    this.#cancelFlush?.();
  }

  #flush(): void {
    this.#cancelFlush = undefined;

    for (const [topic, clocks] of this.#unsent) {
      for (const batch of this.#batchesOf(clocks)) this.#context.send(topic, asMoves(batch));
    }
    this.#unsent.clear();
  }

  /** The entries that still exist, in lists that fit into a message. */
  #batchesOf(clocks: Iterable<number>): Entry[][] {
    const { own, messageBytesMax } = this.#context;
    const batches: Entry[][] = [];
    let freeBytes = 0;

    for (const clock of clocks) {
      const entry = own.at(clock);
      if (entry === undefined) continue;

      // An upper bound: a character counts as two bytes of memory, and takes up to three in a message.
      const bytes = 1.5 * heapBytesOf([entry]) + 3 * entry.topic.length;
      if (bytes > freeBytes) {
        batches.push([]);
        freeBytes = messageBytesMax;
      }
      batches.at(-1)?.push(entry);
      freeBytes -= bytes;
    }
    return batches;
  }
}

function asMoves(entries: readonly Entry[]): Move[] {
  return entries.map(({ clock, ref, meta }) => [clock, ref, meta]);
}
