import { TokenBucket, unlimited } from "../limits/token-bucket.js";

/** What a server tells of its limits in the reply to the first heartbeat. A missing limit does not exist. */
export interface ServerLimits {
  readonly frame_bytes: number;
  readonly bytes_per_s?: number;
  readonly bytes_burst?: number;
  readonly messages_per_s?: number;
  readonly messages_burst?: number;
}

/** Messages may arrive closer together than they were sent. */
const share = 0.9;

const bucket = (perS = unlimited, burst = perS) => new TokenBucket(share * perS, share * burst);

/** Keeps a client below the rates of the server, so that no message is refused. */
export class MessageRate {
  limits: ServerLimits = { frame_bytes: unlimited };
  #bytes = bucket();
  #messages = bucket();
  #pausedUntilMs = 0;
  /** Milliseconds between two messages. It shrinks with each accepted one. */
  #gapMs = 0;

  /** A new connection. */
  start(limits: ServerLimits): void {
    this.limits = limits;
    this.#bytes = bucket(limits.bytes_per_s, limits.bytes_burst);
    this.#messages = bucket(limits.messages_per_s, limits.messages_burst);
    this.#gapMs = 0;
  }

  /** The server has refused a message, as it can if a stalled network delivers many at once. Later messages are sent more slowly. */
  refused(retryAfterMs: number, nowMs: number): void {
    this.#pausedUntilMs = nowMs + retryAfterMs;
    this.#gapMs = retryAfterMs;
  }

  /** Whether messages wait because of their number, not their size. */
  isCrowded(nowMs: number): boolean {
    return this.#messages.waitMs(nowMs) > 0;
  }

  /** Returns 0 if the message can be sent now, else the milliseconds until it can. */
  take(length: number, nowMs: number): number {
    const waitMs = Math.max(
      this.#pausedUntilMs - nowMs,
      this.#bytes.waitMs(nowMs),
      this.#messages.waitMs(nowMs),
    );
    if (waitMs > 0) return waitMs;
    this.#bytes.take(length, nowMs);
    this.#messages.take(1, nowMs);
    this.#pausedUntilMs = nowMs + this.#gapMs;
    this.#gapMs *= share;
    return 0;
  }
}
