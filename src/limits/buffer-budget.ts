import type { Frame, FrameBatch } from "../channels/frame.js";
import type { BufferTally } from "../channels/transport.js";
import type { Counters } from "../metrics/counters.js";
import type { Clock } from "../shared/clock.js";

/** Approximate memory of a queued frame in addition to its bytes. */
export const FRAME_OVERHEAD_BYTES = 200;

/** Maximum bytes that may stay in the sink of a connection that is closed to free memory. */
export const CLOSING_BYTES_MAX = 1_048_576;

/** Connections are closed when they use more than this share of the budget. */
const CLOSE_ABOVE_SHARE = 3 / 4;
/** Connections are closed until the rest uses less than this share. */
const CLOSE_UNTIL_SHARE = 1 / 2;
/**
 * Buffers are counted again after they may have grown by this share. With `CLOSE_ABOVE_SHARE` it makes up the whole
 * budget.
 */
const COUNT_EVERY_SHARE = 1 / 4;
/** Minimum age in the ranking, so that new large buffers are included. */
const AGE_MIN_MS = 1_000;

export interface BufferHolder {
  countBuffers(tally: BufferTally): void;
  /** Includes buffers that are shared with other connections. */
  readonly bufferedBytes: number;
  /** Time since when the send queue has not been empty, in monotonic milliseconds. Undefined: the queue is empty. */
  readonly bufferedSinceMs: number | undefined;
  readonly ended: boolean;
  closeForBuffers(): void;
}

export interface BudgetNode {
  readonly connections: () => Iterable<BufferHolder>;
  readonly clock: Clock;
  readonly counters: Counters;
}

/** Each tally marks the frames that it has counted with its id. */
let lastTallyId = 0;

/** Adds up buffers. Shared buffers count once. */
class BufferCounter implements BufferTally {
  readonly id = ++lastTallyId;
  bytes = 0;
  readonly #chunks = new Set<Uint8Array>();

  add(bytes: number): void {
    this.bytes += bytes;
  }

  addFrame(frame: Frame | FrameBatch): void {
    if (frame.countedBy === this.id) return;
    frame.countedBy = this.id;
    this.bytes += frame.byteLength + FRAME_OVERHEAD_BYTES;
  }

  addChunk(chunk: Uint8Array): void {
    if (this.#chunks.has(chunk)) return;
    this.#chunks.add(chunk);
    this.bytes += chunk.length;
  }
}

/**
 * Limits the memory for data that clients have not read and for incomplete messages. When this memory may have reached
 * the limit, all buffers are counted. Connections with the most bytes for the longest time are closed first.
 */
export class BufferBudget {
  readonly #bytesMax: number;
  readonly #node: BudgetNode;
  /** HTTP exchanges with large bodies. */
  readonly exchanges = new Set<BufferHolder>();
  #addedBytes = 0;

  constructor(bytesMax: number, node: BudgetNode) {
    this.#bytesMax = bytesMax;
    this.#node = node;
  }

  nowMs(): number {
    return this.#node.clock.monotonic();
  }

  *#holders(): Iterable<BufferHolder> {
    for (const connection of this.#node.connections()) {
      // Messages of a disconnected client may still wait.
      if (!connection.ended || connection.bufferedBytes > 0) yield connection;
    }
    yield* this.exchanges;
  }

  /** Adds buffered bytes. Freed bytes need no call, because `measure` counts again. */
  add(bytes: number): void {
    this.#addedBytes += bytes;
  }

  /** For a caller that can have connections closed at this moment. */
  addAndEnforce(bytes: number): void {
    this.add(bytes);
    this.enforceIfDue();
  }

  /** Once enough bytes have been added, measures all buffers, and closes connections if they are near the limit. */
  enforceIfDue(): void {
    if (this.#addedBytes > this.#bytesMax * COUNT_EVERY_SHARE) this.#enforce();
  }

  measure(): number {
    const tally = new BufferCounter();
    for (const holder of this.#holders()) holder.countBuffers(tally);
    this.#node.counters.buffered_bytes = tally.bytes;
    return tally.bytes;
  }

  #enforce(): void {
    this.#addedBytes = 0;
    if (this.measure() <= this.#bytesMax * CLOSE_ABOVE_SHARE) return;

    const nowMs = this.nowMs();
    const lightestFirst = [...this.#holders()]
      .map((holder) => ({ holder, weight: weightOf(holder, nowMs) }))
      .filter(({ weight }) => weight > 0)
      .sort((a, b) => a.weight - b.weight);

    // Counts what may stay instead of what a close would free: a shared buffer is freed only with its last connection.
    const targetBytes = this.#bytesMax * CLOSE_UNTIL_SHARE;
    const remaining = new BufferCounter();
    for (const { holder } of lightestFirst) {
      if (remaining.bytes <= targetBytes) holder.countBuffers(remaining);
      if (remaining.bytes > targetBytes) holder.closeForBuffers();
    }
  }
}

/** Returns the bytes multiplied by the time they have been buffered. */
function weightOf(holder: BufferHolder, nowMs: number): number {
  const ageMs = nowMs - (holder.bufferedSinceMs ?? nowMs);
  return holder.bufferedBytes * (ageMs + AGE_MIN_MS);
}
