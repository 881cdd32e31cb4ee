import type { SocketLimits } from "../options/socket-limits.js";
import { TokenBucket } from "./token-bucket.js";

/** Seconds in which `refusalsMax` large messages or joins may be refused. */
const LARGE_WINDOW_S = 60;

/** Clients that back off may have this many times `refusalsMax`: many of their messages may be in flight at the first refusal. */
const IN_FLIGHT_FACTOR = 5;

/** Refusals of smaller messages are counted for one second only. */
const SMALL_BYTES = 1_000;

/** Bytes sent to other clients because of a join that count as one more join. */
const FAN_OUT_BYTES = 10_000;

/** Bytes of a refused message that count as one more refusal, because it is parsed for the reply. */
const REFUSED_BYTES = 100_000;

export interface RateExceeded {
  readonly limit: "messagesPerS" | "bytesPerS";
  readonly retryAfterMs: number;
}

/** The rates of one connection: messages, bytes, joins, and refusals for exceeding these. */
export class ClientRateLimiter {
  readonly #limits: SocketLimits;
  readonly #messages: TokenBucket;
  readonly #bytes: TokenBucket;
  #joins: TokenBucket | undefined = undefined;
  #refusals: Refusals | undefined = undefined;

  constructor(limits: SocketLimits) {
    this.#limits = limits;
    this.#messages = new TokenBucket(limits.messagesPerS, limits.messagesBurstMax);
    this.#bytes = new TokenBucket(limits.bytesPerS, limits.bytesBurstMax);
  }

  /** Whether a new limiter would have the same state. */
  isRefilled(nowMs: number): boolean {
    const buckets = [this.#messages, this.#bytes, this.#joins, ...(this.#refusals?.buckets ?? [])];
    return buckets.every((bucket) => bucket === undefined || bucket.isFull(nowMs));
  }

  /** Counts a message. Returns undefined if it is allowed. */
  charge(bytes: number, nowMs: number): RateExceeded | undefined {
    this.#refusals?.received(nowMs);

    const bytesWaitMs = this.#bytes.take(bytes, nowMs);
    if (bytesWaitMs > 0) return { limit: "bytesPerS", retryAfterMs: bytesWaitMs };

    const waitMs = this.#messages.take(1, nowMs);
    return waitMs > 0 ? { limit: "messagesPerS", retryAfterMs: waitMs } : undefined;
  }

  /** Counts a join. Returns 0 if it is allowed, else the milliseconds until the next one is. */
  chargeJoin(nowMs: number): number {
    this.#joins ??= new TokenBucket(this.#limits.joinsPerS, this.#limits.joinsBurstMax);
    return this.#joins.take(1, nowMs);
  }

  /** Counts what other clients are sent because of a join, twice: the leave sends as much again. */
  chargeFanOut(bytes: number, nowMs: number): void {
    if (bytes > 0) this.#joins?.spend((2 * bytes) / FAN_OUT_BYTES, nowMs);
  }

  /**
   * Counts the refusal of a message. Returns whether the client is still below `refusalsMax`. A client that waits for
   * `retryAfterMs` before it sends again has only one refusal. One that surely `backsOff` may have sent many messages before
   * it gets the first refusal.
   */
  chargeRefusal(bytes: number, retryAfterMs: number, nowMs: number, backsOff: boolean): boolean {
    const { refusalsMax } = this.#limits;
    this.#refusals ??= new Refusals(refusalsMax * (backsOff ? IN_FLIGHT_FACTOR : 1));
    return this.#refusals.charge(bytes, retryAfterMs, nowMs);
  }
}

class Refusals {
  /** Small messages cost little, and programs may send them at a fixed rate, such as the position of a mouse. */
  readonly #small: TokenBucket;
  readonly #large: TokenBucket;
  /** The latest refusal, until the next message of the client. */
  #last: { readonly bucket: TokenBucket; readonly cost: number; readonly waitUntilMs: number } | undefined =
    undefined;

  constructor(refusalsMax: number) {
    this.#small = new TokenBucket(refusalsMax, refusalsMax);
    this.#large = new TokenBucket(refusalsMax / LARGE_WINDOW_S, refusalsMax);
  }

  get buckets(): readonly TokenBucket[] {
    return [this.#small, this.#large];
  }

  /** The client has sent a message. If it has waited as long as it was told, the refusal is forgotten. */
  received(nowMs: number): void {
    const last = this.#last;
    this.#last = undefined;
    if (last !== undefined && nowMs >= last.waitUntilMs) last.bucket.spend(-last.cost, nowMs);
  }

  charge(bytes: number, retryAfterMs: number, nowMs: number): boolean {
    // A refused join or request for the history has 0 bytes, and counts as large.
    const isSmall = bytes > 0 && bytes < SMALL_BYTES;
    const bucket = isSmall ? this.#small : this.#large;
    const cost = 1 + Math.floor(bytes / REFUSED_BYTES);

    this.#last = { bucket, cost, waitUntilMs: nowMs + retryAfterMs };
    return bucket.take(cost, nowMs) === 0;
  }
}
