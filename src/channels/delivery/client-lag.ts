import type { Sink } from "../transport.js";

/** The minimum bytes and time between two pings. A ping costs about as much as two messages. */
export const PING_BYTES = 4_096;
const PING_PERIOD_MS = 100;
/** While a client keeps up, both grow to this multiple. A link that narrows suddenly is noticed that much later. */
const SPACING_MAX = 4;

/** A pong is late if it takes this much longer than the fastest one. */
const LATE_MS = 200;
/** The round trip through a satellite. If even the fastest pong takes longer, it has waited in a queue. */
const ROUND_TRIP_MS_MAX = 750;

/** The window after a late pong. */
const WINDOW_BYTES_MIN = 2_048;

/** The id of a ping is one byte. */
const PING_IDS = 256;

interface Ping {
  readonly id: number;
  readonly sentAtMs: number;
  /** The bytes that were written before it. */
  readonly writtenBytes: number;
}

/** What the pings go through. */
interface PingTarget {
  readonly sink: Pick<Sink, "ping">;
  /** Bytes of all messages that the sink has been given. */
  readonly writtenBytes: number;
  nowMs(): number;
}

/**
 * How far one client is behind. A full socket tells that too late: the buffers of the system and of proxies hold minutes of a slow
 * link. But a client answers a ping only after it has read everything before it. One ping is on its way at a time.
 *
 * As in TCP, a window limits the bytes that no pong has confirmed. A late pong closes it to its minimum, and each pong in time doubles
 * it. Without the window, a client that has just caught up would get the whole feed again, and fall behind as far as before.
 */
export class ClientLag {
  /** Whether each write may be followed by a ping. Otherwise only `pingIfDue` starts one, which is enough for the metrics. */
  isWatched = false;
  readonly #target: PingTarget;
  #ping: Ping | undefined = undefined;
  #lastPingId = 0;
  #lastPingAtMs = Number.NEGATIVE_INFINITY;
  #spacing = 1;
  #confirmedBytes = 0;
  #windowBytes = Number.POSITIVE_INFINITY;
  /** The time of the fastest pong. Undefined until the first one. */
  #roundTripMs: number | undefined = undefined;
  /** What the last pong took, if the present ping had to follow it at once. Otherwise 0. */
  #carriedLagMs = 0;

  constructor(target: PingTarget) {
    this.#target = target;
  }

  /** The id of the ping that waits for its pong. */
  get pingId(): number | undefined {
    return this.#ping?.id;
  }

  /** The client is at least this far behind. */
  get lagMs(): number {
    if (this.#ping === undefined) return 0;
    return Math.max(this.#carriedLagMs, this.#target.nowMs() - this.#ping.sentAtMs);
  }

  /** If true, a pong is on its way. Never true before the first pong: a client that answers no pings must not wait for one. */
  get isBehind(): boolean {
    if (this.#ping === undefined || this.#roundTripMs === undefined) return false;
    if (this.#unconfirmedBytes >= this.#windowBytes) return true;

    return this.#target.nowMs() - this.#ping.sentAtMs > this.#roundTripMs + LATE_MS;
  }

  get #unconfirmedBytes(): number {
    return this.#target.writtenBytes - this.#confirmedBytes;
  }

  /** The first ping goes out at once, to find the round trip before a queue forms. */
  watch(): void {
    if (!this.isWatched && this.#ping === undefined) this.#sendPing();
    this.isWatched = true;
  }

  pingIfDue(): void {
    if (this.#ping !== undefined) return;

    const bytes = this.#unconfirmedBytes;
    const isDue =
      bytes >= PING_BYTES * this.#spacing &&
      this.#target.nowMs() - this.#lastPingAtMs >= PING_PERIOD_MS * this.#spacing;
    if (isDue || bytes >= this.#windowBytes) this.#sendPing();
  }

  /** Returns false for a pong that answers no ping, which clients may send. */
  onPong(id: number): boolean {
    const ping = this.#ping;
    if (ping?.id !== id) return false;

    const tookMs = this.#target.nowMs() - ping.sentAtMs;
    this.#roundTripMs = Math.min(this.#roundTripMs ?? ROUND_TRIP_MS_MAX, tookMs);
    const isLate = tookMs > this.#roundTripMs + LATE_MS;

    const hasKeptUp = !isLate && ping.writtenBytes - this.#confirmedBytes >= PING_BYTES;
    this.#spacing = hasKeptUp ? Math.min(SPACING_MAX, this.#spacing * 2) : 1;

    this.#ping = undefined;
    this.#confirmedBytes = ping.writtenBytes;
    this.#windowBytes = isLate ? WINDOW_BYTES_MIN : this.#windowBytes * 2;

    if (this.isWatched || isLate) this.pingIfDue();
    this.#carriedLagMs = this.#ping === undefined ? 0 : tookMs;
    return true;
  }

  #sendPing(): void {
    const { sink, writtenBytes } = this.#target;
    this.#lastPingId = (this.#lastPingId + 1) % PING_IDS;
    this.#lastPingAtMs = this.#target.nowMs();

    this.#ping = { id: this.#lastPingId, sentAtMs: this.#lastPingAtMs, writtenBytes };
    sink.ping(this.#lastPingId);
  }
}
