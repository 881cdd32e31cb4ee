import { createHash } from "node:crypto";
import { brokerLimits, brokerTiming } from "../../adapters/shared/broker-options.js";
import type { StoreHistoryHost } from "../../rooms/store.js";
import type { Cancel } from "../../shared/clock.js";
import { reasonOf } from "../../shared/connect-error.js";
import { isStoreRefusal } from "../../shared/errors.js";
import { pause } from "../../shared/pause.js";
import { settlesWithin } from "../../shared/settles-within.js";
import type { HistoryDatabase } from "./history-database.js";
import { NOTICE_WAIT_MS, NoticeOrder } from "./notice-order.js";
import { StreamHistory } from "./stream-history.js";
import {
  type Confirmation,
  decodeEntry,
  encodeEntry,
  type StreamEntry,
  type StreamLink,
} from "./stream-link.js";

/** How often a node compares its copies with the database, or tries a database that has failed. */
const POLL_MS = 500;

/** Of a larger message, the other nodes only hear that they should read the database. */
const NOTICE_BYTES_MAX = 65_536;

/** A stream whose new entries this node receives. */
interface Followed {
  readonly subscription: ReturnType<StoreHistoryHost["subscribe"]>;
  readonly channel: string;
  readonly order: NoticeOrder;
}

/** Short enough for any engine. */
function channelOf(stream: string): string {
  return createHash("sha256").update(stream).digest("base64url");
}

/**
 * The history in a database that cannot tell nodes of new messages. The writer tells them through the engine. These notices only save
 * time: a node reads the database when one is missing, and compares its copies with the database regularly.
 */
export class PolledHistory extends StreamHistory {
  readonly #server: string;
  readonly #log: HistoryDatabase;
  readonly #host: StoreHistoryHost;
  /** By stream, the one that was compared longest ago first. */
  readonly #followed = new Map<string, Followed>();
  /** The appends that the database has not answered. */
  readonly #appends = new Set<Promise<unknown>>();
  #state: { readonly kind: "up"; readonly link: StreamLink } | { readonly kind: "down" | "stopped" };
  #cancelPoll: Cancel;

  constructor(
    server: string,
    log: HistoryDatabase,
    nameOf: (topic: string) => string,
    host: StoreHistoryHost,
  ) {
    super({ ...host, server, nameOf, sizes: brokerLimits });

    this.#server = server;
    this.#log = log;
    this.#host = host;
    this.#state = { kind: "up", link: this.#createLink() };
    this.#cancelPoll = host.clock.after(POLL_MS, () => void this.#poll());
  }

  protected get link(): StreamLink | undefined {
    return this.#state.kind === "up" ? this.#state.link : undefined;
  }

  protected onRefused(operation: string, reason: string): void {
    this.#host.logger.error("store refused an operation of the history", {
      store: this.#server,
      operation,
      reason,
    });
  }

  protected async disconnect(): Promise<void> {
    await settlesWithin(this.#host.clock, brokerTiming.stopTimeoutMs, Promise.allSettled(this.#appends));

    this.#state = { kind: "stopped" };
    this.#cancelPoll();
    for (const stream of this.#followed.keys()) this.#unfollow(stream);
    this.#log.close();
  }

  /** A link stands for the time between two failures. Pushes that one link has left without an answer are retried with the next. */
  #createLink(): StreamLink {
    const link: StreamLink = {
      follow: (stream) => this.#follow(stream),
      unfollow: (stream) => this.#unfollow(stream),
      read: (stream, after) => this.#log.read(stream, after),
      append: (stream, id, data) => this.#append(stream, id, data),
      isRefusal: isStoreRefusal,
      lose: (reason) => {
        if (this.link !== link) return;

        this.#state = { kind: "down" };
        this.#host.logger.warn("store of the history failed, pushes wait", {
          store: this.#server,
          reason,
          fix: "check the store and the network; the node keeps trying",
        });
      },
    };
    return link;
  }

  async #follow(stream: string): Promise<void> {
    const followed = this.#followed.get(stream) ?? this.#subscribe(stream);

    this.#followed.set(stream, followed);
    await followed.subscription.ready;
  }

  #subscribe(stream: string): Followed {
    const channel = channelOf(stream);
    const subscription = this.#host.subscribe(channel, (notice) => this.#onNotice(stream, notice));
    return { subscription, channel, order: new NoticeOrder(this.#host.clock) };
  }

  #unfollow(stream: string): void {
    const followed = this.#followed.get(stream);

    followed?.subscription.end();
    followed?.order.clear();
    this.#followed.delete(stream);
  }

  #onNotice(stream: string, notice: Uint8Array): void {
    if (notice.length === 0) this.streams.get(stream)?.compare(undefined);
    else this.#receive(stream, decodeEntry(notice));
  }

  #receive(stream: string, entry: StreamEntry): void {
    const copy = this.streams.get(stream);
    if (copy !== undefined) this.#followed.get(stream)?.order.add(entry, copy);
  }

  async #append(stream: string, id: string, data: Buffer): Promise<Confirmation> {
    const appending = this.#log.append(stream, id, data);
    this.#appends.add(appending);

    try {
      const { position, entry } = await appending;
      if (entry === undefined) this.streams.get(stream)?.compare(position);
      else this.#announce(stream, entry);
      return { position, isNew: entry !== undefined };
    } finally {
      this.#appends.delete(appending);
    }
  }

  #announce(stream: string, entry: StreamEntry): void {
    this.#host.publish(
      this.#followed.get(stream)?.channel ?? channelOf(stream),
      entry.data.length > NOTICE_BYTES_MAX ? new Uint8Array() : encodeEntry(entry),
    );
    this.#receive(stream, entry);
  }

  async #poll(): Promise<void> {
    const { link } = this;

    try {
      if (link === undefined) await this.#reconnect();
      else await this.#compareCopies();
    } catch (cause) {
      if (isStoreRefusal(cause)) this.onRefused("compare topics", reasonOf(cause));
      // Without a link, the failure is in the log already.
      else link?.lose(reasonOf(cause));
    }

    if (this.#state.kind !== "stopped")
      this.#cancelPoll = this.#host.clock.after(POLL_MS, () => void this.#poll());
  }

  async #reconnect(): Promise<void> {
    await this.#log.lastPositions([]);
    if (this.#state.kind !== "down") return;

    this.#state = { kind: "up", link: this.#createLink() };
    this.#host.logger.info("store of the history answers again", { store: this.#server });
    this.connectStreams();
  }

  async #compareCopies(): Promise<void> {
    const oldest = [...this.#followed].slice(0, this.#log.positionsMax);
    if (oldest.length === 0) return;

    for (const [stream, followed] of oldest) {
      this.#followed.delete(stream);
      this.#followed.set(stream, followed);
    }

    const streams = oldest.map(([stream]) => stream);
    const positions = await this.#log.lastPositions(streams);

    // In a busy stream, the database is always ahead by the notices that are on their way.
    await pause(this.#host.clock, NOTICE_WAIT_MS);
    for (const [index, stream] of streams.entries()) this.streams.get(stream)?.compare(positions[index]);
  }
}
