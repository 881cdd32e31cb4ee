import type { Broadcast } from "../../src/channels/delivery/broadcast.js";
import type { Subscriber } from "../../src/channels/delivery/pubsub.js";
import type { Message } from "./delivery-checker.js";
import type { Incarnation } from "./incarnation.js";

/** A subscriber that records what it receives. */
export class SimSubscriber implements Subscriber {
  readonly id: number;
  readonly incarnation: Incarnation;
  readonly topic: string;
  /** After its removal it must not receive anything. */
  removed = false;
  readonly received = new Set<Message>();
  /** The last message number of each publisher. */
  readonly last = new Map<Incarnation, number>();
  readonly #onReceive: (subscriber: SimSubscriber, broadcast: Broadcast) => void;

  constructor(
    id: number,
    incarnation: Incarnation,
    topic: string,
    onReceive: (subscriber: SimSubscriber, broadcast: Broadcast) => void,
  ) {
    this.id = id;
    this.incarnation = incarnation;
    this.topic = topic;
    this.#onReceive = onReceive;
  }

  receive(broadcast: Broadcast): void {
    this.#onReceive(this, broadcast);
  }

  get label(): string {
    return `subscriber ${this.id} of ${this.topic} on ${this.incarnation.label}`;
  }
}
