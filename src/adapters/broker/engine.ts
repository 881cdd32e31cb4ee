import assert from "node:assert/strict";
import { engineSecrets, warnAboutPaddedSecret } from "../../cluster/engine-secrets.js";
import type { PubSubAdapter, PubSubHost } from "../../cluster/pubsub-adapter.js";
import type { HistoryListener, HistoryStore } from "../../history/store.js";
import type { HistoryLimits } from "../../options/history-limits.js";
import type { Cancel } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import { forLastRelease } from "../../shared/for-last-release.js";
import { ThrottledLogger } from "../../shared/throttled-logger.js";
import type { BrokerSettings } from "../shared/broker-options.js";
import type { BrokerDriver, BrokerLink, BrokerMessage } from "../shared/driver.js";
import { ReconnectingLink } from "../shared/reconnecting/reconnecting-link.js";
import { clusterPrefix, topicNames } from "../shared/topic-names.js";
import { BrokerInterest } from "./interest.js";
import { Membership } from "./membership.js";
import { MembershipAccess } from "./membership-access.js";

interface EngineRun {
  readonly host: PubSubHost;
  readonly connection: ReconnectingLink;
  readonly membership: Membership;
  readonly access: MembershipAccess;
  cancelTick: Cancel;
}

/** A PubSub engine that sends messages through a broker. */
export class BrokerEngine implements PubSubAdapter {
  readonly engine: string;
  readonly #driver: BrokerDriver;
  readonly #settings: BrokerSettings;
  readonly #nameOf: (topic: string) => string;
  readonly #membershipName: string;
  readonly #interest: BrokerInterest;
  readonly #counters = {
    messages_out: 0,
    messages_in: 0,
    /** Messages published while the broker was unavailable or the queue was full. */
    dropped_messages: 0,
    links_lost: 0,
  };
  #run: EngineRun | undefined;
  #stopped: Promise<void> = Promise.resolve();

  constructor(driver: BrokerDriver, settings: BrokerSettings) {
    const prefix = clusterPrefix(settings, driver.separator);
    this.engine = driver.engine;
    this.#driver = driver;
    this.#settings = settings;
    engineSecrets.set(this, [settings.secret ?? []].flat());
    this.#nameOf = topicNames(prefix, driver.separator);
    this.#membershipName = `${prefix}${driver.separator}n`;
    this.#interest = new BrokerInterest(settings.timing.interestTimeoutMs);
  }

  get healthy(): boolean {
    const run = this.#run;
    if (run?.connection.current === undefined || run.connection.isSilent) return false;
    return run.access.isGranted && !run.membership.hasDuplicateName;
  }

  get idlePeriodMs(): number {
    return this.#run?.membership.idlePeriodMs ?? 0;
  }

  async start(host: PubSubHost): Promise<void> {
    assert(this.#run === undefined, "the engine is already started");
    await this.#stopped;
    warnAboutPaddedSecret(this.engine, [this.#settings.secret ?? ""], host.logger);

    const run = this.#createRun({ ...host, logger: new ThrottledLogger(host.logger, host.clock) });
    this.#run = run;
    try {
      await run.connection.open();
    } catch (error) {
      if (this.#run === run) this.#run = undefined;
      await run.connection.close();
      run.access.reset();
      throw error;
    }
  }

  stop(): Promise<void> {
    const run = this.#run;
    if (run === undefined) return this.#stopped;

    this.#run = undefined;
    run.cancelTick();
    run.access.reset();
    run.membership.announce("leave");
    this.#interest.clear();

    this.#stopped = run.connection.close();
    return this.#stopped;
  }

  subscribe(topic: string): Promise<void> | undefined {
    const name = this.#nameOf(topic);
    const confirmed = this.#interest.add(topic, name);

    if (this.#keeps(topic)) void this.#interest.add(topic, name + forLastRelease.keeperSuffix);
    return confirmed;
  }

  unsubscribe(topic: string): void {
    const name = this.#nameOf(topic);

    this.#interest.remove(name);
    if (this.#keeps(topic)) this.#interest.remove(name + forLastRelease.keeperSuffix);
  }

  #keeps(topic: string): boolean {
    return this.engine === "redis" && this.#run?.host.history?.has(topic) === true;
  }

  publish(topic: string, data: Uint8Array): void {
    this.#publish({ name: this.#nameOf(topic), data });
  }

  publishCopy(topic: string, data: Uint8Array, needsIt: (node?: string) => boolean): void {
    if (this.#run?.membership.mayHave(needsIt))
      this.#publish({ name: this.#nameOf(topic), data, isCopy: true });
  }

  #publish(message: BrokerMessage): void {
    const { data } = message;
    const run = this.#run;
    const bytesMax = this.#bytesMax(run);
    if (data.length > bytesMax) {
      const isOwnLimit = bytesMax === this.#settings.limits.messageBytesMax;
      const limit = isOwnLimit ? "limits.messageBytesMax of the engine" : "the limit of the broker";
      const reason = `the message is ${data.length} bytes, more than ${bytesMax}, which is ${limit}`;
      throw new SimurghError("payload_too_large", reason);
    }

    if (run !== undefined) this.#send(run, message);
  }

  /** Largest message, by the options and the broker. */
  #bytesMax(run: EngineRun | undefined): number {
    const { messageBytesMax } = this.#settings.limits;
    return Math.min(messageBytesMax, run?.connection.current?.messageBytesMax ?? messageBytesMax);
  }

  #send({ host, connection }: EngineRun, message: BrokerMessage): void {
    const link = connection.current;
    if (link === undefined) {
      // The loss of the link is already in the log.
      this.#counters.dropped_messages += 1;
      return;
    }

    if (link.pendingBytes + message.data.length > this.#settings.limits.queueBytesMax) {
      this.#counters.dropped_messages += 1;
      host.logger.warn(`${this.engine} queue full, messages are dropped`, {
        queued_bytes: link.pendingBytes,
        fix: "check the broker's load and the network, or raise the engine's limits.queueBytesMax",
      });
      return;
    }

    this.#counters.messages_out += 1;
    connection.publish(message);
  }

  async history(
    listener: HistoryListener,
    limits?: Partial<HistoryLimits>,
  ): Promise<HistoryStore | undefined> {
    assert(this.#run !== undefined, "history needs a started engine");
    return this.#driver.createHistory?.({ host: this.#run.host, settings: this.#settings, listener, limits });
  }

  replicates(node: string): boolean | undefined {
    return this.#run?.membership.replicates(node);
  }

  nodes(): readonly string[] {
    return this.#run?.membership.names() ?? [];
  }

  stats(): Readonly<Record<string, number>> {
    const link = this.#run?.connection.current;
    return {
      ...this.#counters,
      interest_timeouts: this.#interest.timeouts,
      link_up: link === undefined ? 0 : 1,
      queued_bytes: link?.pendingBytes ?? 0,
      topics_local: this.#interest.topics.size,
      nodes_known: this.nodes().length,
    };
  }

  #createRun(host: PubSubHost): EngineRun {
    const { connectTimeoutMs } = this.#settings.timing;
    const connection = new ReconnectingLink(this.#driver, host, this.#settings.timing, {
      prepare: (link) => this.#interest.attach(link, host.clock, [this.#membershipName], connectTimeoutMs),
      onMessage: (name, data, isCopy) => this.#onMessage(run, name, data, isCopy),
      onRefused: (operation, reason) => this.#onRefused(run, operation, reason),
      onUp: (link, again) => this.#onUp(run, link, again),
      onDown: (reason) => this.#onDown(run, reason),
    });

    const announce = (data: Uint8Array) => connection.publish({ name: this.#membershipName, data });
    const membership = new Membership(host, this.#settings.timing, announce);
    const access = new MembershipAccess(host.clock, {
      retry: () => {
        this.#subscribeAgain(run, [this.#membershipName]);
        membership.announce("alive");
      },
      isBrokerAnswering: () => connection.isAnswering,
      onRestored: () => {
        host.logger.info(`${this.engine} accepts operations again`);
        // Subscriptions that began meanwhile were refused, too.
        this.#subscribeAgain(run, [...this.#interest.topics.keys()]);
      },
    });

    const run: EngineRun = { host, connection, membership, access, cancelTick: () => {} };
    return run;
  }

  #subscribeAgain({ connection }: EngineRun, names: readonly string[]): void {
    // It rejects if the link is lost. The next link subscribes to all names.
    if (names.length > 0) connection.current?.subscribe(names).catch(() => {});
  }

  #onUp(run: EngineRun, link: BrokerLink, again: boolean): void {
    const { host, connection, membership } = run;
    membership.announce("alive");
    run.cancelTick = host.clock.every(this.#settings.timing.announcePeriodMs, () =>
      membership.tick(connection.isAnswering),
    );

    if (!again) return;
    host.logger.info(`${this.engine} reconnected`, { broker: link.remote });
    host.changed({ type: "engine_up" });
  }

  #onDown(run: EngineRun, reason: string): void {
    const { host, membership } = run;
    this.#counters.links_lost += 1;
    run.access.reset();
    run.cancelTick();
    this.#interest.detach();

    host.logger.warn(`${this.engine} connection lost, messages to other nodes are dropped`, {
      reason,
      fix: "check the broker and the network; the node reconnects automatically",
    });
    host.changed({ type: "engine_down", reason });
    membership.clear("engine down");
  }

  #onRefused(run: EngineRun, operation: string, reason: string): void {
    const message = `${this.engine} refused an operation`;

    // Clients may choose the names of topics, so a denied topic does not make the node unhealthy.
    if (!operation.endsWith(` ${this.#membershipName}`)) {
      run.host.logger.error(message, { operation, reason });
      // The announcement shows whether the broker refuses everything.
      run.membership.announceSoon();
      return;
    }

    if (this.#run === run) run.access.onRefused();
    const fix = /NOPERM|permission/i.test(reason)
      ? `grant this user access to all names that start with ${this.#membershipName.slice(0, -1)}`
      : "check the broker's quota and limits; this node becomes ready again once the broker accepts its commands";
    run.host.logger.error(message, { operation, reason, fix });
  }

  #onMessage(run: EngineRun, name: string, data: Uint8Array, isCopy: (() => boolean) | undefined): void {
    if (this.#run !== run) return;

    if (name === this.#membershipName) {
      // Until its link is ready, this node lists no others, just as they do not list it.
      if (run.connection.current !== undefined) run.membership.receive(data);
      return;
    }

    const topic = this.#interest.topics.get(name);
    if (topic === undefined) return;

    this.#counters.messages_in += 1;
    run.host.deliver(topic, data, isCopy);
  }
}
