import type { Msg, NatsConnection, Subscription } from "@nats-io/transport-node";
import { reasonOf } from "../../../shared/connect-error.js";
import type { BrokerLink, BrokerLinkHandler, BrokerMessage } from "../../shared/driver.js";

/** The field for replies marks copies. */
const copyReplySubject = "simurgh-copy";

/** A ping is sent after this many bytes, to measure how much the server has not received yet. */
const pingEveryBytes = 262_144;

/** Protocol bytes of a published message in addition to name and data. */
const overheadBytes = 16;

/** The server refuses a subscription, and does not say which. */
const isFull = /maximum subscriptions exceeded/i;

function sizeOf({ name, data }: BrokerMessage): number {
  return name.length + data.length + overheadBytes;
}

/** The name of a topic, which has no dots in its last part. */
const topicName = /(?<=\.[th]\.)[^.]+$/;

export class NatsLink implements BrokerLink {
  readonly #connection: NatsConnection;
  readonly #handler: BrokerLinkHandler;
  #isClosed = false;
  readonly #subscriptions = new Map<string, Subscription>();
  /** The server allows no more subscriptions. Then one for all topics replaces the others, and this node receives all messages. */
  #usesWildcard = false;
  /** Published messages that the server has not confirmed. */
  readonly #unconfirmed: BrokerMessage[] = [];
  #confirmed = 0;
  pendingBytes = 0;
  #bytesSincePing = 0;
  /** Pending calls of `settled`. The client library does not settle them when the connection closes. */
  readonly #pending = new Set<(error: Error) => void>();

  constructor(connection: NatsConnection, handler: BrokerLinkHandler) {
    this.#connection = connection;
    this.#handler = handler;
    void connection.closed().then((error) => {
      const isLost = !this.#isClosed;
      const reason = error instanceof Error ? error.message : "closed by the server";
      this.#end(reason);
      if (isLost) handler.onLost(reason);
    });
    void this.#readStatus();
  }

  /** For requests to JetStream. */
  get connection(): NatsConnection {
    return this.#connection;
  }

  get remote(): string {
    return this.#connection.getServer();
  }

  get messageBytesMax(): number {
    return this.#connection.info?.max_payload ?? Number.POSITIVE_INFINITY;
  }

  publish(message: BrokerMessage): void {
    // The connection may be closed before `closed()` resolves.
    if (this.#isClosed || this.#connection.isClosed()) return;

    const { name, data, isCopy } = message;
    if (data.length > this.messageBytesMax) {
      const reason = `the message is larger than max_payload, ${this.messageBytesMax} bytes`;
      this.#handler.onRefused(`publish ${name}`, reason);
      return;
    }

    this.#unconfirmed.push(message);
    this.pendingBytes += sizeOf(message);
    this.#connection.publish(name, data, isCopy ? { reply: copyReplySubject } : undefined);

    this.#bytesSincePing += sizeOf(message);
    if (this.#bytesSincePing < pingEveryBytes) return;
    this.#bytesSincePing = 0;
    this.settled().catch(() => {});
  }

  async settled(): Promise<void> {
    if (this.#isClosed) throw new Error("the link is closed");

    const sent = this.#confirmed + this.#unconfirmed.length;
    await new Promise<void>((resolve, reject) => {
      this.#pending.add(reject);
      const onAnswer = () => {
        this.#pending.delete(reject);
        resolve();
      };
      this.#connection.flush().then(onAnswer, reject);
    });

    for (const message of this.#unconfirmed.splice(0, sent - this.#confirmed)) {
      this.#confirmed += 1;
      this.pendingBytes -= sizeOf(message);
    }
  }

  unread(bytesMax: number): readonly BrokerMessage[] {
    const at = this.#unconfirmed.findIndex(({ data }) => data.length > bytesMax);
    return at < 0 ? [] : this.#unconfirmed.slice(at);
  }

  async subscribe(names: readonly string[]): Promise<void> {
    if (this.#isClosed) throw new Error("the link is closed");

    const usedWildcard = this.#usesWildcard;
    for (const name of names) this.#add(name);
    await this.settled();

    // The errors arrived before the answer, but the client library passes them on later.
    await new Promise((resolve) => setImmediate(resolve));
    if (this.#usesWildcard !== usedWildcard) await this.settled();
  }

  async #switchToWildcard(): Promise<void> {
    if (this.#usesWildcard) return;
    this.#usesWildcard = true;
    const fix = "set max_subscriptions higher than the number of topics on a node";
    this.#handler.onRefused("subscription", `maximum subscriptions exceeded; ${fix}`);

    const topics = [...this.#subscriptions.keys()].filter((name) => topicName.test(name));
    // Ending two subscriptions makes room for the wildcards. The others stay until the wildcards work, so that no message is lost.
    for (const name of topics.slice(0, 2)) this.unsubscribe(name);
    for (const name of topics) this.#add(name);
    await this.settled();
    for (const name of topics) this.unsubscribe(name);
  }

  #add(given: string): void {
    const name = this.#usesWildcard ? given.replace(topicName, "*") : given;
    if (this.#subscriptions.has(name)) return;

    const isWildcard = name !== given;
    const callback = (error: Error | null, message: Msg) => {
      if (error !== null) {
        // `#readStatus` reports it.
        this.#subscriptions.delete(name);
        return;
      }

      // The client library decodes the subject and the reply when they are read, which takes long.
      const subject = isWildcard ? message.subject : name;
      const arrivesTwice = isWildcard && this.#subscriptions.has(subject);
      if (arrivesTwice) return;
      this.#handler.onMessage(subject, message.data, () => message.reply === copyReplySubject);
    };
    this.#subscriptions.set(name, this.#connection.subscribe(name, { callback }));
  }

  unsubscribe(name: string): void {
    this.#subscriptions.get(name)?.unsubscribe();
    this.#subscriptions.delete(name);
  }

  destroy(): void {
    this.#end("closed");
    // Closes the socket at once.
    this.#connection.close().catch(() => {});
  }

  #end(reason: string): void {
    this.#isClosed = true;
    this.#subscriptions.clear();
    for (const reject of this.#pending) reject(new Error(reason));
    this.#pending.clear();
  }

  async #readStatus(): Promise<void> {
    for await (const status of this.#connection.status()) {
      if (status.type === "ldm") this.#handler.onLeaving();
      if (status.type !== "error") continue;

      const { error } = status;
      if (isFull.test(error.message)) {
        this.#switchToWildcard().catch(() => {});
        continue;
      }

      // A `PermissionViolationError`. Its class is not imported, because the package is loaded later.
      const isDenied = "operation" in error && "subject" in error;
      const operation = isDenied ? `${error.operation} ${error.subject}` : "a command";
      this.#handler.onRefused(operation, reasonOf(error));
    }
  }
}
