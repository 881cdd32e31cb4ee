import type { BrokerLimits } from "../../adapters/shared/broker-options.js";
import type { HistoryLimits } from "../../options/history-limits.js";
import type { Cancel, Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import type { Random } from "../../shared/random.js";
import { createTombstone, readAcrossGaps } from "../log/gaps.js";
import type { Resumed } from "../log/replay.js";
import { Retention } from "../log/retention.js";
import type { HistoryListener, HistoryStore, KeptMessage } from "../store.js";
import { type StreamContext, StreamCopy } from "./stream-copy.js";
import type { StreamLink } from "./stream-link.js";

const tickMs = 250;

/** How long a push waits for the server, unless `ttlMs` is so short that it could be retried after that. */
const pushMs = 10_000;

interface StreamSettings {
  /** The kind of server, for errors. */
  readonly server: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly listener: HistoryListener;
  readonly limits: HistoryLimits;
  readonly sizes: BrokerLimits;
  /** The name of a topic's stream. */
  readonly nameOf: (topic: string) => string;
}

/**
 * A history whose messages a server orders and stores: a stream for each topic, and copies on the nodes that use the topic. A subclass
 * connects it to one kind of server.
 */
export abstract class StreamHistory implements HistoryStore {
  /** The streams that this node uses, by their names. */
  protected readonly streams = new Map<string, StreamCopy>();
  readonly #settings: StreamSettings;
  readonly #context: StreamContext;
  readonly #cancelTick: Cancel;
  /** Bytes of the pushes that wait for the server. */
  #waitingBytes = 0;

  constructor(settings: StreamSettings) {
    const { server, clock, listener, limits } = settings;

    this.#settings = settings;
    this.#context = {
      server,
      retention: new Retention(limits),
      listener,
      nowMs: () => clock.monotonic(),
      link: () => this.link,
      onRefused: (operation, reason) => this.onRefused(operation, reason),
    };
    this.#cancelTick = clock.every(tickMs, () => this.#tick());
  }

  /** Undefined while there is none. */
  protected abstract get link(): StreamLink | undefined;

  /** The server refuses an operation. It is tried again. */
  protected abstract onRefused(operation: string, reason: string): void;

  /** Releases the link, within a bound. */
  protected abstract disconnect(): Promise<void>;

  /** Call it when there is a new link, or the server may have lost messages. */
  protected connectStreams(): void {
    for (const stream of this.streams.values()) void stream.connect();
  }

  get bytes(): number {
    return this.#context.retention.bytes;
  }

  open(topic: string): void {
    this.#streamOf(topic).open();
  }

  close(topic: string): void {
    this.#streamOf(topic).close();
  }

  async append(topic: string, { id, data }: KeptMessage): Promise<boolean> {
    const { server, sizes, clock, limits } = this.#settings;
    const { messageBytesMax, queueBytesMax } = sizes;
    if (data.length > messageBytesMax)
      throw new SimurghError(
        "payload_too_large",
        `a message with history is limited to ${messageBytesMax} bytes`,
      );
    if (this.#waitingBytes + data.length > queueBytesMax)
      throw new SimurghError(
        "engine_unreachable",
        `more than ${queueBytesMax} bytes are queued for ${server}`,
      );

    const deadlineMs = clock.monotonic() + Math.min(pushMs, limits.ttlMs / 4);
    const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);

    this.#waitingBytes += data.length;
    try {
      return await this.#streamOf(topic).append(id, bytes, deadlineMs);
    } finally {
      this.#waitingBytes -= data.length;
    }
  }

  resume(topic: string, since?: string): Promise<void> {
    return this.#streamOf(topic).resume(since);
  }

  replay(topic: string, since?: string, isLimit = false): Resumed {
    return readAcrossGaps(this.#streamOf(topic).log, since, isLimit);
  }

  async erase(topic: string): Promise<void> {
    await this.append(topic, createTombstone(this.#settings.random));
  }

  async stop(): Promise<void> {
    this.#cancelTick();
    await this.disconnect();
    for (const stream of this.streams.values()) stream.failPushes();
  }

  #tick(): void {
    const nowMs = this.#context.nowMs();
    this.#context.retention.expire(nowMs);

    for (const [name, stream] of this.streams) {
      stream.tick(nowMs);
      if (!stream.isUsed) this.streams.delete(name);
    }
  }

  #streamOf(topic: string): StreamCopy {
    const name = this.#settings.nameOf(topic);
    const known = this.streams.get(name);
    if (known !== undefined) return known;

    const created = new StreamCopy(topic, name, this.#context);
    this.streams.set(name, created);
    return created;
  }
}
