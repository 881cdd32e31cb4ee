import type { Link } from "../../cluster/network.js";
import type { Counters } from "./counters.js";

/** Queued data is joined into chunks of at most this size. Frames of one turn that are larger together are sent before it ends. */
const chunkBytesMax = 65_536;

/** One turn of the event loop. At its end, each peer gets the frames of the turn in one write. */
export class Turn {
  #dirty: SendQueue[] = [];
  #ending: (() => void)[] = [];
  #scheduled = false;
  #joined: { readonly frames: readonly Uint8Array[]; readonly chunk: Uint8Array } | undefined;
  readonly #defer: (flush: () => void) => void;

  /** `defer` runs its argument once, at the end of the current turn. */
  constructor(defer: (flush: () => void) => void) {
    this.#defer = defer;
  }

  /** Records that a send queue has data to send in this turn. */
  markDirty(sendQueue: SendQueue): void {
    this.#dirty.push(sendQueue);
    this.#schedule();
  }

  /** Runs `callback` once at the end of the turn, before the data is sent. */
  atEnd(callback: () => void): void {
    this.#ending.push(callback);
    this.#schedule();
  }

  /** The frames in one chunk. Most peers get the same frames, so the last chunk is used again. */
  join(frames: readonly Uint8Array[]): Uint8Array {
    const [first] = frames;
    if (frames.length === 1 && first !== undefined) return first;

    const known = this.#joined;
    if (known?.frames.length === frames.length && frames.every((frame, at) => frame === known.frames[at]))
      return known.chunk;

    const chunk = Buffer.concat(frames);
    this.#joined = { frames, chunk };
    return chunk;
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#defer(() => {
      this.#scheduled = false;
      for (const callback of this.#ending.splice(0)) callback();
      for (const sendQueue of this.#dirty.splice(0)) sendQueue.flush();
      this.#joined = undefined;
    });
  }
}

/** The data to send to one peer, in order. */
export class SendQueue {
  readonly #turn: Turn;
  readonly #link: Link;
  readonly #counters: Counters;
  readonly #queueBytesMax: number;
  #frames: Uint8Array[] = [];
  #frameBytes = 0;
  /** Data of earlier turns that the link has no room for. */
  #held: Uint8Array[] = [];
  #heldBytes = 0;
  #blocked = false;
  /** The number of writes, now and at the last call of `isStalled`. */
  #writes = 0;
  #writesSeen = 0;

  constructor(turn: Turn, link: Link, queueBytesMax: number, counters: Counters) {
    this.#turn = turn;
    this.#link = link;
    this.#queueBytesMax = queueBytesMax;
    this.#counters = counters;
  }

  get queuedBytes(): number {
    return this.#frameBytes + this.#heldBytes + this.#link.queuedBytes;
  }

  hasRoom(size: number): boolean {
    return this.queuedBytes + size <= this.#queueBytesMax;
  }

  /** Whether nothing was written since the last call. */
  isStalled(): boolean {
    const stalled = this.#writes === this.#writesSeen;
    this.#writesSeen = this.#writes;
    return stalled;
  }

  /** Adds a frame, which must not be changed afterwards. */
  add(frame: Uint8Array): void {
    if (this.#frames.length === 0) this.#turn.markDirty(this);
    this.#frames.push(frame);
    this.#frameBytes += frame.length;
    if (this.#frameBytes > chunkBytesMax) this.flush();
  }

  /** Sends the frames of this turn. If the peer is slow they wait, unless `isUrgent`. */
  flush(isUrgent = false): void {
    this.#hold();
    while (isUrgent || !this.#blocked) {
      const chunk = this.#held.shift();
      if (chunk === undefined) break;
      this.#heldBytes -= chunk.length;
      this.#write(chunk);
    }
  }

  onDrain(): void {
    this.#blocked = false;
    this.flush();
  }

  drop(): void {
    this.#frames = [];
    this.#frameBytes = 0;
    this.#held = [];
    this.#heldBytes = 0;
  }

  /** Queues the frames of this turn in one chunk, because each small one keeps a larger buffer alive. */
  #hold(): void {
    if (this.#frames.length === 0) return;

    let chunk = this.#turn.join(this.#frames);
    this.#frames = [];
    this.#frameBytes = 0;
    this.#heldBytes += chunk.length;

    // Only similar sizes are joined, so that data is copied a few times at most.
    for (let last = this.#held.at(-1); last !== undefined; last = this.#held.at(-1)) {
      if (last.length > 2 * chunk.length || last.length + chunk.length > chunkBytesMax) break;
      chunk = Buffer.concat([last, chunk]);
      this.#held.pop();
    }
    this.#held.push(chunk);
  }

  #write(chunk: Uint8Array): void {
    this.#writes += 1;
    this.#counters.writes += 1;
    this.#counters.bytes_out += chunk.length;
    this.#blocked = !this.#link.write(chunk);
  }
}
