import { type ClientUpdate, Delivery, policyFrom, type TopicPolicy } from "../../src/presence/delivery.js";
import { FakeClock } from "../support/fake-clock.js";
import { TestState } from "./state/support.js";

/** A topic with one policy. It records the updates for its clients. */
export class Room {
  readonly set = new TestState("a");
  readonly delivery: Delivery;
  readonly #clock = new FakeClock();
  #updates: ClientUpdate[] = [];

  constructor(policy: Partial<TopicPolicy>) {
    const whole = policyFrom(policy);
    const record = (update: ClientUpdate) => void this.#updates.push(update);
    this.delivery = new Delivery(this.set.all, () => whole, this.#clock, record);
  }

  #push(): this {
    for (const [topic, diff] of this.set.diff()) {
      if (this.delivery.push(topic, diff)) this.#updates.push({ topic, diff, count: undefined });
    }
    return this;
  }

  join(key: string, owner = key): this {
    return this.joinAll([key], owner);
  }

  leave(key: string, owner = key): this {
    return this.leaveAll([key], owner);
  }

  /** Adds several keys in one diff, as after a node reconnects. Skips existing keys. */
  joinAll(keys: readonly string[], owner?: string): this {
    for (const key of keys) if (this.set.find(key, owner) === undefined) this.set.add(key, owner);
    return this.#push();
  }

  /** Removes several keys in one diff, as after a node is lost. */
  leaveAll(keys: readonly string[], owner?: string): this {
    for (const key of keys) this.set.remove(key, owner);
    return this.#push();
  }

  update(key: string, owner = key): this {
    if (this.set.find(key, owner) !== undefined) this.set.replace(key, owner);
    return this.#push();
  }

  pass(ms: number): this {
    this.#clock.pass(ms);
    return this;
  }

  /** Returns the updates since the last call. */
  takeUpdates(): readonly ClientUpdate[] {
    return this.#updates.splice(0);
  }

  received() {
    return this.takeUpdates().map(({ diff, count }) => ({
      joins: diff?.joins.map(({ key }) => key),
      leaves: diff?.leaves.map(({ key }) => key),
      count: count?.keys,
    }));
  }

  state() {
    const { entries, count } = this.delivery.stateFor("t");
    return { keys: [...entries.keys()], count };
  }
}
