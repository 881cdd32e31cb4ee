import { setTimeout as pause } from "node:timers/promises";
import type { RequestOptions } from "@nats-io/transport-node";
import { Batcher } from "../../shared/batcher.js";
import { SERVER_TIMEOUT_MS } from "../../shared/server-connection.js";
import { jetStreamCodes, unlessCode } from "../connection/nats-errors.js";
import { Consumer } from "./consumer.js";
import { type HeadAndBody, joinHeadAndBody, splitHeadAndBody } from "./head-and-body.js";
import { answerOf, type Client, callApi, type StreamConfig, type StreamInfo } from "./jetstream-api.js";
import { RangeSearch } from "./range-search.js";
import { type Scanned, type ScanRequest, SubjectScan } from "./subject-scan.js";

/** A few messages are read with a request each. For more, a consumer is worth its cost. */
const SINGLE_READS_MAX = 16;

/** A larger message is not downloaded again only to see whether it is still the last one: two small requests cost less. */
export const REREAD_BYTES_MAX = 2_048;

/** In a cluster, nobody takes the messages of a stream for a moment after it was created, and after its leader has changed. */
const NO_LEADER = { attempts: 10, pauseMs: 200 };

interface Acknowledgement {
  readonly seq: number;
  readonly duplicate?: boolean;
}

/** A message of the store. */
export interface StreamMessage<Head> extends HeadAndBody<Head> {
  /** Its number in the stream. */
  readonly sequence: number;
}

/** A message that was read from a stream. */
export interface StoredMessage<Head> extends StreamMessage<Head> {
  /** By the clock of the stream's leader. */
  readonly storedAtMs: number;
}

function decode<Head>(sequence: number, storedAtMs: number, bytes: Buffer): StoredMessage<Head> {
  const { head, body } = splitHeadAndBody<Head>(bytes);
  return { sequence, storedAtMs, head, body };
}

/** One stream, over one connection. Subjects are given without the part that all subjects of the stream share. */
export class Stream<Head> {
  /** The largest message that can be written, and read again. */
  readonly messageBytesMax: number;

