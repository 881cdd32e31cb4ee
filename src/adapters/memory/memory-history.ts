import { createEpoch } from "../../history/create-epoch.js";
import { createTombstone, isGap, readAcrossGaps } from "../../history/log/gaps.js";
import { topicCost } from "../../history/log/memory-cost.js";
import type { MessageLog } from "../../history/log/message-log.js";
import type { Resumed } from "../../history/log/replay.js";
import { Retention } from "../../history/log/retention.js";
import { formatPosition } from "../../history/position.js";
import type { HistoryListener, HistoryStore, KeptMessage } from "../../history/store.js";
import type { HistoryLimits } from "../../options/history-limits.js";
import type { StoreHistoryHost } from "../../rooms/store.js";
import type { Cancel } from "../../shared/clock.js";

const TICK_MS = 1_000;

/** An unused topic outlives its messages, so that a client which returns late learns that it has missed nothing. */
const UNUSED_TTLS = 2;

type Host = Pick<StoreHistoryHost, "clock" | "random" | "listener">;

interface Topic {
  readonly log: MessageLog;
  /** Of the endpoints that have the topic open. */
  readonly listeners: Set<HistoryListener>;
}

/** The topics that all endpoints with the same memory store see. */
export class MemoryTopics {
  readonly retention: Retention;
  readonly #topics = new Map<string, Topic>();
  /** When each topic that isn't open was last used, the oldest first. */
  readonly #unused = new Map<string, number>();

  constructor(limits: HistoryLimits) {
    this.retention = new Retention(limits, (usedByMs, growing) => this.#evict(usedByMs, growing));
  }

  get(name: string): Topic | undefined {
    return this.#topics.get(name);
  }

  /** The topic isn't evicted until `release`. */
  hold(name: string, { random }: Host): Topic {
    this.#unused.delete(name);
    const known = this.#topics.get(name);
    if (known !== undefined) return known;

    const log = this.retention.createLog({ epoch: createEpoch(random), offset: 0 });
    const topic = { log, listeners: new Set<HistoryListener>() };
    this.#topics.set(name, topic);
    this.retention.allocate(topicCost(name));
    return topic;
  }

  release(name: string, nowMs: number): void {
    if (this.#topics.get(name)?.listeners.size === 0) this.#unused.set(name, nowMs);
  }

  expire(nowMs: number): void {
    this.retention.expire(nowMs);
    while (this.#evict(nowMs - UNUSED_TTLS * this.retention.limits.ttlMs, undefined));
  }

  #evict(usedByMs: number, growing: MessageLog | undefined): boolean {
    for (const [name, usedAtMs] of this.#unused) {
      const log = this.#topics.get(name)?.log;
      if (usedAtMs > usedByMs || log === undefined || log === growing) return false;

      this.#unused.delete(name);
      this.#topics.delete(name);
      this.retention.discard(log);
      this.retention.free(topicCost(name));
      return true;
    }
    return false;
  }
}

/** One endpoint's view of the history in a memory store. */
export class MemoryHistory implements HistoryStore {
  readonly #topics: MemoryTopics;
  readonly #host: Host;
  readonly #open = new Set<string>();
  readonly #cancelTick: Cancel;

  constructor(topics: MemoryTopics, host: Host) {
    this.#topics = topics;
    this.#host = host;
    this.#cancelTick = host.clock.every(TICK_MS, () => topics.expire(host.clock.monotonic()));
  }

  get bytes(): number {
    return this.#topics.retention.bytes;
  }

  open(topic: string): void {
    this.#open.add(topic);
    this.#topics.hold(topic, this.#host).listeners.add(this.#host.listener);
  }

  close(topic: string): void {
    if (!this.#open.delete(topic)) return;

    this.#topics.get(topic)?.listeners.delete(this.#host.listener);
    this.#topics.release(topic, this.#host.clock.monotonic());
  }

  async append(topic: string, message: KeptMessage): Promise<boolean> {
    if (this.#topics.get(topic)?.log.has(message.id)) return false;

    const nowMs = this.#host.clock.monotonic();
    const { log, listeners } = this.#topics.hold(topic, this.#host);
    this.#topics.retention.append(log, { epoch: log.last.epoch, id: message.id, data: message.data }, nowMs);
    this.#topics.release(topic, nowMs);

    const position = formatPosition(log.last);
    for (const listener of listeners) {
      if (isGap(message)) listener.missed(topic, position);
      else listener.deliver(topic, message, position);
    }
    return true;
  }

  async resume(): Promise<void> {}

  replay(topic: string, since?: string): Resumed {
    this.#topics.retention.expire(this.#host.clock.monotonic());
    return readAcrossGaps(this.#topics.get(topic)?.log, since);
  }

  async erase(topic: string): Promise<void> {
    await this.append(topic, createTombstone(this.#host.random));
  }

  async stop(): Promise<void> {
    this.#cancelTick();
    for (const topic of this.#open) this.close(topic);
  }
}
