import assert from "node:assert";
import { jetStreamCodes, unlessCode } from "../connection/nats-errors.js";
import { Consumer } from "./consumer.js";
import { type Client, callApi, type StreamInfo } from "./jetstream-api.js";

/** The server loads each message to tell its subject, so the limit of a scan is a time, well below that of a request. */
const SCAN_MS = 1_000;

/** Each further pull is twice as large, so that few messages are loaded in vain. */
const FIRST_PULL = 128;

export interface ScanRequest {
  /** A sequence. */
  readonly from: number;
  /** The scan stops when it has this many wanted subjects. */
  readonly limit: number;
  isWanted(subject: string): boolean;
}

export interface Scanned {
  readonly subjects: readonly string[];
  /** The sequence at which to go on. Undefined: at some moment of the scan, the stream had no further message. */
  readonly next: number | undefined;
  /** That of the stream, before the scan. */
  readonly lastSequence: number;
}

/** Reads subjects in the order of a stream. A scan passes at least one message, or finds the end. */
export class SubjectScan {
  readonly #client: Client;
  readonly #stream: StreamInfo;
  readonly #base: string;
  readonly #request: ScanRequest;
  readonly #subjects = new Set<string>();
  readonly #untilMs = performance.now() + SCAN_MS;
  #next: number;

  /** `stream` is what the leader has just answered. */
  constructor(client: Client, stream: StreamInfo, base: string, request: ScanRequest) {
    this.#client = client;
    this.#stream = stream;
    this.#base = base;
    this.#request = request;
    this.#next = request.from;
  }

  async run(): Promise<Scanned> {
    const lastSequence = this.#stream.state.last_seq;
    const isAtEnd = this.#next > lastSequence || (await this.#consume()) || (await this.#askLeader());

    return { subjects: [...this.#subjects], next: isAtEnd ? undefined : this.#next, lastSequence };
  }

  /** Resolves with true if it has certainly found the end. */
  async #consume(): Promise<boolean> {
    const consumer = await Consumer.create(this.#client, this.#stream.config.name, this.#next, {
      headers_only: true,
    });
    if (consumer === undefined) return false;

    try {
      for (let count = FIRST_PULL; this.#wantsMore(); count *= 2) {
        const { messages, end } = await consumer.pull(count, this.#untilMs);

        for (const { subject, sequence } of messages) {
          if (this.#isFull()) return false;
          // A replica that does not have the first sequence yet begins earlier.
          if (sequence >= this.#next) this.#pass(subject, sequence);
        }
        if (end !== "more") return end === "drained" && this.#isUpToDate(consumer);
      }
      return false;
    } finally {
      consumer.remove();
    }
  }

  /** A replica that is catching up can lack both a replaced message and its successor. */
  #isUpToDate({ info }: Consumer): boolean {
    const { state, cluster } = this.#stream;
    const replica = cluster?.replicas?.find(({ name }) => name === info.cluster?.leader);
    return this.#next > state.last_seq && (replica === undefined || replica.current);
  }

  /** Single reads go on if a consumer was refused, silent or behind. Resolves with true at the end. */
  async #askLeader(): Promise<boolean> {
    while (this.#wantsMore()) {
      const reading = callApi<{ message: { subject: string; seq: number } }>(
        this.#client,
        `STREAM.MSG.GET.${this.#stream.config.name}`,
        { seq: this.#next, next_by_subj: ">" },
      );
      const found = await unlessCode(jetStreamCodes.noMessage, reading);
      if (found === undefined) return true;

      this.#pass(found.message.subject, found.message.seq);
    }
    return false;
  }

  #pass(fullSubject: string, sequence: number): void {
    assert(fullSubject.startsWith(this.#base), "NATS delivered a message under a different subject");
    const subject = fullSubject.slice(this.#base.length + 1);

    if (this.#request.isWanted(subject)) this.#subjects.add(subject);
    this.#next = sequence + 1;
  }

  #isFull(): boolean {
    return this.#subjects.size >= this.#request.limit;
  }

  #wantsMore(): boolean {
    const hasMoved = this.#next > this.#request.from;
    return !hasMoved || (!this.#isFull() && performance.now() < this.#untilMs);
  }
}
