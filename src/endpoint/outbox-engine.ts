import type { PubSubAdapter, PubSubEvent, PubSubHost } from "../cluster/pubsub-adapter.js";
import { plainMessageOf, SimurghError, StoreUnreachableError } from "../shared/errors.js";

/** After this time on a connection, a node has heard all others. */
const HEARD_ALL_MS = 5_000;

/**
 * The engine of a node that has named none: the outbox's database if that allows it, and otherwise `local`. While the node is alone, it
 * behaves like `local` either way: it stays healthy during an outage, and its broadcasts don't go through the database.
 */
export class OutboxEngine implements PubSubAdapter {
  /** Set it before `start`. */
  offered: PubSubAdapter | undefined = undefined;
  /** Whether `start` rejects if the offered engine fails. The instances would miss each other's broadcasts until their next restart. */
  isRequired = false;
  #current: PubSubAdapter;
  /** Undefined once the engine is chosen. */
  #earlyTopics: Set<string> | undefined = new Set();
  /** Includes those that were there when the connection was lost. */
  readonly #others = new Set<string>();
  #isConnected = true;
  #hasHeardAll = false;
  #cancelWait = (): void => {};

  constructor(local: PubSubAdapter) {
    this.#current = local;
  }

  get engine(): string {
    return this.#current.engine;
  }

  get healthy(): boolean {
    return this.#current.healthy || (this.#earlyTopics === undefined && this.#others.size === 0);
  }

  async start(host: PubSubHost): Promise<void> {
    const local = this.#current;
    const topics = this.#earlyTopics ?? [];

    try {
      this.#current = this.offered ?? local;
      await this.#current.start({ ...host, changed: (event) => this.#onChanged(host, event) });
      this.#listenForOthers(host);
    } catch (cause) {
      const reason = plainMessageOf(cause);
      this.#current = local;
      if (this.isRequired) {
        const message = `the outbox's database can't link this instance to the others: ${reason}. To stay unlinked, pass pubsub: local()`;
        if (Object(cause).code === "engine_unreachable") throw new StoreUnreachableError(message, cause);
        throw new SimurghError("store_unusable", message, { cause });
      }

      // The messages of the outbox still reach each node, or a second node is refused.
      host.logger.warn("the outbox's database doesn't link this node", { reason });
      await local.start(host);
    }

    this.#earlyTopics = undefined;
    await Promise.all([...topics].map((topic) => this.#current.subscribe(topic)));
  }

  stop(): Promise<void> {
    this.#cancelWait();
    this.#earlyTopics = new Set();
    return this.#current.stop();
  }

  subscribe(topic: string): Promise<void> | undefined {
    if (this.#earlyTopics === undefined) return this.#current.subscribe(topic);

    this.#earlyTopics.add(topic);
    return undefined;
  }

  unsubscribe(topic: string): void {
    if (this.#earlyTopics === undefined) this.#current.unsubscribe(topic);
    else this.#earlyTopics.delete(topic);
  }

  publish(topic: string, data: Uint8Array): void {
    if (!this.#isAlone) this.#current.publish(topic, data);
  }

  publishCopy(topic: string, data: Uint8Array, needsIt: (node?: string) => boolean): void {
    if (!this.#isAlone) this.#current.publishCopy?.(topic, data, needsIt);
  }

  get #isAlone(): boolean {
    return this.#hasHeardAll && this.#others.size === 0;
  }

  nodes(): readonly string[] {
    return this.#current.nodes();
  }

  stats(): Readonly<Record<string, number>> {
    return this.#current.stats();
  }

  #onChanged(host: PubSubHost, event: PubSubEvent): void {
    if (event.type === "node_up") this.#others.add(event.node);
    if (event.type === "node_down" && this.#isConnected) this.#others.delete(event.node);
    if (event.type === "engine_down") this.#isConnected = false;
    if (event.type === "engine_up") {
      this.#others.clear();
      this.#listenForOthers(host);
    }

    host.changed(event);
  }

  #listenForOthers({ clock }: PubSubHost): void {
    this.#isConnected = true;
    this.#hasHeardAll = false;

    this.#cancelWait();
    this.#cancelWait = clock.after(HEARD_ALL_MS, () => {
      this.#hasHeardAll = true;
    });
  }
}
