import type { Clock } from "../../../shared/clock.js";
import { pause } from "../../../shared/pause.js";
import type { BrokerLink, BrokerMessage } from "../driver.js";
import { type Candidate, prepareCandidate } from "./candidate.js";
import { Overlap } from "./overlap.js";

/** Longer than a message or a subscription takes from one server of a cluster to another. */
const propagationMs = 500;

export interface ReplacementHost<Link extends BrokerLink> {
  readonly clock: Clock;
  /** Connects to any server of the cluster. */
  dial(): Promise<Candidate<Link>>;
  /** Subscribes on a link. Later subscriptions go to the link that was prepared last. */
  prepare(link: Link): Promise<void>;
  /** Makes the new link the current one. */
  switchTo(link: Link): void;
  deliver(message: BrokerMessage): void;
}

/**
 * Replaces a link whose server is about to stop, while it still works, so that no message is lost, duplicated or reordered.
 *
 * | Step        | Sent messages    | Delivered messages | Waits until                                    |
 * | ----------- | ---------------- | ------------------ | ---------------------------------------------- |
 * | subscribing | use the old link | of the old link    | all servers know the new link's subscriptions  |
 * | holding     | wait             | of the old link    | all servers have what the old link has sent    |
 * | switched    | use the new link | of the new link    | no duplicate of a delivered message can come   |
 */
export class LinkReplacement<Link extends BrokerLink> {
  readonly #old: Link;
  readonly #host: ReplacementHost<Link>;
  readonly #cancelled = new AbortController();
  #overlap: Overlap;
  /** The messages to send, in the step "holding". */
  #held: BrokerMessage[] | undefined;

  constructor(old: Link, host: ReplacementHost<Link>) {
    this.#old = old;
    this.#host = host;
    this.#overlap = this.#createOverlap();
  }

  /** Tries other servers until the link is replaced, or the replacement is cancelled. Never rejects. */
  async run(): Promise<void> {
    const { signal } = this.#cancelled;

    while (!signal.aborted) {
      const next = await this.#subscribeElsewhere();
      if (next !== undefined) await this.#hold();

      const isReady = next !== undefined && !next.lost.aborted && !signal.aborted;
      if (isReady) {
        await this.#switchTo(next.link);
        return;
      }

      next?.link.destroy();
      if (!signal.aborted) await this.#returnToOld();
    }
  }

  /** Ends the replacement, and closes the new link unless it is in use. Returns the messages that were not sent. */
  cancel(): readonly BrokerMessage[] {
    this.#cancelled.abort();
    return this.#takeHeld();
  }

  /** Sends a message with the current link, or holds it. */
  publish(current: Link, message: BrokerMessage): void {
    if (this.#held !== undefined) {
      this.#held.push(message);
      return;
    }

    // A link does not receive what it has sent itself, but the other link does.
    this.#overlap.onOld(message.name, message.data);
    current.publish(message);
  }

  /** Whether a message that arrived by one of the two links has to be delivered now. */
  shouldDeliver(link: Link, name: string, data: Uint8Array, isCopy: boolean): boolean {
    return link === this.#old ? this.#overlap.onOld(name, data) : this.#overlap.onNew(name, data, isCopy);
  }

  /** Undefined: no server has accepted a link. The wait is then the pause before the next attempt. */
  async #subscribeElsewhere(): Promise<Candidate<Link> | undefined> {
    const next = await this.#connect().catch(() => undefined);
    await this.#waitForPropagation();
    return next;
  }

  async #connect(): Promise<Candidate<Link>> {
    const next = await this.#host.dial();
    await prepareCandidate(next, (link) => this.#host.prepare(link), this.#cancelled.signal);
    return next;
  }

  /** A message of the new link must not overtake one that the old link has sent. */
  async #hold(): Promise<void> {
    this.#held = [];
    await this.#waitForPropagation();
  }

  async #switchTo(link: Link): Promise<void> {
    this.#host.switchTo(link);
    for (const message of this.#overlap.move()) this.#host.deliver(message);
    for (const message of this.#takeHeld()) link.publish(message);
    this.#old.destroy();

    // Messages that the old link has delivered still arrive by the new one.
    await this.#waitForPropagation();
  }

  async #returnToOld(): Promise<void> {
    this.#overlap = this.#createOverlap();
    for (const message of this.#takeHeld()) this.publish(this.#old, message);

    // Topics that were added meanwhile were subscribed only on the failed link. If the old link fails too, it reports that by itself.
    await this.#host.prepare(this.#old).catch(() => {});
  }

  #takeHeld(): readonly BrokerMessage[] {
    const held = this.#held ?? [];
    this.#held = undefined;
    return held;
  }

  #createOverlap(): Overlap {
    return new Overlap(() => this.#host.clock.monotonic(), propagationMs);
  }

  #waitForPropagation(): Promise<void> {
    return pause(this.#host.clock, propagationMs, this.#cancelled.signal);
  }
}
