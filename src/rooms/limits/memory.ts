import type { Clock } from "../../shared/clock.js";
import { Fifo } from "../../shared/fifo.js";
import type { Logger } from "../../shared/logger.js";
import { LOG_MS } from "../record.js";
import type { RoomStore } from "../store.js";

/** As the memory fills, the node gives up one thing after another. These are the shares at which it does. */
const FROM_SHARE = { noTasks: 0.5, noStates: 0.75, noActions: 1, noTimers: 1.25 };

/** A room whose recent replies take more than this share is heavy, and so is a client whose rooms do. They are refused first. */
const HEAVY_SHARE = 1 / 64;

/** Pushes that wait in their channels may take this share in addition. Within the limit, they could get the actions before them refused. */
const PUSHES_SHARE = 0.5;

/** The size of a state is unknown until it is read. This much memory allows one read at a time. */
const BYTES_FOR_A_READ = 8_000_000;
const READS_MIN = 4;

/** The length of the periods in which entries of the log are counted together. */
const PERIOD_MS = 1_000;

/** The memory of all rooms of a node: their states, waiting actions, recent replies and logs. The figures are estimates. */
export class RoomMemory {
  readonly bytesMax: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #bytes = 0;
  #pushBytes = 0;
  readonly #logged = new Fifo<{ bytes: number; readonly sinceMs: number }>();
  #period = { bytes: 0, sinceMs: Number.NEGATIVE_INFINITY };
  #freeReads: number;
  readonly #waitingReads = new Fifo<() => void>();

  constructor(bytesMax: number, clock: Clock, logger: Logger) {
    this.bytesMax = bytesMax;
    this.#clock = clock;
    this.#logger = logger;
    this.#freeReads = Math.max(Math.floor(bytesMax / BYTES_FOR_A_READ), READS_MIN);
  }

  get bytes(): number {
    return this.#bytes;
  }

  get takesTasks(): boolean {
    return this.#isBelow(FROM_SHARE.noTasks);
  }

  /** Whether clients may open more rooms, and make large states larger. */
  get takesStates(): boolean {
    return this.#isBelow(FROM_SHARE.noStates);
  }

  /**
   * What the rooms of one client may take: as much as is still free for states. So each client leaves some for the next, and the one that
   * has most is the first to reach its limit.
   */
  get clientBytesMax(): number {
    return Math.max(this.bytesMax * FROM_SHARE.noStates - this.#bytes, this.bytesMax * HEAVY_SHARE);
  }

  /** `replyBytes` are those of the room's recent replies. */
  takesActions(replyBytes: number): boolean {
    const isHeavy = replyBytes > this.bytesMax * HEAVY_SHARE;
    if (this.#isBelow(isHeavy ? FROM_SHARE.noStates : FROM_SHARE.noActions)) return true;

    this.reportRefusal();
    return false;
  }

  takesPushes(): boolean {
    if (this.#pushBytes < this.bytesMax * PUSHES_SHARE) return true;

    this.reportRefusal();
    return false;
  }

  reportRefusal(): void {
    const fields = { limit: "rooms.memoryBytesMax", max: this.bytesMax, fix: "add memory or nodes" };
    this.#logger.warn("rooms have no memory left", fields);
  }

  /** A store in this process may take as much memory again. It has its own limit, because closing rooms does not free it. */
  isFull({ heapBytes = 0 }: RoomStore): boolean {
    return heapBytes >= this.bytesMax;
  }

  reportFullStore(): void {
    const fix = "use a store on disk or a database, or let rooms expire with idleMs";
    this.#logger.warn("the store in memory is full", {
      limit: "rooms.memoryBytesMax",
      max: this.bytesMax,
      fix,
    });
  }

  /** Negative bytes are released. */
  hold(bytes: number): void {
    this.#bytes += bytes;
  }

  holdPush(bytes: number): void {
    this.#pushBytes += bytes;
  }

  /** Counts an entry for as long as the log keeps it. The store may be in this process, and the next owner reads the whole log. */
  logged(bytes: number): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#period.sinceMs >= PERIOD_MS) {
      this.#period = { bytes: 0, sinceMs: nowMs };
      this.#logged.push(this.#period);
    }

    this.#period.bytes += bytes;
    this.#bytes += bytes;
  }

  forgetExpired(): void {
    const beforeMs = this.#clock.monotonic() - LOG_MS - PERIOD_MS;

    for (
      let oldest = this.#logged.peek();
      oldest && oldest.sinceMs < beforeMs;
      oldest = this.#logged.peek()
    ) {
      this.#logged.shift();
      this.#bytes -= oldest.bytes;
    }
  }

  /** Runs the first read of a room when few others are under way. Resolves with false, and does not run it, if the memory is full. */
  async loadState(read: () => Promise<void>): Promise<boolean> {
    if (this.#freeReads > 0) this.#freeReads--;
    else await new Promise<void>((resolve) => this.#waitingReads.push(resolve));

    try {
      const hasMemory = this.#isBelow(FROM_SHARE.noTimers);
      if (hasMemory) await read();
      else this.reportRefusal();
      return hasMemory;
    } finally {
      const next = this.#waitingReads.shift();
      if (next === undefined) this.#freeReads++;
      else next();
    }
  }

  #isBelow(share: number): boolean {
    return this.#bytes < this.bytesMax * share;
  }
}
