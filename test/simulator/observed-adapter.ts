import { Broadcast } from "../../src/channels/delivery/broadcast.js";
import type { PubSubAdapter, PubSubHost } from "../../src/cluster/pubsub-adapter.js";
import type { DeliveryChecker, Message } from "./delivery-checker.js";
import type { Incarnation } from "./incarnation.js";
import { isTrackerTopic } from "./presence/received-messages.js";
import type { Scheduler } from "./scheduler.js";

/** Checks the guarantees of the engine under test. */
export class ObservedAdapter implements PubSubAdapter {
  readonly engine: string;
  /** Set before the start. */
  incarnation: Incarnation | undefined;
  readonly #inner: PubSubAdapter;
  readonly #scheduler: Scheduler;
  readonly #checker: DeliveryChecker;
  readonly #wanted = new Set<string>();
  readonly #unwantedSinceUs = new Map<string, number>();
  readonly #delivered = new Set<Message>();
  /** The last message number of each incarnation. */
  readonly #last = new Map<string, number>();
  /** The latest incarnation of each node that a message was received from. */
  readonly #latest = new Map<string, number>();
  #stopped = false;

  constructor(inner: PubSubAdapter, scheduler: Scheduler, checker: DeliveryChecker) {
    this.engine = inner.engine;
    this.#inner = inner;
    this.#scheduler = scheduler;
    this.#checker = checker;
  }

  get healthy(): boolean {
    return this.#inner.healthy;
  }

  start(host: PubSubHost): Promise<void> {
    return this.#inner.start({
      ...host,
      deliver: (topic, data) => {
        if (isTrackerTopic(topic)) this.#recordTrackerMessage(topic, data);
        else this.#check(topic, data);
        host.deliver(topic, data);
      },
    });
  }

  async stop(): Promise<void> {
    await this.#inner.stop();
    this.#stopped = true;
  }

  subscribe(topic: string): Promise<void> | undefined {
    if (this.#wanted.has(topic))
      this.#scheduler.fail(`${this.incarnation?.label}: ${topic} is subscribed twice`);
    this.#wanted.add(topic);
    return this.#inner.subscribe(topic);
  }

  unsubscribe(topic: string): void {
    if (!this.#wanted.delete(topic))
      this.#scheduler.fail(`${this.incarnation?.label}: ${topic} is unsubscribed twice`);
    this.#unwantedSinceUs.set(topic, this.#scheduler.nowUs);
    this.#inner.unsubscribe(topic);
  }

  publish(topic: string, data: Uint8Array): void {
    this.#inner.publish(topic, data);
  }

  nodes(): readonly string[] {
    return this.#inner.nodes();
  }

  stats(): Readonly<Record<string, number>> {
    return this.#inner.stats();
  }

  /** The presence simulation checks the messages of trackers. */
  #recordTrackerMessage(topic: string, data: Uint8Array): void {
    if (this.#stopped)
      this.#scheduler.fail(`${this.incarnation?.label}: a message on ${topic} arrived after the stop`);
    this.incarnation?.instance?.received.message(topic, data, this.#scheduler.nowUs);
  }

  #check(topic: string, data: Uint8Array): void {
    const broadcast = Broadcast.decode(topic, data);
    const message = broadcast && this.#checker.messageOf(broadcast);
    const fail = (what: string) =>
      this.#scheduler.fail(`${this.incarnation?.label}: message ${message?.id} on ${topic} ${what}`);
    if (message === undefined || message.topic !== topic) {
      fail("was never published");
      return;
    }

    this.#scheduler.note("deliver", this.incarnation?.label, message.id);
    const violation = this.#violationOf(message);
    if (violation !== undefined) {
      fail(violation);
      return;
    }

    const { from, number } = message;
    this.#latest.set(from.name, from.number);
    this.#last.set(from.label, number);
    this.#delivered.add(message);
  }

  /** Why a published message must not be delivered here now, if so. */
  #violationOf(message: Message): string | undefined {
    const { topic, from, number, atUs } = message;
    if (this.#stopped) return "arrived after the stop";
    if (from === this.incarnation) return "was delivered to its publisher";
    if (this.#delivered.has(message)) return "arrived twice";

    const wasWanted = this.#wanted.has(topic) || atUs <= (this.#unwantedSinceUs.get(topic) ?? -1);
    if (!wasWanted) return "had no subscriber when it was published";

    const last = this.#last.get(from.label) ?? 0;
    if (number <= last) return `has number ${number} but arrived after number ${last}`;
    if (from.number < (this.#latest.get(from.name) ?? 0))
      return "was sent before the restart of its publisher";
    return undefined;
  }
}