  readonly #client: Client;
  readonly #name: string;
  readonly #base: string;
  readonly #isReplicated: boolean;
  /** Has the epoch. */
  readonly #description: string | undefined;
  readonly #infos = new Batcher(async (callers: readonly null[]) => {
    const info = await this.#call<StreamInfo>("STREAM.INFO", {});
    return callers.map(() => info);
  });
  readonly #barriers = new Batcher(async (callers: readonly null[]) => {
    await this.touch("barrier");
    return callers;
  });

  constructor(client: Client, config: StreamConfig, base: string, messageBytesMax: number) {
    this.messageBytesMax = messageBytesMax;
    this.#client = client;
    this.#name = config.name;
    this.#base = base;
    this.#isReplicated = config.num_replicas > 1;
    this.#description = config.description;
  }

  /**
   * Rejects if the stream has another epoch than when it was opened: it was deleted and created again, or marked as restored. The error
   * class is `unreachable`, so the next link knows the new epoch, and nothing that this one has learned.
   */
  async requireSameEpoch(): Promise<void> {
    const { config } = await this.#infos.add(null);
    if (config.description !== this.#description) throw new Error(`the stream ${this.#name} has a new epoch`);
  }

  /** The time of the stream's leader during this call. With version 2.9 it takes a write, which a full stream refuses. */
  async now(): Promise<number> {
    // The leader may be older than the server of this connection.
    if (!this.#client.isVersion2_9) {
      const { ts } = await this.#call<StreamInfo>("STREAM.INFO", {});
      if (ts !== undefined) return Date.parse(ts);
    }

    await this.touch("barrier");
    const { state } = await this.#call<StreamInfo>("STREAM.INFO", {});
    return Date.parse(state.last_ts);
  }

  /** Like `now`, without a write. With version 2.9 it is the time of the last write or call of `now`, by any node. */
  async latestTime(): Promise<number> {
    const { ts, state } = await this.#infos.add(null);
    return Date.parse(ts ?? state.last_ts);
  }

  /** Resolves with the sequence of the message. The stream ignores a message with the `id` of a recent one. */
  async add(subject: string, head: Head, body = "", id?: string): Promise<number> {
    const fields = id === undefined ? {} : { "Nats-Msg-Id": id };
    return (await this.#send(subject, this.#encode(head, body), fields)).seq;
  }

  /** Like `add`, if the last message of the subject has this sequence, or 0 for none. Otherwise resolves with undefined. */
  async addAfter(
    lastSequence: number,
    subject: string,
    head: Head,
    body: string | Uint8Array,
  ): Promise<number | undefined> {
    // A cluster of version 2.9 checks a sequence above 0 only before it replicates, so two writers can pass. It checks ids afterwards.
    const needsId = this.#isReplicated && this.#client.isVersion2_9 && lastSequence > 0;
    const fields = {
      "Nats-Expected-Last-Subject-Sequence": String(lastSequence),
      ...(needsId && { "Nats-Msg-Id": `after ${lastSequence}` }),
    };

    const answer = await unlessCode(
      jetStreamCodes.wrongSequence,
      this.#send(subject, this.#encode(head, body), fields),
    );
    return answer?.duplicate ? undefined : answer?.seq;
  }

  /**
   * Later reads see all writes that were answered before this call. The leader answers reads on its own, but it may be cut off, or so
   * new that it has not applied everything. A write that it gets through shows that neither is the case.
   */
  async synchronize(): Promise<void> {
    if (this.#isReplicated) await this.#barriers.add(null);
  }

  last(subject: string): Promise<StoredMessage<Head> | undefined> {
    return this.#get({ last_by_subj: `${this.#base}.${subject}` });
  }

  /** Adds a message without content. */
  async touch(subject: string): Promise<void> {
    await this.#send(subject, Buffer.alloc(0), {});
  }

  async has(subject: string): Promise<boolean> {
    const query = { last_by_subj: `${this.#base}.${subject}` };
    return (await unlessCode(jetStreamCodes.noMessage, this.#call("STREAM.MSG.GET", query))) !== undefined;
  }

  /** Whether a subject still ends with this message. Unlike `last`, it downloads no message while nothing has changed. */
  async endsWith(subject: string, sequence: number): Promise<boolean> {
    const filter = `${this.#base}.${subject}`;
    const { state } = await this.#call<StreamInfo>("STREAM.INFO", { subjects_filter: filter });
    if (Object.keys(state.subjects ?? {}).length === 0 || state.last_seq < sequence) return false;

    return state.last_seq === sequence || !(await this.next(subject, sequence + 1));
  }

  at(sequence: number): Promise<StoredMessage<Head> | undefined> {
    return this.#get({ seq: sequence });
  }

  /** The first message of a subject from a sequence on. */
  next(subject: string, from: number): Promise<StoredMessage<Head> | undefined> {
    return this.#get({ seq: from, next_by_subj: `${this.#base}.${subject}` });
  }

  /** The messages of a subject from one sequence up to another one, or somewhat further. */
  async range(subject: string, from: number, until: number): Promise<StoredMessage<Head>[]> {
    const search = new RangeSearch({ from, until }, (sequence) => this.next(subject, sequence));
    await search.read(SINGLE_READS_MAX);

    // The consumer begins with the first message, although that was read already. If it begins in the middle of a subject, a server
    // before 2.9.15 can count all pending messages again for each one that it delivers.
    const [first] = search.messages();
    if (first !== undefined && !search.isComplete)
      search.add(await this.#consume(`${this.#base}.${subject}`, first.sequence));

    // A consumer may be refused, or run on a replica that is behind, so single reads fetch what it leaves out.
    await search.read();
    return search.messages();
  }

  /** The subjects that have messages. */
  async subjects(): Promise<string[]> {
    const { state } = await this.#call<StreamInfo>("STREAM.INFO", { subjects_filter: ">" });
    return Object.keys(state.subjects ?? {}).map((subject) => subject.slice(this.#base.length + 1));
  }

  /** Some subjects from a sequence on, for a stream that has too many for `subjects`. They belong to the epoch of this link. */
  async scan(request: ScanRequest): Promise<Scanned> {
    await this.synchronize();
    const info = await this.#infos.add(null);

    const scanned = await new SubjectScan(this.#client, info, this.#base, request).run();
    await this.requireSameEpoch();
    return scanned;
  }

  /** Does nothing if the message is gone. */
  async remove(sequence: number): Promise<void> {
    await unlessCode(
      jetStreamCodes.noMessage,
      this.#call("STREAM.MSG.DELETE", { seq: sequence, no_erase: true }),
    );
  }

  async removeBefore(subject: string, sequence: number): Promise<void> {
    await this.#call("STREAM.PURGE", { filter: `${this.#base}.${subject}`, seq: sequence });
  }

  async removeAll(subject: string): Promise<void> {
    await this.#call("STREAM.PURGE", { filter: `${this.#base}.${subject}` });
  }

  #call<Answer>(name: string, body: object): Promise<Answer> {
    return callApi(this.#client, `${name}.${this.#name}`, body);
  }

  #encode(head: Head, body: string | Uint8Array): Buffer {
    const bytes = joinHeadAndBody(head, typeof body === "string" ? Buffer.from(body) : body);
    if (bytes.length <= this.messageBytesMax) return bytes;
    throw new RangeError(`a message of ${bytes.length} bytes is too large for NATS; raise max_payload`);
  }

  async #send(
    subject: string,
    bytes: Buffer,
    fields: Readonly<Record<string, string>>,
  ): Promise<Acknowledgement> {
    const options: RequestOptions = { timeout: SERVER_TIMEOUT_MS };
    for (const [name, value] of Object.entries(fields)) {
      options.headers ??= this.#client.createHeaders();
      options.headers.set(name, value);
    }

    for (let attempt = 1; ; attempt++) {
      try {
        return answerOf(await this.#client.connection.request(`${this.#base}.${subject}`, bytes, options));
      } catch (cause) {
        // No server has received such a message, so it can be sent again.
        const hadNoResponders = Object(cause).isNoResponders?.() === true;
        if (!hadNoResponders || attempt === NO_LEADER.attempts) throw cause;
      }

      await pause(NO_LEADER.pauseMs);
    }
  }

  /** Asks the leader. The faster "direct get" would also let replicas answer. */
  async #get(query: object): Promise<StoredMessage<Head> | undefined> {
    const request = this.#call<{ message: { seq: number; time: string; data: string } }>(
      "STREAM.MSG.GET",
      query,
    );
    const found = await unlessCode(jetStreamCodes.noMessage, request);
    if (found === undefined) return undefined;

    const { seq, time, data } = found.message;
    return decode(seq, Date.parse(time), Buffer.from(data, "base64"));
  }

  async #consume(filter: string, from: number): Promise<StoredMessage<Head>[]> {
    const consumer = await Consumer.create(this.#client, this.#name, from, { filter_subject: filter });
    if (consumer === undefined) return [];

    const { num_pending } = consumer.info;
    const messages: StoredMessage<Head>[] = [];

    while (messages.length < num_pending) {
      const pulled = await consumer.pull(num_pending - messages.length);
      for (const { sequence, storedAtMs, data } of pulled.messages)
        messages.push(decode(sequence, storedAtMs, Buffer.from(data)));
      if (pulled.end !== "more") break;
    }

    consumer.remove();
    return messages;
  }
}
