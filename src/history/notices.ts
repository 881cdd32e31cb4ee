import type { PubSub, Subscriber } from "../channels/delivery/pubsub.js";
import type { StoreHistoryHost } from "../rooms/store.js";

/** Begins the topics on which the histories of the nodes tell each other of new messages. */
const NOTICE_PREFIX = "phx_history:";

/** The messages between the histories of the nodes. The store opens before the engine, so early subscriptions wait for `start`. */
export class Notices {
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
