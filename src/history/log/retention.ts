import { type HistoryLimits, idsPerMessage } from "../../options/history-limits.js";
import { Fifo } from "../../shared/fifo.js";
import type { Position } from "../position.js";
import { isTombstone } from "./gaps.js";
import { type Entry, MessageLog, type Usage } from "./message-log.js";

/** Where an entry is, and when it was appended. */
interface Appended {
  readonly log: MessageLog;
  readonly offset: number;
  readonly atMs: number;
}

/** Removes one topic that was last used by `usedByMs`, but not the one whose log is `growing`. Returns whether there was one. */
export type EvictTopic = (usedByMs: number, growing: MessageLog | undefined) => boolean;

/** The number of entries before the first sweep. */
const sweepMin = 1_000;

/** Until the next sweep, a discarded log holds about as much memory as this number of removed entries. */
const entriesPerDiscardedLog = 10;

/** The part of `nodeBytes` that payloads may keep. Otherwise the ids of a busy node would leave no room for any message. */
const payloadShareMin = 0.25;

/** Holds the logs of a node within their limits. */
export class Retention {
  readonly limits: HistoryLimits;
  readonly #evictTopic: EvictTopic;
  readonly #usage: Usage = { bytes: 0, payloadBytes: 0 };
  /** All entries and all payloads of the node, oldest first. Their logs may have removed some of them. */
  readonly #entries = new Fifo<Appended>();
  readonly #payloads = new Fifo<Appended>();
  #sweepAt = sweepMin;

  constructor(limits: HistoryLimits, evictTopic: EvictTopic = () => false) {
    this.limits = limits;
    this.#evictTopic = evictTopic;
  }

  get bytes(): number {
    return this.#usage.bytes;
  }

  /** The number of entries that wait for `expire`. */
  get waiting(): number {
    return this.#entries.length;
  }

  /** Counts memory outside of the logs towards `nodeBytes`, until `free` is called. */
  allocate(bytes: number): void {
    this.#usage.bytes += bytes;
    this.#enforceNodeBytes(undefined);
  }

  free(bytes: number): void {
    this.#usage.bytes -= bytes;
  }

  /** An empty log that begins after `base`. */
  createLog(base: Position): MessageLog {
    return new MessageLog(base, this.#usage);
  }

  /** Frees a log that is not used any more. */
  discard(log: MessageLog): void {
    log.remove(log.last.offset);
    this.#sweepAt -= entriesPerDiscardedLog;
  }

  append(log: MessageLog, entry: Entry, nowMs: number): void {
    // The ids stay, so that a retried push does not bring its message back.
    if (isTombstone(entry)) log.dropPayloads(log.last.offset);

    log.append(entry);
    const appended = { log, offset: log.last.offset, atMs: nowMs };
    this.#entries.push(appended);
    if (entry.data !== undefined) this.#payloads.push(appended);

    this.#enforceTopicLimits(log);
    this.#enforceNodeBytes(log);
    if (this.#entries.length > this.#sweepAt) this.#sweep();
  }

  /** Removes the messages that are older than `ttlMs`. */
  expire(nowMs: number): void {
    for (let oldest = this.#entries.peek(); oldest !== undefined; oldest = this.#entries.peek()) {
      if (oldest.atMs >= nowMs - this.limits.ttlMs) return;
      this.#removeOldestEntry();
    }
  }

  #enforceTopicLimits(log: MessageLog): void {
    const { messages, topicBytes } = this.limits;
    while (log.payloads > messages || log.payloadBytes > topicBytes) {
      log.dropPayloads(log.last.offset - log.payloads + 1);
    }
    if (log.length > messages * idsPerMessage) log.remove(log.base.offset + 1);
  }

  /** Removes what is oldest: an unused topic, or a payload. Its id stays if possible, so that a retry is deduplicated. */
  #enforceNodeBytes(growing: MessageLog | undefined): void {
    const { nodeBytes } = this.limits;
    while (this.bytes > nodeBytes) {
      const payload = this.#payloads.peek();
      if (this.#evictTopic(payload?.atMs ?? Number.POSITIVE_INFINITY, growing)) continue;
      if (this.#entries.length === 0) return;

      if (payload !== undefined && this.#usage.payloadBytes > nodeBytes * payloadShareMin) {
        this.#payloads.shift();
        payload.log.dropPayloads(payload.offset);
      } else {
        this.#removeOldestEntry();
      }
    }
  }

  #removeOldestEntry(): void {
    const oldest = this.#entries.shift();
    oldest?.log.remove(oldest.offset);
    if (this.#payloads.peek() === oldest) this.#payloads.shift();
  }

  /** Forgets what the logs have removed. Otherwise it would stay for `ttlMs`, which can be days. */
  #sweep(): void {
    retain(this.#entries, ({ log, offset }) => offset > log.base.offset);
    retain(this.#payloads, ({ log, offset }) => offset > log.last.offset - log.payloads);
    this.#sweepAt = this.#entries.length * 2 + sweepMin;
  }
}

function retain(queue: Fifo<Appended>, isNeeded: (appended: Appended) => boolean): void {
  for (let left = queue.length; left > 0; left--) {
    const appended = queue.shift();
    if (appended !== undefined && isNeeded(appended)) queue.push(appended);
  }
}
