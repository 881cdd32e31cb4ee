import type { Clock } from "../../shared/clock.js";
import { answered } from "../../shared/connect-error.js";
import { settlesWithin } from "../../shared/settles-within.js";
import type { BrokerLink } from "../shared/driver.js";

/** Names sent to a new link in one step. Each step has its own timeout. */
const namesPerStep = 1_000;

interface Connection {
  readonly link: BrokerLink;
  readonly clock: Clock;
}

/** Keeps the broker's subscriptions equal to the topics with local subscribers. */
export class BrokerInterest {
  timeouts = 0;
  readonly #timeoutMs: number;
  /** The topics by their names at the broker. */
  readonly topics = new Map<string, string>();
  #connection: Connection | undefined;
  /** Names that were added in this turn. They are sent together. */
  readonly #added = new Set<string>();
  #confirmed: Promise<void> | undefined;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Returns a promise if there is a link. It never rejects, and settles within the timeout. */
  add(topic: string, name: string): Promise<void> | undefined {
    if (this.topics.has(name)) return undefined;
    this.topics.set(name, topic);
    if (this.#connection === undefined) return undefined;

    this.#added.add(name);
    this.#confirmed ??= this.#subscribeAdded(this.#connection);
    return this.#confirmed;
  }

  remove(name: string): void {
    if (!this.topics.delete(name)) return;

    const wasNeverSent = this.#added.delete(name);
    if (!wasNeverSent) this.#connection?.link.unsubscribe(name);
  }

  async #subscribeAdded({ link, clock }: Connection): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    const names = [...this.#added];
    this.#added.clear();
    this.#confirmed = undefined;

    // If the link was replaced meanwhile, `attach` has subscribed all names on the new one.
    if (names.length === 0 || link !== this.#connection?.link) return;

    // It rejects when the link is lost.
    const isInTime = await settlesWithin(clock, this.#timeoutMs, link.subscribe(names)).catch(() => true);
    if (!isInTime) this.timeouts += 1;
  }

  /** Subscribes `first` and the names of all topics on a new link. Rejects if a step takes longer than `stepMs`. */
  async attach(link: BrokerLink, clock: Clock, first: readonly string[], stepMs: number): Promise<void> {
    this.#connection = { link, clock };

    const names = [...first, ...this.topics.keys()];
    for (let at = 0; at < names.length; at += namesPerStep) {
      // Topics may have been removed since the last step.
      const step = names.slice(at, at + namesPerStep);
      const due = step.filter((name) => first.includes(name) || this.topics.has(name));
      await answered(clock, stepMs, link.subscribe(due));
    }
  }

  detach(): void {
    this.#connection = undefined;
  }

  clear(): void {
    this.detach();
    this.topics.clear();
  }
}
