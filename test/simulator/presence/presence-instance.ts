import type { PubSubEvent } from "../../../src/cluster/pubsub-adapter.js";
import type { NodePresence } from "../../../src/presence/node-presence.js";
import type { Incarnation } from "../incarnation.js";
import type { Scheduler } from "../scheduler.js";
import type { PresenceModel, Tracked } from "./model.js";
import type { PresencePlan } from "./plan.js";
import { ReceivedMessages } from "./received-messages.js";
import { SimChannel } from "./sim-channel.js";
import { PresenceView } from "./view.js";

/** Options of a {@link PresenceInstance}. */
export interface PresenceInstanceOptions {
  readonly scheduler: Scheduler;
  readonly incarnation: Incarnation;
  readonly plan: PresencePlan;
  readonly model: PresenceModel;
  readonly node: NodePresence;
}

/** The real presence on one node, with its simulated channels. */
export class PresenceInstance {
  readonly incarnation: Incarnation;
  readonly node: NodePresence;
  readonly received = new ReceivedMessages();
  readonly channels = new Set<SimChannel>();
  /** Joins that are not confirmed yet. */
  joining = 0;
  /** When it was started. Undefined before. */
  readyUs: number | undefined;
  readonly #parts: PresenceInstanceOptions;
  #numbers = 0;

  constructor(parts: PresenceInstanceOptions) {
    this.#parts = parts;
    this.incarnation = parts.incarnation;
    this.node = parts.node;
    this.incarnation.pubsub.watch((event) => this.#watch(event));
  }

  /** Whether channels can join. */
  get open(): boolean {
    return this.readyUs !== undefined && this.incarnation.running;
  }

  async start(): Promise<void> {
    await this.node.start();
    this.readyUs = this.#parts.scheduler.nowUs;
  }

  /** Stops in the same order as an endpoint. */
  stop(): void {
    this.readyUs = undefined;
    for (const channel of [...this.channels]) this.end(channel);
    this.node.stop();
    const { channels } = this.node.stats();
    if (channels > 0) this.fail(`${channels} channels are tracked after all have ended`);
  }

  /** Joins a channel and tracks it. */
  async join(topic: string, key: string, watches: boolean): Promise<void> {
    const { pubsub, process, label } = this.incarnation;
    const { scheduler } = this.#parts;
    this.joining += 1;
    scheduler.note("join", label, topic);
    const attempt = { receive: () => {} };
    await pubsub.subscribe(topic, attempt);
    this.joining -= 1;
    if (!process.alive) return;
    if (this.open) this.track(this.#enter(topic, watches), topic, key);
    pubsub.unsubscribe(topic, attempt);
  }

  #enter(topic: string, watches: boolean): SimChannel {
    this.#numbers += 1;
    const number = this.#numbers;
    const channel = new SimChannel(topic, number, watches ? this.#view(topic, number) : undefined);
    this.channels.add(channel);
    this.incarnation.pubsub.subscribe(topic, channel);
    if (watches) this.node.pushState(channel);
    this.#parts.scheduler.note("joined", this.incarnation.label, topic, number);
    return channel;
  }

  #view(topic: string, number: number): PresenceView {
    const { model, plan } = this.#parts;
    return new PresenceView({
      topic,
      model,
      fetched: plan.fetchMs !== undefined,
      fail: (what) => this.fail(`channel ${number} in ${topic} ${what}`),
    });
  }

  /** Tracks a key and compares the result with the model. */
  track(channel: SimChannel, topic: string, key: string): void {
    const { scheduler, model } = this.#parts;
    const place = `${topic} ${key}`;
    const twice = channel.tracked.has(place);
    const tracked = model.add(this.incarnation, topic, key, scheduler.nowUs);
    scheduler.note("track", this.incarnation.label, channel.number, place, tracked.number);
    // Set before the call, because clients are notified during the call.
    if (twice) model.end(tracked, scheduler.nowUs);
    else channel.tracked.set(place, tracked);
    const result = this.node.track(channel, topic, key, { n: tracked.number });
    if (twice) {
      if (result.ok) this.fail(`${place} was tracked twice`);
      return;
    }
    model.counts.tracked += 1;
    this.#expect(tracked, result.ok ? result.ref : result.reason);
  }

  update(channel: SimChannel, before: Tracked): void {
    const { scheduler, model } = this.#parts;
    const { topic, key } = before;
    const tracked = model.add(this.incarnation, topic, key, scheduler.nowUs, before);
    scheduler.note("update", this.incarnation.label, channel.number, before.number, tracked.number);
    model.end(before, scheduler.nowUs);
    channel.tracked.set(`${topic} ${key}`, tracked);
    const result = this.node.update(channel, topic, key, { n: tracked.number });
    model.counts.updated += 1;
    this.#expect(tracked, result.ok ? result.ref : result.reason);
    this.#expectGone(before);
  }

  untrack(channel: SimChannel, tracked: Tracked): void {
    const { scheduler, model } = this.#parts;
    const { topic, key, number } = tracked;
    scheduler.note("untrack", this.incarnation.label, channel.number, number);
    model.end(tracked, scheduler.nowUs);
    channel.tracked.delete(`${topic} ${key}`);
    this.node.untrack(channel, topic, key);
    model.counts.untracked += 1;
    this.#expectGone(tracked);
  }

  /** Ends a channel and everything that it has tracked. */
  end(channel: SimChannel): void {
    const { scheduler, model } = this.#parts;
    scheduler.note("end", this.incarnation.label, channel.number);
    this.channels.delete(channel);
    for (const tracked of channel.tracked.values()) model.end(tracked, scheduler.nowUs);
    this.incarnation.pubsub.unsubscribe(channel.topic, channel);
    channel.end();
    this.node.untrackAll(channel);
    model.counts.untracked += channel.tracked.size;
    for (const tracked of channel.tracked.values()) this.#expectGone(tracked);
  }

  fail(violation: string): void {
    this.#parts.scheduler.fail(`${this.incarnation.label}: ${violation}`);
  }

  #expect(tracked: Tracked, ref: string): void {
    const { topic, key, number } = tracked;
    tracked.ref ??= ref;
    if (tracked.ref !== ref)
      this.fail(`${key} in ${topic} was sent as ${tracked.ref}, but track returned ${ref}`);
    if (this.node.topics.getByKey(topic, key).some((entry) => entry.ref === ref && entry.meta.n === number))
      return;
    this.fail(`${key} in ${topic} is not listed after it was tracked: ${ref}`);
  }

  #expectGone({ topic, key, ref }: Tracked): void {
    if (!this.node.topics.getByKey(topic, key).some((entry) => entry.ref === ref)) return;
    this.fail(`${ref} is still listed after it was untracked`);
  }

  #watch(event: PubSubEvent): void {
    if (event.type === "node_down") this.received.lost(event.node, this.#parts.scheduler.nowUs);
  }
}
