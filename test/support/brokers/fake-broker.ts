import type {
  BrokerConnect,
  BrokerDriver,
  BrokerLink,
  BrokerMessage,
} from "../../../src/adapters/shared/driver.js";

/** A link to a broker that the test controls. */
export class FakeLink implements BrokerLink {
  readonly remote = "fake:1";
  messageBytesMax = 1_000_000;
  pendingBytes = 0;
  destroyed = false;
  /** Whether the broker responds immediately. */
  answers = true;
  /** Subscriptions: `+name` is added, `-name` removed. One entry for each command. */
  readonly commands: string[] = [];
  readonly published: BrokerMessage[] = [];
  readonly #waiting: { resolve(): void; reject(error: Error): void }[] = [];
  readonly #request: BrokerConnect;

  constructor(request: BrokerConnect) {
    this.#request = request;
  }

  subscribe(names: readonly string[]): Promise<void> {
    this.commands.push(`+${names.join(" +")}`);
    return this.settled();
  }

  unsubscribe(name: string): void {
    this.commands.push(`-${name}`);
  }

  publish(message: BrokerMessage): void {
    this.published.push(message);
  }

  settled(): Promise<void> {
    if (this.destroyed) return Promise.reject(new Error("destroyed"));
    if (this.answers) return Promise.resolve();
    return new Promise((resolve, reject) => void this.#waiting.push({ resolve, reject }));
  }

  destroy(): void {
    this.destroyed = true;
    for (const one of this.#waiting.splice(0)) one.reject(new Error("destroyed"));
  }

  /** Resolves all pending calls. */
  answer(): void {
    for (const one of this.#waiting.splice(0)) one.resolve();
  }

  deliver(name: string, data: Uint8Array, isCopy?: () => boolean): void {
    this.#request.handler.onMessage(name, data, isCopy);
  }

  refuse(operation: string): void {
    this.#request.handler.onRefused(operation, "denied");
  }

  leave(): void {
    this.#request.handler.onLeaving();
  }

  lose(reason: string): void {
    this.#request.handler.onLost(reason);
  }
}

/** Creates {@link FakeLink}s. */
export class FakeDriver implements BrokerDriver {
  readonly engine = "fake";
  readonly separator = ".";
  readonly links: FakeLink[] = [];
  attempts = 0;
  /** The error of the next attempts. */
  failure: Error | undefined = undefined;
  /** Called with each new link. */
  prepare: (link: FakeLink) => void = () => {};

  async connect(request: BrokerConnect): Promise<BrokerLink> {
    this.attempts += 1;
    if (this.failure !== undefined) throw this.failure;
    const link = new FakeLink(request);
    this.prepare(link);
    this.links.push(link);
    return link;
  }

  get last(): FakeLink {
    const link = this.links.at(-1);
    if (link === undefined) throw new Error("no link");
    return link;
  }
}
