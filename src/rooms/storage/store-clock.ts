import type { Cancel, Clock } from "../../shared/clock.js";
import { type ClockReading, jumpMsBetween, readClocks } from "../../shared/clock-jump.js";
import type { Logger } from "../../shared/logger.js";
import { SingleFlight } from "../../shared/single-flight.js";
import type { RoomStore } from "../store.js";

/** If the two clocks of this node differ by more, one has jumped, or has stood still while the machine was suspended. */
const JUMP_MS = 250;

/** From this difference on, an application that compares `room.now` with `Date.now()` would notice. */
const WARN_FROM_MS = 2_000;

/**
 * The time of rooms. If the store tells its time, this clock counts on from the last answer, without the node's wall clock. Otherwise
 * it is the clock that it was given.
 *
 * `CheckedTime` of the NATS store cannot serve: it follows the wall clock, so it can be seconds off and can jump, and timers would
 * fire early.
 */
export class StoreClock implements Clock {
  readonly #own: Clock;
  readonly #logger: Logger;
  #ask: RoomStore["now"] = undefined;
  /** The time of the store minus the monotonic time. Undefined until the first answer. */
  #offsetMs: number | undefined = undefined;
  #lagMsMax = 0;
  /** The sum of all changes of the offset. */
  #correctedMs = 0;
  /** When the last answered request began. */
  #askedAt: ClockReading | undefined = undefined;
  readonly #asking = new SingleFlight();
  #differs = false;

  constructor(own: Clock, logger: Logger) {
    this.#own = own;
    this.#logger = logger;
  }

  follow(store: Pick<RoomStore, "now">): void {
    this.#ask = store.now?.bind(store);
  }

  now(): number {
    return this.#offsetMs === undefined ? this.#own.now() : Math.floor(this.monotonic() + this.#offsetMs);
  }

  /** How far `now` can be behind the store: the shortest round trip since the last jump. */
  get lagMsMax(): number {
    return this.#lagMsMax;
  }

  /** The monotonic time, plus what the store says that it has missed. */
  elapsed(): number {
    return this.monotonic() + this.#correctedMs;
  }

  /** Whether the store's last answer is too old, or a clock of this node has jumped since. */
  needsRefresh(ageMsMax: number): boolean {
    if (this.#ask === undefined) return false;
    if (this.#askedAt === undefined) return true;

    const now = readClocks(this.#own);
    const ageMs = now.monotonicMs - this.#askedAt.monotonicMs;
    return ageMs >= ageMsMax || jumpMsBetween(this.#askedAt, now) > JUMP_MS;
  }

  /** Rejects if the store fails. */
  async refresh(): Promise<void> {
    await this.#askOnce();
    // The answer may be from before a jump.
    if (this.needsRefresh(Number.POSITIVE_INFINITY)) await this.#askOnce();
  }

  #askOnce(): Promise<void> {
    return this.#asking.run(() => this.#askStore());
  }

  async #askStore(): Promise<void> {
    if (this.#ask === undefined) return;

    const askedAt = readClocks(this.#own);
    const storeMs = await this.#ask();
    if (!Number.isFinite(storeMs))
      throw new TypeError("now() of the store must resolve with a number of milliseconds");

    // The store has read its clock between the request and the answer. A slow answer must not spoil an offset that agrees with it.
    const lowestMs = storeMs - this.monotonic();
    const highestMs = storeMs + 1 - askedAt.monotonicMs;
    const beforeMs = this.#offsetMs ?? lowestMs;

    this.#offsetMs = Math.min(Math.max(beforeMs, lowestMs), highestMs);
    // After a jump, a timer is better late than early.
    if (beforeMs - highestMs > JUMP_MS) this.#offsetMs = lowestMs;

    const roundTripMs = Math.floor(this.monotonic() - askedAt.monotonicMs);
    const isNewEstimate = this.#askedAt === undefined || Math.abs(this.#offsetMs - beforeMs) > JUMP_MS;
    this.#lagMsMax = isNewEstimate ? roundTripMs : Math.min(this.#lagMsMax, roundTripMs);

    this.#correctedMs += this.#offsetMs - beforeMs;
    this.#askedAt = askedAt;
    this.#reportDifference();
  }

  #reportDifference(): void {
    const aheadMs = this.#own.now() - this.now();
    const differed = this.#differs;
    this.#differs = Math.abs(aheadMs) >= WARN_FROM_MS;
    if (differed || !this.#differs) return;

    this.#logger.warn("clock differs from that of the store, which rooms follow", {
      aheadMs,
      fix: "synchronize the nodes' clocks with the store's server",
    });
  }

  readonly monotonic = (): number => this.#own.monotonic();
  readonly after = (delayMs: number, callback: () => void): Cancel => this.#own.after(delayMs, callback);
  readonly every = (periodMs: number, callback: () => void): Cancel => this.#own.every(periodMs, callback);
}
