import { reasonOf } from "../../../shared/connect-error.js";
import type { Random } from "../../../shared/random.js";
import type { BrokerLink, BrokerLinkHandler, BrokerMessage } from "../../shared/driver.js";
import { connectClient, type RedisAccess, type RedisClient } from "./redis-client.js";
import { isNotPermitted, isRefusedCommand } from "./redis-errors.js";
import { redisPackage } from "./redis-package.js";
import { isReplica, primaryOf, ReplicaError } from "./server-role.js";

/** Protocol bytes of a published message in addition to name and data. */
const overheadBytes = 48;

/**
 * Redis returns a link's own messages. So every message begins with the id of its publisher. Scripts use blanks instead, and
 * all links receive their messages.
 */
export const publisherBytes = 8;

/** Begins the ids of publishers. */
const publisherPrefix = "sg\x01";
/** In place of it in copies for nodes without history. */
const copyPrefix = "sc";

export function createPublisherId(random: Random): Uint8Array {
  return Buffer.concat([Buffer.from(publisherPrefix), random.bytes(publisherBytes - publisherPrefix.length)]);
}

/** A denied PING is also an answer. */
function ignoreReply(error: unknown): void {
  if (!(error instanceof redisPackage.ErrorReply)) throw error;
}

interface RedisClients {
  readonly remote: string;
  /** Of this publisher. */
  readonly id: Uint8Array;
  readonly publisher: RedisClient;
  readonly subscriber: RedisClient;
  readonly handler: BrokerLinkHandler;
}

/**
 * Two connections to one server: one publishes, the other is subscribed. The server closes the second one if this node
 * reads too slowly, which does not affect published messages.
 */
export class RedisLink implements BrokerLink {
  readonly #clients: RedisClients;
  /** Redis's default limit. */
  readonly messageBytesMax = 512 * 1_048_576;
  pendingBytes = 0;
  #isClosed = false;

  private constructor(clients: RedisClients) {
    this.#clients = clients;
  }

  /** Connects both clients. `id`: random. Rejects with `engine_refused` or `engine_unreachable`. */
  static async connect(access: RedisAccess, id: Uint8Array, handler: BrokerLinkHandler): Promise<RedisLink> {
    const { where: remote } = access;
    let lost: string | undefined;
    // Another server is tried if this one fails now, so the handler must not know.
    let onLost = (reason: string): void => {
      lost ??= reason;
    };

    const publisher = await connectClient(access, (reason) => onLost(reason));
    try {
      if (await isReplica(publisher)) throw new ReplicaError(remote, await primaryOf(publisher));
      const subscriber = await connectClient(access, (reason) => onLost(reason));
      const link = new RedisLink({ remote, id, publisher, subscriber, handler });
      onLost = (reason) => link.lose(reason);
      if (lost !== undefined) link.lose(lost);
      return link;
    } catch (error) {
      publisher.destroy();
      throw error;
    }
  }

  get remote(): string {
    return this.#clients.remote;
  }

  /** Reports a refusal to the handler. */
  async subscribe(names: readonly string[]): Promise<void> {
    await this.subscribeOrReject(names).catch((error: unknown) => {
      if (this.#isClosed) throw error;
      this.#onError(error, `subscribe ${names[0]}`);
    });
  }

  /** Rejects with the error reply if this node may not have the names, or when the link is lost. */
  async subscribeOrReject(names: readonly string[]): Promise<void> {
    // The client library would never answer.
    if (this.#isClosed) throw new Error("the link is closed");

    try {
      await this.#clients.subscriber.subscribe([...names], this.#onMessage, true);
    } catch (error) {
      if (isNotPermitted(error) && !this.#isClosed) throw error;
      // Any other missing subscription is a lost link.
      this.lose(reasonOf(error));
    }
    if (this.#isClosed) throw new Error("the link is closed");
  }

  unsubscribe(name: string): void {
    const done = this.#clients.subscriber.unsubscribe(name, this.#onMessage, true);
    done.catch((error) => this.#onError(error, `unsubscribe ${name}`));
  }

  readonly #onMessage = (message: Buffer, channel: Buffer): void => {
    const { id, handler } = this.#clients;
    if (message.subarray(0, publisherBytes).equals(id)) return;

    const isCopy = message[1] === copyPrefix.charCodeAt(1) && message[0] === copyPrefix.charCodeAt(0);
    // Names are ASCII.
    const name = channel.toString("latin1");
    handler.onMessage(name, message.subarray(publisherBytes), isCopy ? () => true : undefined);
  };

  publish({ name, data, isCopy }: BrokerMessage): void {
    if (this.#isClosed) return;

    const { id: own, publisher } = this.#clients;
    const id = isCopy ? Buffer.concat([Buffer.from(copyPrefix), own.subarray(copyPrefix.length)]) : own;

    const size = name.length + data.length + overheadBytes;
    this.pendingBytes += size;
    const onSent = (error?: unknown) => {
      this.pendingBytes -= size;
      if (error !== undefined) this.#onError(error, `publish ${name}`);
    };

    publisher.sendCommand(["PUBLISH", name, Buffer.concat([id, data])]).then(() => onSent(), onSent);
  }

  /** Runs a command. Strings in the reply are bytes. Rejects with the error reply, or when the link is lost. */
  command(args: readonly (string | Buffer)[]): Promise<unknown> {
    const { BLOB_STRING } = redisPackage.RESP_TYPES;
    return this.#clients.publisher.sendCommand(args, { typeMapping: { [BLOB_STRING]: Buffer } });
  }

  async settled(): Promise<void> {
    const { publisher, subscriber } = this.#clients;
    const [hasMoved] = await Promise.all([isReplica(publisher), subscriber.ping().catch(ignoreReply)]);
    if (hasMoved) this.lose("the server has become a replica");
  }

  destroy(): void {
    this.#isClosed = true;
    this.#clients.publisher.destroy();
    this.#clients.subscriber.destroy();
  }

  /** A refused operation is reported. Any other error closes the link. */
  #onError(error: unknown, operation: string): void {
    if (this.#isClosed) return;
    if (isRefusedCommand(error)) this.#clients.handler.onRefused(operation, reasonOf(error));
    else this.lose(reasonOf(error));
  }

  /** Closes the link and reports it as lost. */
  lose(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#clients.handler.onLost(reason);
  }
}
