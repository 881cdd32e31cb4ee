import type { Link, LinkHandler } from "../../src/cluster/network.js";
import type { Prng } from "../support/prng.js";
import type { Path } from "./network-conditions.js";
import { retransmitUsMax } from "./network-conditions.js";
import type { Process } from "./process.js";
import type { Scheduler } from "./scheduler.js";
import { checksum } from "./trace.js";

/** State that both ends of a connection share. */
export interface Wire {
  readonly id: number;
  readonly scheduler: Scheduler;
  readonly chance: Prng;
  /** Capacity of the system's send buffer, including bytes in transit. */
  readonly systemBytesMax: number;
  /** From this queue size on, `write` returns false. */
  readonly highWaterBytes: number;
  /** The connection carries no more data, and neither end is notified. */
  dead: boolean;
  onClosed(end: LinkEnd): void;
}

interface Chunk {
  /** The writer must not change the bytes until all of them are sent. */
  readonly bytes: Uint8Array;
  readonly copy: Uint8Array;
  taken: number;
}

const nothing = () => {};

/** Longest time that a slow path needs for one piece. */
const slowPieceMs = 50;

/** One end of a simulated connection, with the data in transit to the other end. */
export class LinkEnd implements Link {
  readonly remote: string;
  readonly process: Process;
  handler: LinkHandler | undefined;
  peer: LinkEnd | undefined;
  queuedBytes = 0;
  readonly #wire: Wire;
  readonly #way: Path;
  readonly #wayBack: Path;
  readonly #chunks: Chunk[] = [];
  #systemBytes = 0;
  #needsDrain = false;
  #ending = false;
  #finSent = false;
  #closed = false;
  /** Data in transit is lost. */
  #aborted = false;
  #arrivesAtUs = 0;
  /** Data to send on a slow path. Undefined: the end of the stream. */
  readonly #departing: (Uint8Array | undefined)[] = [];
  #carrying = false;
  readonly #held: (() => void)[] = [];
  #stalled = false;

  constructor(wire: Wire, process: Process, remote: string, way: Path, wayBack: Path) {
    this.#wire = wire;
    this.process = process;
    this.remote = remote;
    this.#way = way;
    this.#wayBack = wayBack;
  }

  get closed(): boolean {
    return this.#closed;
  }

  get id(): number {
    return this.#wire.id;
  }

  /** Delays all data until `atUs`. */
  arriveNotBefore(atUs: number): void {
    this.#arrivesAtUs = Math.max(this.#arrivesAtUs, atUs);
  }

