import { isTombstone } from "../../../history/log/gaps.js";
import type { Position } from "../../../history/position.js";
import type { Appended, HistoryDatabase } from "../../../history/stored/history-database.js";
import { positionMs, type StreamPage } from "../../../history/stored/stream-link.js";
import type { StoreHistoryHost } from "../../../rooms/store.js";
import { SimurghError } from "../../../shared/errors.js";
import { BatchersByKey } from "../../shared/batcher.js";
import type { ServerConnection } from "../../shared/server-connection.js";
import { cannotOpen } from "../../shared/store-errors.js";
import { type BatchHead, type NewMessage, sizeOf } from "./batch.js";
import { Forwarding } from "./forwarding.js";
import { connectJetStream, type NatsSettings, type OpenStream, type StreamOpener } from "./jetstream.js";
import type { Stream } from "./stream.js";
import { type Placement, TopicSubjects, type WriteRequest } from "./topic-subjects.js";

/** What a batch needs beside the id and the data of a single message. */
export const OVERHEAD_BYTES = 1_024;

/** After this many attempts in vain to have another node write its messages, a node writes them itself. */
const FORWARDS_MAX = 3;

type Link = { readonly stream: Stream<BatchHead>; readonly subjects: TopicSubjects; destroy(): void };

/** Its messages outlive `ttlMs`, because the last one of a topic has the position. */
export function openHistoryStream(open: StreamOpener, ttlMs: number): Promise<OpenStream<BatchHead>> {
  return open({ kind: "history", maxAgeMs: Math.max(positionMs, 2 * ttlMs) });
}

/** The history in JetStream. A node has one batch of each topic under way, with all messages that have waited for it. */
export class JetStreamLog implements HistoryDatabase {
  readonly positionsMax = 100;

  readonly #connection: ServerConnection<Link>;
  readonly #forwarding: Forwarding;
  /** The messages of this node. They go to `#writes`, here or on another node. */
  readonly #appends = new BatchersByKey((subject, messages: readonly NewMessage[]) =>
    this.#place(subject, messages),
  );
  /** What this node writes to JetStream, for itself and for others. */
  readonly #writes = new BatchersByKey((subject, requests: readonly WriteRequest[]) =>
    this.#connection.use(({ subjects }) => subjects.write(subject, requests)),
  );
  #messageBytesMax = 0;

  /** Rejects with `store_unusable` or `engine_not_installed`. */
  static async open(settings: NatsSettings, host: StoreHistoryHost): Promise<JetStreamLog> {
    const log = new JetStreamLog(settings, host);

    await log.lastPositions([]).catch((cause: unknown) => {
      log.close();
      throw cannotOpen("nats", cause);
    });
    return log;
  }

  private constructor(settings: NatsSettings, host: StoreHistoryHost) {
    this.#forwarding = new Forwarding(host, (subject, request) => this.#writes.add(subject, request));
    this.#connection = connectJetStream(settings, host, async (open) => {
      const { stream, epoch, dataLossRisk } = await openHistoryStream(open, host.limits.ttlMs);
      if (dataLossRisk !== undefined)
        host.logger.warn("store can lose messages of the history", { reason: dataLossRisk });

      this.#messageBytesMax = stream.messageBytesMax - OVERHEAD_BYTES;
      const settings = {
        storeEpoch: epoch,
        batchBytesMax: this.#messageBytesMax,
        writer: this.#forwarding.node,
      };
      return { stream, subjects: new TopicSubjects(stream, settings, host) };
    });
  }

  async append(stream: string, id: string, data: Buffer): Promise<Appended> {
    if (sizeOf({ id, data }) > this.#messageBytesMax)
      throw new SimurghError(
        "store_refused",
        `a message of ${data.length} bytes is too large; raise max_payload`,
      );

    const { position, isNew } = await this.#appends.add(stream, { id, data });
    if (isTombstone({ id, data }))
      await this.#connection.use(({ subjects }) => subjects.removeBefore(stream, id));

    return { position, entry: isNew ? { before: position.epoch, at: position, id, data } : undefined };
  }

  read(stream: string, after?: number): Promise<StreamPage> {
    return this.#connection.use(({ subjects }) => subjects.read(stream, after));
  }

  lastPositions(streams: readonly string[]): Promise<(Position | undefined)[]> {
    return this.#connection.use(({ subjects }) => subjects.lastPositions(streams));
  }

  close(): void {
    this.#forwarding.close();
    this.#connection.close();
  }

  /** Retries until the topic has all messages. Each attempt that fails means that another node has written a batch, or is gone. */
  async #place(subject: string, messages: readonly NewMessage[]): Promise<Placement[]> {
    const placements: Placement[] = [];
    let forwardsLeft = FORWARDS_MAX;

    while (placements.length < messages.length) {
      const remaining = messages.slice(placements.length);

      if (this.#forwarding.hasRoute(subject)) {
        const forwarded = await this.#forwarding.forward(subject, remaining);
        if (forwarded.length === 0) forwardsLeft--;
        placements.push(...forwarded);
        continue;
      }

      const written = await this.#writes.add(subject, { messages: remaining });
      placements.push(...written.placements);
      if (placements.length < messages.length) await this.#findWriter(subject, forwardsLeft > 0);
    }
    return placements;
  }

  /** Afterwards this node has a route to the writer of the topic, or is ready to write itself. */
  #findWriter(subject: string, mayForward: boolean): Promise<void> {
    return this.#connection.use(async ({ subjects }) => {
      const last = await subjects.usableLast(subject);

      if (mayForward) this.#forwarding.learnRoute(subject, last, await subjects.time.now());
      if (!this.#forwarding.hasRoute(subject)) await subjects.catchUp(subject, last);
    });
  }
}
