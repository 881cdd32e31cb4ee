import assert from "node:assert";
import { withoutRoom } from "../../../history/room-label.js";
import { type HistoryLimits, idsPerMessage } from "../../../options/history-limits.js";
import { Fifo } from "../../../shared/fifo.js";
import { type BatchHead, fitting, listOf, type NewMessage } from "./batch.js";

interface KnownBatch {
  readonly sequence: number;
  readonly head: BatchHead;
  /** The bytes of this batch and all earlier known ones. */
  readonly bytesUntil: number;
}

/** What a writer knows of the last batches of a topic: where the next one continues, and which ids it must leave out. */
export class TopicTail {
  /** Batches that have left the limits since `takeObsolete`. */
  obsoleteBatches = 0;
  /** False once JetStream has refused a batch because another node had written one, until the tail has caught up. */
  isCurrent = false;

  readonly #limits: HistoryLimits;
  /** The batches whose messages, and whose ids, are within the limits. The oldest come first. */
  readonly #replayable = new Fifo<KnownBatch>();
  readonly #withIds = new Fifo<KnownBatch>();
  readonly #ids = new Set<string>();
  #last: KnownBatch | undefined = undefined;

  constructor(limits: HistoryLimits) {
    this.#limits = limits;
  }

  get lastSequence(): number {
    return this.#last?.sequence ?? 0;
  }

  get lastHead(): BatchHead {
    assert(this.#last !== undefined, "a topic begins with an empty batch");
    return this.#last.head;
  }

  /** Whether `unknownOf` recognizes every message that was written after a sequence. */
  knowsIdsAfter(sequence: number): boolean {
    return sequence >= (this.#withIds.peek()?.head.previous ?? this.lastSequence);
  }

  /** The messages that the topic does not have, each id once. */
  unknownOf(messages: readonly NewMessage[]): NewMessage[] {
    const seen = new Set<string>();

    return messages.filter((message) => {
      const id = withoutRoom(message.id);
      const isKnown = this.#ids.has(id) || seen.has(id);
      seen.add(id);
      return !isKnown;
    });
  }

  /** As many of the latest ids as fit into a size, the oldest first. */
  latestIds(bytesMax: number): string[] {
    const data = Buffer.alloc(0);
    const newestFirst = [...this.#ids].reverse().map((id) => ({ id, data }));
    return fitting(newestFirst, bytesMax)
      .map(({ id }) => id)
      .reverse();
  }

  /** The head of the next batch. */
  headOf(messages: readonly NewMessage[], writer: string | undefined, nowMs: number): BatchHead {
    const head = this.lastHead;
    this.#dropOldBatches(nowMs);

    return {
      messages: listOf(messages),
      last: { epoch: head.last.epoch, offset: head.last.offset + messages.length },
      before: head.last.epoch,
      storeEpoch: head.storeEpoch,
      atMs: nowMs,
      writer,
      previous: this.lastSequence,
      replayFrom: this.#replayable.peek()?.sequence ?? 0,
      idsFrom: this.#withIds.peek()?.sequence ?? 0,
    };
  }

  add(sequence: number, head: BatchHead): void {
    if (sequence === this.lastSequence) return;

    const bytes = head.messages.reduce((sum, [, length]) => sum + length, 0);
    this.#last = { sequence, head, bytesUntil: (this.#last?.bytesUntil ?? 0) + bytes };
    this.#replayable.push(this.#last);
    this.#withIds.push(this.#last);
    for (const id of head.erasedIds ?? []) this.#ids.add(id);
    for (const [id] of head.messages) this.#ids.add(id);
  }

  /** Returns the sequence before which batches can be removed. */
  takeObsolete(): number {
    this.obsoleteBatches = 0;
    return this.#withIds.peek()?.sequence ?? this.lastSequence;
  }

  #dropOldBatches(nowMs: number): void {
    const { ttlMs, messages, topicBytes } = this.#limits;
    const isExpired = ({ head }: KnownBatch) => head.atMs < nowMs - ttlMs;
    const messagesAfter = ({ head }: KnownBatch) => (this.#last?.head.last.offset ?? 0) - head.last.offset;
    const bytesAfter = ({ bytesUntil }: KnownBatch) => (this.#last?.bytesUntil ?? 0) - bytesUntil;

    for (let oldest = this.#replayable.peek(); oldest !== undefined; oldest = this.#replayable.peek()) {
      if (!isExpired(oldest) && messagesAfter(oldest) < messages && bytesAfter(oldest) < topicBytes) break;
      this.#replayable.shift();
    }

    for (let oldest = this.#withIds.peek(); oldest !== undefined; oldest = this.#withIds.peek()) {
      if (!isExpired(oldest) && messagesAfter(oldest) < messages * idsPerMessage) break;

      this.#withIds.shift();
      for (const [id] of oldest.head.messages) this.#ids.delete(id);
      for (const id of oldest.head.erasedIds ?? []) this.#ids.delete(id);
      this.obsoleteBatches++;
    }
  }
}
