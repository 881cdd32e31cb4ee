import type { PubSub, Subscriber } from "../channels/delivery/pubsub.js";
import type { Clock } from "../shared/clock.js";
import { textHash } from "../shared/text-hash.js";
import type { OutboxMessage } from "./outbox-relay.js";

const TOPIC = "phx_outbox";

/** At least this many sent messages are remembered: several batches. */
const SENT_MIN = 2_000;

/** A broker lists a node only at its next announcement, which is due within this time. */
const ANNOUNCED_MS = 1_500;

/** What the readers of an outbox tell each other through the engine. */
interface Notice {
  readonly reader: string;
  readonly node: string;
  readonly wantsAnswer?: boolean;
  /** Keys of messages that were broadcast without the history. */
  readonly sent?: readonly string[];
}

function keyOf({ id, topic }: OutboxMessage): string {
  return `${id} ${textHash(topic)}`;
}

/** The readers that this node's engine reaches, and the messages that they or this node have sent lately. */
export class OutboxPeers implements Subscriber {
  readonly #pubsub: PubSub;
  readonly #readerId: string;
  readonly #clock: Clock;
  /** By reader: its node, and when that was first heard. Monotonic. */
  readonly #readers = new Map<string, { readonly node: string; readonly sinceMs: number }>();
  #sent = new Set<string>();
  #sentEarlier = new Set<string>();
  /** The keys of the latest turn that has broadcast without the history. */
  #notice: string[] = [];
  #isNoticeDue = false;
  #unwatch = (): void => {};

  constructor(pubsub: PubSub, readerId: string, clock: Clock) {
    this.#pubsub = pubsub;
    this.#clock = clock;
    this.#readerId = readerId;
  }

  async start(): Promise<void> {
    const pubsub = this.#pubsub;
    this.#unwatch = pubsub.watch((event) => {
      // A node that a broker has lost returns to the same broker. The two sides of a split mesh both go on.
      if (event.type === "node_down" && pubsub.engine === "mesh") this.#forget(event.node);
      if (event.type === "node_up" || event.type === "engine_up")
        this.#tell({ wantsAnswer: true, sent: this.#notice });
    });

    await pubsub.subscribe(TOPIC, this);
    this.ask();
  }

  stop(): void {
    this.#unwatch();
    this.#pubsub.unsubscribe(TOPIC, this);
  }

  /** The other nodes. A new node must know them at once: two nodes that relay in turns can overtake each other. */
  nodes(): readonly string[] {
    const nodes = new Set(this.#pubsub.nodes());
    const recentMs = this.#clock.monotonic() - ANNOUNCED_MS;

    for (const { node, sinceMs } of this.#readers.values()) if (sinceMs > recentMs) nodes.add(node);
    return [...nodes];
  }

  reaches(readerId: string): boolean {
    return this.#readers.has(readerId);
  }

  ask(): void {
    this.#tell({ wantsAnswer: true });
  }

  wasSent(message: OutboxMessage): boolean {
    const key = keyOf(message);
    return this.#sent.has(key) || this.#sentEarlier.has(key);
  }

  noteSent(message: OutboxMessage): void {
    this.#remember(keyOf(message));
  }

  /** If this node loses its connection before it has deleted the message, any reader may be the next to find it. */
  tellSent(message: OutboxMessage): void {
    if (this.#readers.size === 0) return;

    if (!this.#isNoticeDue) {
      this.#isNoticeDue = true;
      this.#notice = [];
      queueMicrotask(() => {
        this.#isNoticeDue = false;
        this.#tell({ sent: this.#notice });
      });
    }
    this.#notice.push(keyOf(message));
  }

  receive({ payload }: { readonly payload: unknown }): void {
    // Only nodes can publish on this topic.
    const { reader, node, wantsAnswer, sent = [] } = payload as Notice;
    if (!this.#readers.has(reader)) this.#readers.set(reader, { node, sinceMs: this.#clock.monotonic() });
    for (const key of sent) this.#remember(key);

    if (wantsAnswer) this.#tell({ sent: this.#notice });
  }

  #remember(key: string): void {
    if (this.#sent.size >= SENT_MIN) [this.#sentEarlier, this.#sent] = [this.#sent, new Set()];
    this.#sent.add(key);
  }

  #forget(node: string): void {
    for (const [reader, known] of this.#readers) if (known.node === node) this.#readers.delete(reader);
  }

  #tell(fields: Pick<Notice, "wantsAnswer" | "sent">): void {
    const notice: Notice = { reader: this.#readerId, node: this.#pubsub.nodeName, ...fields };
    this.#pubsub.sendToOthers(TOPIC, "notice", notice);
  }
}
