import type { Position } from "../position.js";
import { withoutRoom } from "../room-label.js";
import { entryBytes, payloadOverheadBytes } from "./memory-cost.js";

/** One message of a log. Its offset follows from its place. */
export interface Entry {
  readonly epoch: string;
  /** The id of the push. A retry has the same id. */
  readonly id: string;
  /** Undefined when the payload was dropped; the id is kept longer. */
  readonly data: Uint8Array | undefined;
}

/** The memory of all logs of a node. */
export interface Usage {
  bytes: number;
  /** The part of `bytes` that payloads need. */
  payloadBytes: number;
}

/** The newest messages of one topic, without gaps. */
export class MessageLog {
  readonly #usage: Usage;
  readonly #entries = new Map<number, Entry>();
  readonly #ids = new Set<string>();
  /** The position before the first entry. */
  base: Position;
  last: Position;
  /** Every later payload is here. */
  #droppedOffset: number;
  payloadBytes = 0;

  constructor(base: Position, usage: Usage) {
    this.#usage = usage;
    this.base = base;
    this.last = base;
    this.#droppedOffset = base.offset;
  }

  /** Entries, with and without payload. */
  get length(): number {
    return this.#entries.size;
  }

  /** Entries with payload. */
  get payloads(): number {
    return this.last.offset - this.#droppedOffset;
  }

  /** Whether the message of this push is in the log. */
  has(id: string): boolean {
    return this.#ids.has(withoutRoom(id));
  }

  /** Whether this log is equal to the one that the position is from, up to the position. */
  contains({ epoch, offset }: Position): boolean {
    const own = offset === this.base.offset ? this.base : this.#entries.get(offset);
    return own?.epoch === epoch;
  }

  /** The position before the latest messages, or before the oldest one that is kept. */
  before(count: number): Position {
    const offset = Math.max(this.#droppedOffset, this.last.offset - count);
    if (offset === this.last.offset) return this.last;
    return { epoch: this.#entries.get(offset)?.epoch ?? this.base.epoch, offset };
  }

  /** Whether the log has the payloads of all entries after the position. */
  canReplay(position: Position): boolean {
    return position.offset >= this.#droppedOffset && this.contains(position);
  }

  /** The entries after an offset. */
  after(offset: number): Entry[] {
    const entries: Entry[] = [];
    for (let at = Math.max(offset, this.base.offset) + 1; at <= this.last.offset; at++) {
      const entry = this.#entries.get(at);
      if (entry !== undefined) entries.push(entry);
    }
    return entries;
  }

  append(entry: Entry): void {
    this.last = { epoch: entry.epoch, offset: this.last.offset + 1 };
    this.#entries.set(this.last.offset, entry);
    this.#ids.add(withoutRoom(entry.id));

    this.#usage.bytes += entryBytes;
    if (entry.data === undefined) this.dropPayloads(this.last.offset);
    else this.#countPayload(entry.data, 1);
  }

  /** Drops the payloads up to an offset. Their ids stay. */
  dropPayloads(offset: number): void {
    while (this.#droppedOffset < Math.min(offset, this.last.offset)) {
      const entry = this.#entries.get(++this.#droppedOffset);
      if (entry?.data === undefined) continue;

      this.#countPayload(entry.data, -1);
      this.#entries.set(this.#droppedOffset, { ...entry, data: undefined });
    }
  }

  /** Removes the entries up to an offset, with their ids. */
  remove(offset: number): void {
    this.dropPayloads(offset);

    while (this.base.offset < Math.min(offset, this.last.offset)) {
      const first = this.base.offset + 1;
      const entry = this.#entries.get(first);
      if (entry === undefined) return;

      this.#entries.delete(first);
      this.#ids.delete(withoutRoom(entry.id));
      this.#usage.bytes -= entryBytes;
      this.base = { epoch: entry.epoch, offset: first };
    }
  }

  #countPayload({ length }: Uint8Array, sign: 1 | -1): void {
    this.payloadBytes += sign * length;

    const bytes = sign * (length + payloadOverheadBytes);
    this.#usage.bytes += bytes;
    this.#usage.payloadBytes += bytes;
  }
}
