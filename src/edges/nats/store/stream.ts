import { setTimeout as pause } from "node:timers/promises";
import type { Msg, MsgHdrs, NatsConnection } from "@nats-io/transport-node";
import { Batcher } from "../../servers/batcher.js";
import { SERVER_TIMEOUT_MS } from "../../servers/server-connection.js";
import { type HeadAndBody, joinHeadAndBody, splitHeadAndBody } from "./head-and-body.js";

/** Codes of JetStream's errors. */
export const jetStreamCodes = {
  wrongSequence: [10071, 10164],
  noMessage: [10037, 10043, 10057],
  nameInUse: [10058],
  noStream: [10059],
  notClustered: [10074],
} as const;

/** A few messages are read one by one. For more, a consumer is worth its cost. */
const SINGLE_READS_MAX = 16;

/** One request to a consumer. */
const PULL = { batch: 2_000, max_bytes: 16_000_000, no_wait: true };

/** In a cluster, nobody takes the messages of a stream for a moment after it was created, and after its leader has changed. */
const NO_LEADER = { attempts: 10, pauseMs: 200 };

export const NANOSECONDS_PER_MS = 1_000_000;

/** An error that JetStream has answered with. */
export class JetStreamError extends Error {
  readonly code: number;

  constructor({ err_code, description }: { readonly err_code: number; readonly description: string }) {
    super(`JetStream: ${description}`);
    this.code = err_code;
  }
}

/** Resolves with undefined in place of an error with one of these codes. */
export async function unlessCode<Result>(
  codes: readonly number[],
  request: Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await request;
  } catch (cause) {
    if (cause instanceof JetStreamError && codes.includes(cause.code)) return undefined;
    throw cause;
  }
}

/** What this store needs of the client library. */
export interface Client {
  readonly connection: NatsConnection;
  readonly isVersion2_9: boolean;
  readonly createHeaders: () => MsgHdrs;
  readonly createInbox: () => string;
}

interface Acknowledgement {
  readonly seq: number;
  readonly duplicate?: boolean;
}

function answerOf<Answer>(reply: Msg): Answer {
  const answer = reply.json<Answer & { readonly error?: ConstructorParameters<typeof JetStreamError>[0] }>();
  if (answer.error !== undefined) throw new JetStreamError(answer.error);
  return answer;
}

/** Calls the API of JetStream, which is JSON over requests. */
export async function callApi<Answer>(
  { connection }: Client,
  name: string,
  body: object = {},
): Promise<Answer> {
  const options = { timeout: SERVER_TIMEOUT_MS };
  return answerOf(await connection.request(`$JS.API.${name}`, JSON.stringify(body), options));
}

/** A message of the store. */
export interface StreamMessage<Head> extends HeadAndBody<Head> {
  /** Its number in the stream. */
  readonly sequence: number;
}

function decode<Head>(sequence: number, bytes: Buffer): StreamMessage<Head> {
  const { head, body } = splitHeadAndBody<Head>(bytes);
  return { sequence, head, body };
}

/** The sequence in the subject for acknowledgements: `$JS.ACK.[domain.account.]stream.consumer.deliveries.sequence.…`. */
function sequenceOf({ reply = "" }: Msg): number {
  const tokens = reply.split(".");
  return Number(tokens[tokens.length === 9 ? 5 : 7]);
}

/** One stream, over one connection. Subjects are given without the part that all subjects of the stream share. */
export class Stream<Head> {
  readonly #client: Client;
  readonly #name: string;
  readonly #base: string;
  readonly #isReplicated: boolean;
  readonly #barriers = new Batcher(async (callers: readonly null[]) => {
    await this.#send("barrier", Buffer.alloc(0), {});
    return callers;
  });

  constructor(client: Client, name: string, base: string, isReplicated: boolean) {
    this.#client = client;
    this.#name = name;
    this.#base = base;
    this.#isReplicated = isReplicated;
  }

  /** The largest message that the server accepts, without a margin for headers. */
  get messageBytesMax(): number {
    return (this.#client.connection.info?.max_payload ?? Number.POSITIVE_INFINITY) - 256;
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

  last(subject: string): Promise<StreamMessage<Head> | undefined> {
    return this.#get({ last_by_subj: `${this.#base}.${subject}` });
  }

  at(sequence: number): Promise<StreamMessage<Head> | undefined> {
    return this.#get({ seq: sequence });
  }

  /** The messages of a subject from one sequence up to another one, or somewhat further. */
  async range(subject: string, from: number, until: number): Promise<StreamMessage<Head>[]> {
    const filter = `${this.#base}.${subject}`;
    let messages: StreamMessage<Head>[] = [];
    const nextSequence = () => (messages.at(-1)?.sequence ?? from - 1) + 1;

    for (let reads = 0; nextSequence() <= until; reads++) {
      // A consumer may run on a replica that is behind, so single reads fetch what it leaves out.
      if (reads === SINGLE_READS_MAX) messages = messages.concat(await this.#consume(filter, nextSequence()));

      const next = await this.#get({ seq: nextSequence(), next_by_subj: filter });
      if (next === undefined) break;
      messages.push(next);
    }
    return messages;
  }

  /** The subjects that have messages. */
  async subjects(): Promise<string[]> {
    const { state } = await this.#call<{ state: { subjects?: object } }>("STREAM.INFO", {
      subjects_filter: ">",
    });
    return Object.keys(state.subjects ?? {}).map((subject) => subject.slice(this.#base.length + 1));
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
  async #get(query: object): Promise<StreamMessage<Head> | undefined> {
    const request = this.#call<{ message: { seq: number; data: string } }>("STREAM.MSG.GET", query);
    const found = await unlessCode(jetStreamCodes.noMessage, request);
    return found && decode(found.message.seq, Buffer.from(found.message.data, "base64"));
  }

  async #consume(filter: string, from: number): Promise<StreamMessage<Head>[]> {
    const { name, num_pending } = await this.#call<{ name: string; num_pending: number }>("CONSUMER.CREATE", {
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
    const consumer = `${this.#name}.${name}`;
    const messages: StreamMessage<Head>[] = [];

    while (messages.length < num_pending) {
      const pulled = await this.#pull(consumer, Math.min(PULL.batch, num_pending - messages.length));
      if (pulled.length === 0) break;
      messages.push(...pulled);
    }

    // If this fails, the server removes the consumer after `inactive_threshold`.
    callApi(this.#client, `CONSUMER.DELETE.${consumer}`).catch(() => {});
    return messages;
  }

  async #pull(consumer: string, batch: number): Promise<StreamMessage<Head>[]> {
    const { connection, createInbox } = this.#client;
    const reply = createInbox();
    const subscription = connection.subscribe(reply, { max: batch });
    connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${consumer}`, JSON.stringify({ ...PULL, batch }), {
      reply,
    });

    const messages: StreamMessage<Head>[] = [];
    for await (const message of subscription) {
      // An empty message has a status, such as "no messages".
      if (message.data.length === 0) break;
      messages.push(decode(sequenceOf(message), Buffer.from(message.data)));
    }

    subscription.unsubscribe();
    return messages;
  }
}
