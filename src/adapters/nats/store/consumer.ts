import type { Msg } from "@nats-io/transport-node";
import { SERVER_TIMEOUT_MS } from "../../shared/server-connection.js";
import { errorClassOf } from "../connection/nats-errors.js";
import { type Client, callApi, NANOSECONDS_PER_MS } from "./jetstream-api.js";

/** The limits of one request. */
const PULL = { batchMax: 20_000, bytesMax: 16_000_000 };

/** A server may leave a request without an end if its messages are deleted meanwhile. */
const PULL_SILENCE_MS = 500;

/** "No messages" and "request timeout": versions differ in how they end a request that does not wait. */
const DRAINED_CODES = [404, 408];

interface ConsumerInfo {
  readonly name: string;
  readonly num_pending: number;
  /** `max_batch` is set if the server limits the messages of one request. */
  readonly config: { readonly max_batch?: number; readonly headers_only?: boolean };
  readonly cluster?: { readonly leader?: string };
}

interface PulledMessage {
  readonly subject: string;
  readonly sequence: number;
  readonly storedAtMs: number;
  readonly data: Uint8Array;
}

interface Pulled {
  readonly messages: readonly PulledMessage[];
  /** "drained": the consumer's server had no further message. "stopped": nothing is known, and the consumer is of no more use. */
  readonly end: "more" | "drained" | "stopped";
}

/** A short-lived consumer, which reads a stream in order. It may run on a replica that is behind. */
export class Consumer {
  readonly info: ConsumerInfo;
  readonly #client: Client;
  readonly #name: string;
  readonly #silenceMs: number;
  #received = 0;

  /** Resolves with undefined if the account allows no further consumer. */
  static async create(
    client: Client,
    stream: string,
    from: number,
    selection: { readonly filter_subject: string } | { readonly headers_only: true },
  ): Promise<Consumer | undefined> {
    const beganAtMs = performance.now();
    const config = {
      ...selection,
      deliver_policy: "by_start_sequence",
      opt_start_seq: from,
      ack_policy: "none",
      num_replicas: 1,
      mem_storage: true,
      inactive_threshold: SERVER_TIMEOUT_MS * NANOSECONDS_PER_MS,
    };

    try {
      const info = await callApi<ConsumerInfo>(client, `CONSUMER.CREATE.${stream}`, {
        stream_name: stream,
        config,
      });
      return new Consumer(client, stream, info, performance.now() - beganAtMs);
    } catch (cause) {
      if (errorClassOf(cause) === "unreachable") throw cause;
      return undefined;
    }
  }

  private constructor(client: Client, stream: string, info: ConsumerInfo, roundTripMs: number) {
    this.info = info;
    this.#client = client;
    this.#name = `${stream}.${info.name}`;
    this.#silenceMs = roundTripMs + PULL_SILENCE_MS;
  }

  /** Up to `count` further messages, without a hole. It stops with the first message after `untilMs`, by `performance.now`. */
  async pull(count: number, untilMs = Number.POSITIVE_INFINITY): Promise<Pulled> {
    const { connection, createInbox } = this.#client;
    const { max_batch = PULL.batchMax, headers_only } = this.info.config;
    const batch = Math.min(count, max_batch, PULL.batchMax);
    const request = { batch, no_wait: true, max_bytes: headers_only ? undefined : PULL.bytesMax };

    const reply = createInbox();
    const subscription = connection.subscribe(reply, { max: batch });
    connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${this.#name}`, JSON.stringify(request), { reply });

    const messages: PulledMessage[] = [];
    const silence = setTimeout(() => subscription.unsubscribe(), this.#silenceMs);

    try {
      for await (const message of subscription) {
        silence.refresh();
        // Only a status has no subject for acknowledgements.
        if (!message.reply) return { messages, end: endOf(message, messages.length) };

        const pulled = decode(message);
        const followsLoss = pulled.number !== this.#received + 1;
        if (followsLoss) break;

        this.#received++;
        messages.push(pulled);
        if (performance.now() > untilMs) return { messages, end: "stopped" };
      }
      return { messages, end: messages.length === batch ? "more" : "stopped" };
    } finally {
      clearTimeout(silence);
      subscription.unsubscribe();
    }
  }

  remove(): void {
    // If this fails, the server removes the consumer after `inactive_threshold`.
    callApi(this.#client, `CONSUMER.DELETE.${this.#name}`).catch(() => {});
  }
}

function endOf(status: Msg, received: number): Pulled["end"] {
  // A server that answers at once has not looked into the stream, but at `num_pending`, which can be too low.
  if (received === 0) return "stopped";
  return DRAINED_CODES.includes(status.headers?.code ?? 0) ? "drained" : "more";
}

/** The subject for acknowledgements is `$JS.ACK.[domain.account.]stream.consumer.deliveries.sequence.number.time.…`. */
function decode({ subject, reply = "", data }: Msg): PulledMessage & { readonly number: number } {
  const tokens = reply.split(".");
  const [sequence, number, nanoseconds] = tokens.slice(tokens.length === 9 ? 5 : 7);
  const storedAtMs = Number(nanoseconds) / NANOSECONDS_PER_MS;
  return { subject, data, storedAtMs, sequence: Number(sequence), number: Number(number) };
}
