import type { Broadcast } from "../../src/channels/delivery/broadcast.js";
import type { FaultHistory } from "./fault-history.js";
import type { Incarnation } from "./incarnation.js";
import { meshTimeouts } from "./mesh-timeouts.js";
import type { Scheduler } from "./scheduler.js";
import { SimSubscriber } from "./subscriber.js";

/** A published message. */
export interface Message {
  readonly id: number;
  readonly from: Incarnation;
  /** Sequence number within the publisher's incarnation. */
  readonly number: number;
  readonly topic: string;
  readonly atUs: number;
  /** Subscribers on other nodes that must receive it unless a fault occurs. */
  readonly awaited: Set<SimSubscriber>;
}

/** Totals for the summary. */
export interface DeliveryCounts {
  published: number;
  /** Messages received on other nodes. */
  delivered: number;
  /** Deliveries that were required and checked. */
  promised: number;
  subscribed: number;
  unsubscribed: number;
}

/** Records all published and received messages, and reports violations of the delivery guarantees. */
export class DeliveryChecker {
  readonly counts: DeliveryCounts = {
    published: 0,
    delivered: 0,
    promised: 0,
    subscribed: 0,
    unsubscribed: 0,
  };
  readonly #scheduler: Scheduler;
  readonly #faultHistory: FaultHistory;
  readonly #incarnations: () => Iterable<Incarnation>;
  readonly #messages: Message[] = [];
  #subscribers = 0;

  constructor(scheduler: Scheduler, faultHistory: FaultHistory, incarnations: () => Iterable<Incarnation>) {
    this.#scheduler = scheduler;
    this.#faultHistory = faultHistory;
    this.#incarnations = incarnations;
  }

  /** The message in a broadcast. Undefined if it was never published. */
  messageOf(broadcast: Broadcast): Message | undefined {
    const { payload } = broadcast;
    // Simulated payloads are objects with an id.
    const id = (payload as { readonly id?: unknown }).id;
    return typeof id === "number" ? this.#messages[id] : undefined;
  }

  /** Publishes a message with a payload of about `size` characters. */
  publish(incarnation: Incarnation, topic: string, size: number, leaveOut?: SimSubscriber): Message {
    const { nowUs } = this.#scheduler;
    incarnation.published += 1;
    const id = this.#messages.length;
    const message: Message = {
      id,
      from: incarnation,
      number: incarnation.published,
      topic,
      atUs: nowUs,
      awaited: this.#promisedTo(incarnation, topic),
    };
    this.#messages.push(message);
    this.counts.published += 1;
    this.#scheduler.note("publish", incarnation.label, topic, id, message.awaited.size);
    const local = [...incarnation.subscribers].filter((one) => one.topic === topic);
    incarnation.pubsub.broadcast(topic, "said", { id, pad: "x".repeat(size) }, leaveOut);
    for (const subscriber of local) {
      if (subscriber.received.has(message) === (subscriber !== leaveOut)) continue;
      this.#scheduler.fail(
        `message ${id} of ${incarnation.label}: wrong delivery to ${subscriber.label}, on its own node`,
      );
    }
    if (message.awaited.size > 0) {
      this.#scheduler.after(meshTimeouts.deliverWithinMs * 1_000, () => this.#checkDelivered(message));
    }
    return message;
  }

  /** Subscribes in the same way as a channel that joins. */
  async subscribe(incarnation: Incarnation, topic: string): Promise<void> {
    const { pubsub, process } = incarnation;
    incarnation.joining += 1;
    this.#scheduler.note("subscribe", incarnation.label, topic);
    const attempt = { receive: () => {} };
    await pubsub.subscribe(topic, attempt);
    incarnation.joining -= 1;
    if (!process.alive) return;
    if (incarnation.state === "running") {
      this.#subscribers += 1;
      const subscriber = new SimSubscriber(this.#subscribers, incarnation, topic, (receiver, broadcast) =>
        this.#onReceived(receiver, broadcast),
      );
      pubsub.subscribe(topic, subscriber);
      incarnation.subscribers.add(subscriber);
      this.counts.subscribed += 1;
      this.#scheduler.note("subscribed", incarnation.label, topic, subscriber.id);
    }
    pubsub.unsubscribe(topic, attempt);
  }

  unsubscribe(subscriber: SimSubscriber): void {
    const { incarnation, topic, id } = subscriber;
    this.#scheduler.note("unsubscribe", incarnation.label, topic, id);
    incarnation.pubsub.unsubscribe(topic, subscriber);
    incarnation.subscribers.delete(subscriber);
    subscriber.removed = true;
    this.counts.unsubscribed += 1;
  }

  /** Whether no recent fault between two nodes can still have an effect. */
  isStable(a: Incarnation, b: Incarnation, sinceUs: number): boolean {
    return this.#faultHistory.since(a.name, b.name, sinceUs - meshTimeouts.faultEffectMs * 1_000);
  }

  #promisedTo(from: Incarnation, topic: string): Set<SimSubscriber> {
    const promised = new Set<SimSubscriber>();
    for (const to of this.#incarnations()) {
      if (to === from || !to.running || !to.up.has(from.name) || !from.up.has(to.name)) continue;
      if (!this.isStable(from, to, this.#scheduler.nowUs)) continue;
      for (const subscriber of to.subscribers) if (subscriber.topic === topic) promised.add(subscriber);
    }
    return promised;
  }

  #checkDelivered(message: Message): void {
    for (const subscriber of message.awaited) {
      const { incarnation, removed } = subscriber;
      if (removed || !incarnation.running || !this.isStable(message.from, incarnation, message.atUs))
        continue;
      this.counts.promised += 1;
      if (subscriber.received.has(message)) continue;
      this.#scheduler.fail(
        `message ${message.id} of ${message.from.label} never reached ${subscriber.label}`,
      );
    }
  }

  #onReceived(subscriber: SimSubscriber, broadcast: Broadcast): void {
    const message = this.messageOf(broadcast);
    const fail = (what: string) => this.#scheduler.fail(`message ${message?.id} ${what} ${subscriber.label}`);
    if (message === undefined || message.topic !== broadcast.topic) {
      fail("was never published, but delivered to");
      return;
    }

    this.#scheduler.note("received", subscriber.incarnation.label, subscriber.id, message.id);
    if (subscriber.removed || subscriber.topic !== message.topic) {
      fail("was delivered without a subscription to");
      return;
    }
    if (subscriber.received.has(message)) {
      fail("was delivered twice to");
      return;
    }
    const last = subscriber.last.get(message.from) ?? 0;
    if (message.number <= last) {
      fail(`arrived after number ${last} of the same publisher at`);
      return;
    }

    subscriber.last.set(message.from, message.number);
    subscriber.received.add(message);
    if (message.from !== subscriber.incarnation) this.counts.delivered += 1;
  }
}
