import type { PubSub, Subscriber } from "../channels/delivery/pubsub.js";
import type { HistoryLimits } from "../options/history-limits.js";
import type { Store, StoreHistoryHost } from "../rooms/store.js";
import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { Random } from "../shared/random.js";
import { HistoryHandover } from "./history-handover.js";
import type { HistoryListener, HistoryStore } from "./store.js";
import type { StorelessNodes } from "./storeless-node-search.js";

/** Begins the topics on which the histories of the nodes tell each other of new messages. */
const NOTICE_PREFIX = "phx_history:";

export interface StoreHistoryContext {
  readonly pubsub: PubSub;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly limits: HistoryLimits;
  readonly store: Store | undefined;
  /** Undefined for a single node. */
  readonly storelessNodes: () => StorelessNodes | undefined;
}

/** The history in the store of an endpoint. */
export interface OpenedHistory {
  readonly store: HistoryStore;
  /** Call it when the engine has started. */
  start(): Promise<void>;
}

/** Resolves with undefined if the store keeps no history. The engine need not have started. */
export async function openStoreHistory(
  context: StoreHistoryContext,
  listener: HistoryListener,
): Promise<OpenedHistory | undefined> {
  const { pubsub, clock, random, logger, limits, store } = context;
  const notices = new Notices(pubsub);
  const { publish, subscribe } = notices;
  const stored = await store?.history?.({ clock, random, logger, limits, listener, publish, subscribe });
  if (stored === undefined) return undefined;

  const storelessNodes = context.storelessNodes();
  if (storelessNodes === undefined || !pubsub.keepsHistory)
    return { store: stored, start: () => notices.start() };

  const handover = new HistoryHandover(stored, {
    clock,
    logger,
    storelessNodes,
    createEngineHistory: (own) => pubsub.createHistory({ ...listener, ...own }, limits),
  });

  const start = async () => void (await Promise.all([notices.start(), handover.start()]));
  return { store: handover, start };
}

/** The messages between the histories of the nodes. The store opens before the engine, so early subscriptions wait for `start`. */
class Notices {
  readonly #pubsub: PubSub;
  /** By subscriber, its topic. Undefined once the engine has started. */
  #early: Map<Subscriber, string> | undefined = new Map();

  constructor(pubsub: PubSub) {
    this.#pubsub = pubsub;
  }

  async start(): Promise<void> {
    const early = [...(this.#early ?? [])];
    this.#early = undefined;
    await Promise.all(early.map(([subscriber, topic]) => this.#pubsub.subscribe(topic, subscriber)));
  }

  readonly publish: StoreHistoryHost["publish"] = (channel, data) => {
    if (this.#early === undefined) this.#pubsub.sendToOthers(NOTICE_PREFIX + channel, "notice", data);
  };

  readonly subscribe: StoreHistoryHost["subscribe"] = (channel, receive) => {
    const topic = NOTICE_PREFIX + channel;
    const subscriber: Subscriber = {
      receive: ({ content }) => {
        if (typeof content !== "string") receive(content);
      },
    };
    const end = (): void => {
      this.#early?.delete(subscriber);
      this.#pubsub.unsubscribe(topic, subscriber);
    };

    if (this.#early === undefined) return { ready: this.#pubsub.subscribe(topic, subscriber), end };

    this.#early.set(subscriber, topic);
    return { ready: undefined, end };
  };
}
