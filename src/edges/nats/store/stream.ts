import { setTimeout as pause } from "node:timers/promises";
import type { Msg } from "@nats-io/transport-node";
import { Batcher } from "../../servers/batcher.js";
import { SERVER_TIMEOUT_MS } from "../../servers/server-connection.js";
import { jetStreamCodes, meaningOf, unlessCode } from "../connection/nats-errors.js";
import type { SubjectPage } from "./all-subjects.js";
import { type HeadAndBody, joinHeadAndBody, splitHeadAndBody } from "./head-and-body.js";
import {
  answerOf,
  type Client,
  callApi,
  NANOSECONDS_PER_MS,
  type StreamConfig,
  type StreamInfo,
} from "./jetstream-api.js";
import { RangeSearch } from "./range-search.js";
import { placeOf } from "./stream-place.js";

/** A few messages are read with a request each. For more, a consumer is worth its cost. */
const SINGLE_READS_MAX = 16;

/** A larger message is not downloaded again only to see whether it is still the last one: two small requests cost less. */
export const REREAD_BYTES_MAX = 2_048;

/** One request to a consumer. */
const PULL = { batch: 20_000, max_bytes: 16_000_000, no_wait: true };

/** A server may leave a request to a consumer without an end if its messages are deleted meanwhile. Single reads then go on. */
const PULL_SILENCE_MS = 500;

/** In a cluster, nobody takes the messages of a stream for a moment after it was created, and after its leader has changed. */
const NO_LEADER = { attempts: 10, pauseMs: 200 };

/** The most that a subject adds to an answer, beside the part that all subjects share. */
const SUBJECT_BYTES_MAX = 220;

interface Consumer {
  readonly name: string;
  readonly num_pending: number;
  /** `max_batch` is set if the server limits the messages of one request. */
  readonly config: { readonly max_batch?: number };
}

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

/** The subject for acknowledgements is `$JS.ACK.[domain.account.]stream.consumer.deliveries.sequence.number.time.…`. */
function decodePulled<Head>({ reply = "", data }: Msg): StoredMessage<Head> {
  const tokens = reply.split(".");
  const [sequence, , nanoseconds] = tokens.slice(tokens.length === 9 ? 5 : 7);
  return decode(Number(sequence), Number(nanoseconds) / NANOSECONDS_PER_MS, Buffer.from(data));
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
   * Rejects if the stream has another epoch than when it was opened: it was deleted and created again, or marked as restored. That counts
   * as away, so the next link knows the new epoch, and nothing that this one has learned.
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

    const { firstUnread } = search;
    if (firstUnread !== undefined) search.add(await this.#consume(`${this.#base}.${subject}`, firstUnread));

    // A consumer may be refused, or run on a replica that is behind, so single reads fetch what it leaves out.
    await search.read();
    return search.messages();
  }

  /** The subjects that have messages. */
  async subjects(): Promise<string[]> {
    const { state } = await this.#call<StreamInfo>("STREAM.INFO", { subjects_filter: ">" });
    return Object.keys(state.subjects ?? {}).map((subject) => subject.slice(this.#base.length + 1));
  }

  /** Like `subjects`, for a stream that may have more than one answer holds. */
  async subjectPage(filter: string, offset: number): Promise<SubjectPage> {
    await this.#requireSubjectsFit();

    const query = { subjects_filter: `${this.#base}.${filter}`, offset };
    const { state, total = 0 } = await this.#call<StreamInfo & { total?: number }>("STREAM.INFO", query);

    const subjects = Object.keys(state.subjects ?? {}).map((subject) => subject.slice(this.#base.length + 1));
    return { subjects, total };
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

  /** An answer above `max_payload` closes a leaf connection for all of its users, and JetStream cannot be asked for fewer subjects. */
  async #requireSubjectsFit(): Promise<void> {
    const server = this.#client.connection.info;
    const info = await this.#call<StreamInfo & { state: { num_subjects?: number } }>("STREAM.INFO", {});
    if (server === undefined || placeOf(info, server) !== "hub") return;

    const bytes = (info.state.num_subjects ?? 0) * (this.#base.length + SUBJECT_BYTES_MAX);
    if (bytes <= this.messageBytesMax) return;
    throw new RangeError(
      `the stream ${this.#name} is too large to list through a leaf node; connect to the hub`,
    );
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
    const headers = this.#client.createHeaders();
    for (const [name, value] of Object.entries(fields)) headers.set(name, value);

    const options = { headers, timeout: SERVER_TIMEOUT_MS };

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

  /** Resolves with undefined if the account allows no further consumer. */
  async #createConsumer(filter: string, from: number): Promise<Consumer | undefined> {
    const creating = this.#call<Consumer>("CONSUMER.CREATE", {
      stream_name: this.#name,
      config: {
        filter_subject: filter,
        deliver_policy: "by_start_sequence",
        opt_start_seq: from,
        ack_policy: "none",
        num_replicas: 1,
        mem_storage: true,
        inactive_threshold: SERVER_TIMEOUT_MS * NANOSECONDS_PER_MS,
      },
    });

    return creating.catch((cause: unknown) => {
      if (meaningOf(cause) === "away") throw cause;
      return undefined;
    });
  }

  async #consume(filter: string, from: number): Promise<StoredMessage<Head>[]> {
    const beganAtMs = performance.now();
    const created = await this.#createConsumer(filter, from);
    if (created === undefined) return [];

    const roundTripMs = performance.now() - beganAtMs;
    const { name, num_pending, config } = created;
    const batchMax = Math.min(PULL.batch, config.max_batch ?? PULL.batch);
    const consumer = `${this.#name}.${name}`;
    const messages: StoredMessage<Head>[] = [];

    while (messages.length < num_pending) {
      const batch = Math.min(batchMax, num_pending - messages.length);
      const pulled = await this.#pull(consumer, batch, roundTripMs + PULL_SILENCE_MS);
      messages.push(...pulled.messages);
      // After a silence, the next pull could skip what was on its way.
      if (pulled.messages.length === 0 || pulled.wasSilent) break;
    }

    // If this fails, the server removes the consumer after `inactive_threshold`.
    callApi(this.#client, `CONSUMER.DELETE.${consumer}`).catch(() => {});
    return messages;
  }

  async #pull(
    consumer: string,
    batch: number,
    silenceMs: number,
  ): Promise<{ messages: StoredMessage<Head>[]; wasSilent: boolean }> {
    const { connection, createInbox } = this.#client;
    const reply = createInbox();
    const subscription = connection.subscribe(reply, { max: batch });
    connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${consumer}`, JSON.stringify({ ...PULL, batch }), {
      reply,
    });

    const messages: StoredMessage<Head>[] = [];
    let wasSilent = false;
    const silence = setTimeout(() => {
      wasSilent = true;
      subscription.unsubscribe();
    }, silenceMs);

    for await (const message of subscription) {
      silence.refresh();
      // An empty message has a status, such as "no messages".
      if (message.data.length === 0) break;
      messages.push(decodePulled(message));
    }

    clearTimeout(silence);
    subscription.unsubscribe();
    return { messages, wasSilent };
  }
}
