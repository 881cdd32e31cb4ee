import type { Cancel } from "../shared/clock.js";
import { eraseTopic } from "./erase-topic.js";
import { parseSince, type Resumed } from "./log/replay.js";
import type { HistoryListener, HistoryStore, KeptMessage } from "./store.js";
import { type SearchContext, StorelessNodeSearch } from "./storeless-node-search.js";

/** How long the handover goes on after the last status of a node without a store: as long as its clients usually stay offline. */
const LINGER_MS = 120_000;

const EVERYTHING = `-${Number.MAX_SAFE_INTEGER}`;

export interface HandoverContext extends SearchContext {
  /** Creates the history of the engine, which the nodes without a store use. */
  readonly createEngineHistory: (
    listener: Pick<HistoryListener, "deliver" | "missed" | "isUnused">,
  ) => Promise<HistoryStore>;
}

/**
 * The history of a store, during the deploy that adds the store. Nodes without a store still use the history of the engine. While
 * there are any, this node passes messages between the two histories. Both ignore an id that they have, so no message comes back.
 *
 * Clients of this node only ever get the messages and positions of the store.
 */
export class HistoryHandover implements HistoryStore {
  readonly #store: HistoryStore;
  readonly #context: HandoverContext;
  #engine: HistoryStore | undefined = undefined;
  /** The open topics, each with a promise for the last message that is on its way from the engine to the store. */
  readonly #topics = new Map<string, Promise<void> | undefined>();
  /** Undefined while there is no handover. */
  #cancelEnd: Cancel | undefined = undefined;
  readonly #search: StorelessNodeSearch;

  constructor(store: HistoryStore, context: HandoverContext) {
    this.#store = store;
    this.#context = context;
    this.#search = new StorelessNodeSearch(store.handoverMark, context, {
      onStorelessNode: () => this.#onStorelessNode(),
      hasStorelessNodes: () => this.#cancelEnd !== undefined,
    });
  }

  /** Call it when the engine has started. */
  async start(): Promise<void> {
    this.#search.start();

    // It stays idle while all nodes have a store. Were it created later, the others would take this node for one without history.
    this.#engine = await this.#context.createEngineHistory({
      deliver: (topic, message) => queueMicrotask(() => this.#passToStore(topic, message)),
      missed: () => {},
      isUnused: () => this.#cancelEnd === undefined,
    });
  }

  get isReady(): boolean {
    return this.#search.isDone;
  }

  get bytes(): number {
    return this.#store.bytes + (this.#engine?.bytes ?? 0);
  }

  open(topic: string): void {
    this.#topics.set(topic, undefined);
    this.#store.open(topic);
    this.#oldHistory?.open(topic);
  }

  close(topic: string): void {
    this.#topics.delete(topic);
    this.#store.close(topic);
    this.#oldHistory?.close(topic);
  }

  async append(topic: string, message: KeptMessage): Promise<void> {
    await this.#search.done;
    await this.#store.append(topic, message);
    await this.#oldHistory?.append(topic, message);
  }

  async resume(topic: string, since?: string): Promise<void> {
    await this.#search.done;
    await this.#store.resume(topic, since);

    const old = this.#oldHistory;
    if (old === undefined) return;

    const isOfStore = this.#store.replay(topic, since).recovered;
    await old.resume(topic, isOfStore ? undefined : since);
    await this.#topics.get(topic);
  }

  replay(topic: string, since?: string): Resumed {
    const stored = this.#store.replay(topic, since);
    const old = this.#oldHistory;
    if (old === undefined || typeof parseSince(since) !== "object") return stored;

    const oldIds = old.replay(topic, EVERYTHING).messages.map(({ id }) => id);
    if (stored.recovered) return { ...stored, recovered: !this.#mayLackOldMessages(topic, stored, oldIds) };

    const missedOnStorelessNode = old.replay(topic, since);
    if (!missedOnStorelessNode.recovered) return stored;

    // The client comes from a node without a store. It is told, and must not get again what it has received there.
    const received = new Set(oldIds.slice(0, oldIds.length - missedOnStorelessNode.messages.length));
    const messages = stored.messages.filter(({ id }) => !received.has(id));
    const { position: end } = this.#store.replay(topic);
    const last = messages.pop();

    if (last === undefined) return { recovered: false, messages: [], position: end };
    return { ...stored, messages: [...messages, { ...last, position: end }] };
  }

  has(topic: string, id: string): boolean {
    return this.#store.has?.(topic, id) === true;
  }

  async erase(topic: string): Promise<void> {
    await this.#search.done;

    // The engine comes first, because its messages are passed to the store.
    const old = this.#oldHistory;
    if (old !== undefined) await eraseTopic(old, topic);
    await eraseTopic(this.#store, topic);
  }

  async stop(): Promise<void> {
    this.#search.stop();
    this.#cancelEnd?.();
    await Promise.all([this.#store.stop(), this.#engine?.stop()]);
  }

  /** The history of the engine, during a handover. */
  get #oldHistory(): HistoryStore | undefined {
    return this.#cancelEnd === undefined ? undefined : this.#engine;
  }

  /** A message of a node without a store reaches the store only if a node with one has its topic open. */
  #mayLackOldMessages(topic: string, stored: Resumed, oldIds: readonly string[]): boolean {
    const missed = new Set(stored.messages.map(({ id }) => id));
    const lastReceived = oldIds.findLastIndex((id) => this.has(topic, id) && !missed.has(id));
    return oldIds.slice(lastReceived + 1).some((id) => !missed.has(id));
  }

  #onStorelessNode(): void {
    const { clock, logger } = this.#context;

    if (this.#cancelEnd === undefined) {
      logger.info("history handover began, because some nodes have no store");
      for (const topic of this.#topics.keys()) this.#engine?.open(topic);
      this.#search.updateFlag();
    }

    this.#cancelEnd?.();
    this.#cancelEnd = clock.after(LINGER_MS, () => {
      logger.info("history handover ended");
      for (const topic of this.#topics.keys()) this.#engine?.close(topic);
      this.#cancelEnd = undefined;
      this.#search.updateFlag();
    });
  }

  #passToStore(topic: string, message: KeptMessage): void {
    if (!this.#topics.has(topic) || this.has(topic, message.id)) return;

    const passed = this.#store.append(topic, message).catch((cause: unknown) => {
      this.#context.logger.error("message of a node without store not kept", { topic, error: String(cause) });
    });
    this.#topics.set(topic, passed);
  }
}
