import type {
  BrokerConnect,
  BrokerDriver,
  BrokerLink,
  BrokerMessage,
} from "../../../src/adapters/shared/driver.js";
import type { Prng } from "../../support/prng.js";

/** A link of one node to the simulated broker. */
class SimLink implements BrokerLink {
  readonly remote = "simulated";
  readonly messageBytesMax = 2_000;
  readonly pendingBytes = 0;
  readonly names = new Set<string>();
  /** Messages on their way to this link, by their publisher. Each publisher's arrive in order. */
  readonly waiting = new Map<SimLink, BrokerMessage[]>();
  readonly request: BrokerConnect;
  readonly #broker: LossyBroker;

  constructor(broker: LossyBroker, request: BrokerConnect) {
    this.#broker = broker;
    this.request = request;
  }

  async subscribe(names: readonly string[]): Promise<void> {
    for (const name of names) this.names.add(name);
  }

  unsubscribe(name: string): void {
    this.names.delete(name);
  }

  publish(message: BrokerMessage): void {
    if (this.#broker.links.has(this)) this.#broker.publish(this, message);
  }

  async settled(): Promise<void> {}

  destroy(): void {
    this.#broker.links.delete(this);
  }
}

/** A broker in memory that loses single messages between two nodes. */
export class LossyBroker implements BrokerDriver {
  readonly engine = "simulated";
  readonly separator = ".";
  readonly links = new Set<SimLink>();
  readonly #chance: Prng;
  /** The part of the messages that is lost. */
  loss = 0;
  lost = 0;
  isDown = false;

  constructor(chance: Prng) {
    this.#chance = chance;
  }

  async connect(request: BrokerConnect): Promise<BrokerLink> {
    if (this.isDown) throw new Error("down");
    const link = new SimLink(this, request);
    this.links.add(link);
    return link;
  }

  publish(from: SimLink, message: BrokerMessage): void {
    for (const link of this.links) {
      if (link === from || !link.names.has(message.name)) continue;
      if (this.#chance.chance(this.loss)) this.lost += 1;
      else {
        const waiting = link.waiting.get(from) ?? [];
        link.waiting.set(from, waiting);
        waiting.push(message);
      }
    }
  }

  /** Delivers the first message of a random pair of nodes. Returns false if none waits. */
  deliver(): boolean {
    const pairs = [...this.links].flatMap((link) =>
      [...link.waiting.values()].flatMap((waiting) => (waiting.length > 0 ? [{ link, waiting }] : [])),
    );
    const pair = this.#chance.pick(pairs);
    const message = pair?.waiting.shift();
    if (pair === undefined || message === undefined) return false;
    if (pair.link.names.has(message.name)) pair.link.request.handler.onMessage(message.name, message.data);
    return true;
  }

  /** Closes the link of one node, or all of them. */
  cut(nodeName?: string): void {
    for (const link of [...this.links]) {
      if (nodeName !== undefined && link.request.nodeName !== nodeName) continue;
      this.links.delete(link);
      link.request.handler.onLost("cut");
    }
  }
}
