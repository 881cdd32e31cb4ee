import type { StoreHistoryHost } from "../../../rooms/store.js";
import type { Cancel } from "../../../shared/clock.js";
import { randomText } from "../../../shared/random.js";
import { type Batch, fitting, listOf, type MessageList, messagesOf, type NewMessage } from "./batch.js";
import { ExpiringMap } from "./expiring-map.js";
import { joinHeadAndBody, splitHeadAndBody } from "./head-and-body.js";
import type { Placement, WriteRequest, Written } from "./topic-subjects.js";

/** How long a topic is busy after a batch. The next message of a quieter topic is written by its own node. */
const BUSY_MS = 2_000;

/** A node that does not reply within the first time gets no requests for the second, or until it is heard again. */
const REPLY_WAIT_MS = 500;
const SILENT_MS = 10_000;

/** Stays below the limit of the engine. A larger message is written by its own node. */
const REQUEST_BYTES_MAX = 65_536;

interface Request {
  readonly kind: "request";
  readonly from: string;
  readonly number: number;
  readonly subject: string;
  readonly knownSequence: number;
  readonly messages: MessageList;
}

interface Reply extends Written {
  readonly kind: "reply";
  readonly from: string;
  readonly number: number;
}

/** The node that writes a topic, and the last sequence of the topic that this node has heard of. */
interface Route {
  readonly writer: string;
  readonly sequence: number;
}

const NOTHING_WRITTEN: Written = { placements: [], sequence: 0 };

const writerSubjectOf = (node: string) => `writer.${node}`;

/**
 * Of the nodes that write one topic at the same moment, JetStream accepts one. The others must read and try again, and the winner is
 * ahead of them in the next round, too. So they send their messages to the winner, which writes them with its own.
 *
 * This only saves work: JetStream still decides which batch commits, and a node that gets no reply writes its messages itself.
 */
export class Forwarding {
  /** Names this node in its batches. The engine's incarnation cannot serve, because the store works with any engine. */
  readonly node: string;

  readonly #host: StoreHistoryHost;
  readonly #write: (subject: string, request: WriteRequest) => Promise<Written>;
  readonly #endSubscription: Cancel;
  /** By subject. */
  readonly #routes: ExpiringMap<Route>;
  readonly #silentNodes: ExpiringMap<true>;
  /** Ends the wait for a reply. By the number of the request. */
  readonly #unanswered = new Map<number, (written: Written) => void>();
  #lastNumber = 0;

  /** `write` handles the requests of other nodes. */
  constructor(host: StoreHistoryHost, write: (subject: string, request: WriteRequest) => Promise<Written>) {
    this.node = randomText(host.random, 9, "base64url");
    this.#host = host;
    this.#write = write;
    this.#routes = new ExpiringMap(host.clock, BUSY_MS);
    this.#silentNodes = new ExpiringMap(host.clock, SILENT_MS);

    const subscription = host.subscribe(writerSubjectOf(this.node), (data) => this.#receive(data));
    this.#endSubscription = () => subscription.end();
  }

  hasRoute(subject: string): boolean {
    const route = this.#routes.get(subject);
    return route !== undefined && this.#silentNodes.get(route.writer) === undefined;
  }

  /** Sends the next messages of a topic to the writer of its last batch, if that is another node and the topic is busy. */
  learnRoute(subject: string, { head: { writer, atMs }, sequence }: Batch, nowMs: number): void {
    const isBusy = nowMs - atMs < BUSY_MS;
    if (isBusy && writer !== undefined && writer !== this.node)
      this.#routes.set(subject, { writer, sequence });
  }

  /** Resolves with the placements of the first messages. If there are none, the route is gone, and the writer may have written some. */
  async forward(subject: string, messages: readonly NewMessage[]): Promise<readonly Placement[]> {
    const route = this.#routes.get(subject);
    const first = fitting(messages, REQUEST_BYTES_MAX);
    this.#routes.delete(subject);
    if (route === undefined || first.length === 0) return [];

    const { placements, sequence } = await this.#ask(route, subject, first);
    if (placements.length > 0) this.#routes.set(subject, { writer: route.writer, sequence });
    return placements;
  }

  close(): void {
    this.#endSubscription();
    for (const settle of this.#unanswered.values()) settle(NOTHING_WRITTEN);
  }

  #ask({ writer, sequence }: Route, subject: string, messages: readonly NewMessage[]): Promise<Written> {
    const number = ++this.#lastNumber;
    const request: Request = {
      kind: "request",
      from: this.node,
      number,
      subject,
      knownSequence: sequence,
      messages: listOf(messages),
    };

    return new Promise((resolve) => {
      const settle = (written: Written) => {
        cancelWait();
        this.#unanswered.delete(number);
        resolve(written);
      };
      const cancelWait = this.#host.clock.after(REPLY_WAIT_MS, () => {
        this.#silentNodes.set(writer, true);
        settle(NOTHING_WRITTEN);
      });

      this.#unanswered.set(number, settle);
      this.#host.publish(
        writerSubjectOf(writer),
        joinHeadAndBody(request, ...messages.map(({ data }) => data)),
      );
    });
  }

  #receive(data: Uint8Array): void {
    const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
    const { head, body } = splitHeadAndBody<Request | Reply>(bytes);
    this.#silentNodes.delete(head.from);

    if (head.kind === "request") void this.#answer(head, body);
    if (head.kind === "reply") this.#unanswered.get(head.number)?.(head);
  }

  async #answer({ from, number, subject, knownSequence, messages }: Request, body: Buffer): Promise<void> {
    const request = { messages: messagesOf(messages, body), knownSequence };
    // After a failure the sender writes the messages itself, and then reports what is wrong with the server.
    const written = await this.#write(subject, request).catch(() => NOTHING_WRITTEN);

    const reply: Reply = { kind: "reply", from: this.node, number, ...written };
    this.#host.publish(writerSubjectOf(from), joinHeadAndBody(reply));
  }
}