  write(bytes: Uint8Array): boolean {
    if (this.#closed || this.#ending || !this.process.alive || bytes.length === 0) return true;
    this.#chunks.push({ bytes, copy: new Uint8Array(bytes), taken: 0 });
    this.queuedBytes += bytes.length;
    this.#take();
    if (this.queuedBytes <= this.#wire.highWaterBytes) return true;
    this.#needsDrain = true;
    return false;
  }

  end(): void {
    if (this.#closed || this.#ending) return;
    this.#ending = true;
    this.#take();
  }

  destroy(): void {
    if (this.#closed) return;
    this.#leave(this.#wire.chance.chance(0.5));
    this.process.handleNext(() => this.handler?.onClose("destroyed"));
  }

  /** The process has ended, and its system closes the connection. */
  abandon(): void {
    if (!this.#closed) this.#leave(this.#wire.chance.chance(0.5));
  }

  /** The connection breaks at this end. */
  reset(): void {
    this.process.handle(() => this.#onGone("reset"));
  }

  /** The other end has closed the connection. */
  hangUp(): void {
    this.#onGone("end");
  }

  #leave(sendsFin: boolean): void {
    this.#retire();
    if (sendsFin) {
      this.#sendFin();
      return;
    }
    this.#aborted = true;
    const { scheduler, chance } = this.#wire;
    const arrive = () => {
      if (this.#wire.dead) return;
      if (!this.#way.cut) return this.peer?.reset();
      // A lost reset is not repeated.
      if (chance.chance(0.5)) this.#way.whenWhole(() => void scheduler.after(retransmitUsMax, arrive));
    };
    scheduler.after(this.#way.latencyUs, arrive);
  }

  #retire(): void {
    this.#closed = true;
    this.#chunks.length = 0;
    this.queuedBytes = 0;
    this.#wire.onClosed(this);
  }

  #onGone(reason: string): void {
    if (this.#closed) return;
    this.#retire();
    if (reason === "end") this.#sendFin();
    else this.#aborted = true;
    this.handler?.onClose(reason);
  }

  /** Moves queued bytes into the send buffer. */
  #take(): void {
    for (;;) {
      const chunk = this.#chunks[0];
      const room = this.#wire.systemBytesMax - this.#systemBytes;
      // Waits for more space, to avoid many small pieces.
      if (chunk === undefined || room < this.#wire.systemBytesMax / 4) break;
      const { bytes, copy, taken } = chunk;
      const size = Math.min(copy.length - taken, room, this.#pieceBytes());
      chunk.taken += size;
      this.queuedBytes -= size;
      if (chunk.taken === copy.length) this.#chunks.shift();
      this.#systemBytes += size;
      // `slice` of a Buffer would not copy.
      const piece = new Uint8Array(bytes.subarray(taken, taken + size));
      if (checksum(piece) !== checksum(copy.subarray(taken, taken + size))) {
        this.#wire.scheduler.fail(`link ${this.id}: bytes were changed before they were sent`);
        return;
      }
      this.#depart(piece);
    }
    if (this.#chunks.length > 0) return;
    if (this.#ending) {
      this.#sendFin();
      return;
    }
    if (!this.#needsDrain) return;
    this.#needsDrain = false;
    this.process.handleNext(() => {
      if (!this.#closed) this.handler?.onDrain();
    });
  }

  /** A random size, because streams are split anywhere. */
  #pieceBytes(): number {
    const { chance } = this.#wire;
    if (chance.chance(0.1)) return chance.between(1, 12);
    return chance.chance(0.3) ? chance.between(1, 1_460) : 65_536;
  }

  #arrive(piece: Uint8Array): void {
    const { scheduler } = this.#wire;
    const peer = this.peer;
    if (this.#aborted || this.#wire.dead || peer === undefined) return;
    if (!peer.#closed) {
      scheduler.note("data", this.id, peer.process.name, piece.length, checksum(piece));
      peer.handler?.onData(piece);
    }
    const acknowledge = () => {
      this.#systemBytes -= piece.length;
      this.#take();
    };
    if (this.#wayBack.cut) this.#wayBack.whenWhole(acknowledge);
    else acknowledge();
  }

  #sendFin(): void {
    if (this.#finSent) return;
    this.#finSent = true;
    this.#depart(undefined);
  }

  /** Sends a piece or the end of the stream, after everything that a slow path still carries. */
  #depart(piece: Uint8Array | undefined): void {
    this.#departing.push(piece);
    if (!this.#carrying) this.#carryNext();
  }

  #carryNext(): void {
    while (this.#departing.length > 0) {
      const piece = this.#departing.shift();
      const { bytesPerMs } = this.#way;
      if (piece === undefined || bytesPerMs === undefined) {
        this.#send(piece);
        continue;
      }
      // Small pieces, so that a change of the speed has an effect soon.
      const size = Math.min(piece.length, bytesPerMs * slowPieceMs);
      if (size < piece.length) this.#departing.unshift(piece.slice(size));
      this.#carrying = true;
      this.#wire.scheduler.after((size * 1_000) / bytesPerMs, () => {
        this.#carrying = false;
        this.#send(piece.slice(0, size));
        this.#carryNext();
      });
      return;
    }
  }

  #send(piece: Uint8Array | undefined): void {
    const { scheduler, chance } = this.#wire;
    const { latencyUs, jitterUs } = this.#way;
    this.#arrivesAtUs = Math.max(
      this.#arrivesAtUs,
      Math.ceil(scheduler.nowUs) + latencyUs + chance.between(0, jitterUs),
    );
    const arrive = () =>
      this.peer?.process.handle(() => {
        if (piece !== undefined) this.#arrive(piece);
        else if (!this.#aborted && !this.#wire.dead) this.peer?.hangUp();
      });
    scheduler.at(this.#arrivesAtUs, () => {
      if (this.#aborted || this.#wire.dead) return;
      if (!this.#stalled && !this.#way.cut) return arrive();
      this.#held.push(arrive);
      this.#stall();
    });
  }

  #stall(): void {
    if (this.#stalled) return;
    this.#stalled = true;
    this.#waitForWay();
  }

  #waitForWay(): void {
    const { scheduler, chance } = this.#wire;
    const resume = () => (this.#way.cut ? this.#waitForWay() : this.#release());
    this.#way.whenWhole(() => void scheduler.after(chance.between(1_000, retransmitUsMax), resume));
  }

  /** Delivers delayed data in order. */
  #release(): void {
    if (this.#aborted || this.#wire.dead) return;
    if (this.#way.cut) {
      this.#waitForWay();
      return;
    }
    (this.#held.shift() ?? nothing)();
    if (this.#held.length > 0) this.#wire.scheduler.after(0, () => this.#release());
    else this.#stalled = false;
  }
}
