import type { AttachedChannel, ChannelAttachment } from "../channels/attachment.js";
import { clientKeyOf } from "../channels/client-identity.js";
import type { ClientPresence, Publication } from "../channels/presence-definition.js";
import type { Message } from "../channels/protocol/message.js";
import { clientPresenceEvents, presenceEvents } from "../channels/protocol/presence.js";
import { pushIdOf } from "../channels/protocol/push-ref.js";
import { heapBytesOfMessage, SMALL_MESSAGE_BYTES } from "../limits/message-memory.js";
import type { NodeGuards } from "../limits/node-guards.js";
import { error, isPromise, type MaybePromise, OK, Reply } from "../shared/result.js";
import type { ListReader } from "./list-feeds.js";
import { CompactReader, PhoenixReader } from "./list-readers.js";
import type { NodePresence } from "./node-presence.js";
import { getsPhoenixEvents, PresenceDefinition } from "./presence.js";
import type { Claim } from "./replacements.js";
import { clientSettings } from "./settings.js";
import type { Entry } from "./state/entry.js";
import { hasGrown, heapBytesOf } from "./state/text-entry.js";

/** 66 bits. Each change of a presence is sent with its key. */
const KEY_LENGTH = 11;

/** Has the entries of all channels with `.presence(…)`. */
const ofChannels = new PresenceDefinition(clientSettings({ name: "phx_clients" }));

/** The presences whose schema has returned a promise. Only their messages wait. */
const asynchronous = new WeakSet<ClientPresence>();

/** The presence that an endpoint must run for a channel. */
export function presenceFor({ presence = ofChannels }: ClientPresence): object {
  return presence;
}

/**
 * One client in a channel whose clients set their own presence. Its messages skip the mailbox: behind a slow handler or an outage of the
 * store, the positions of a cursor would fill it.
 */
export class PublishedPresence implements ChannelAttachment {
  readonly #declared: ClientPresence;
  readonly #node: NodePresence;
  readonly #guards: NodeGuards;
  #ownKey = "";
  #claim: Claim | undefined = undefined;
  /** Whether the client has a newer connection. What still arrives on this one is outdated. */
  #isReplaced = false;
  #reader: ListReader | undefined = undefined;
  /** Set while an asynchronous schema runs. Only the newest of the messages that arrive meanwhile is kept. */
  #checking: { next: Message | undefined } | undefined = undefined;

  constructor(declared: ClientPresence, node: NodePresence, guards: NodeGuards) {
    this.#guards = guards;
    this.#declared = declared;
    this.#node = node;
  }

  onJoined(channel: AttachedChannel): void {
    const { client } = channel;
    // With the same key after a reconnect, readers see one client, even while its old connection lingers.
    const key = client.name === undefined ? this.#node.createKey() : clientKeyOf(client);
    this.#ownKey = key.slice(0, KEY_LENGTH);
    if (client.name !== undefined) this.#replaceEarlierChannel(channel);

    if (!getsPhoenixEvents(channel)) return;
    channel.post(() => {
      if (channel.alive && this.#reader === undefined) this.#read(channel, new PhoenixReader(channel));
    });
  }

  consume(channel: AttachedChannel, message: Message, frame: string | Uint8Array): boolean {
    if (message.event === this.#declared.event) this.#admit(channel, message, frame);
    else if (message.event === clientPresenceEvents.others) this.#readCompact(channel);
    else return false;

    return true;
  }

  onEnd(channel: AttachedChannel): void {
    if (this.#reader !== undefined) this.#node.feeds.remove(channel.topic, this.#reader);
    if (this.#claim !== undefined) this.#node.replacements?.remove(this.#claim);
  }

  #replaceEarlierChannel(channel: AttachedChannel): void {
    const { topic, joinRef } = channel;
    const key = this.#ownKey;

    this.#claim = {
      id: key + topic,
      order: Number(joinRef),
      onReplaced: () => {
        this.#isReplaced = true;
        this.#node.untrack(channel, topic, key);
      },
    };
    this.#node.replacements?.add(this.#claim, this.#node.topics.getByKey(topic, key).length > 0);
  }

  #readCompact(channel: AttachedChannel): void {
    // The compact format would bypass the application's `intercept`.
    const isFiltered = getsPhoenixEvents(channel) && channel.callbacks.intercepts.has(presenceEvents.diff);
    if (isFiltered || this.#reader instanceof CompactReader) return;

    this.#read(channel, new CompactReader(channel, this.#ownKey, this.#declared.clockOf));
  }

  #read(channel: AttachedChannel, reader: ListReader): void {
    const previous = this.#reader;
    this.#reader = reader;

    channel.session.watchLag();
    this.#node.feeds.add(channel.topic, reader);
    // Last, so that the node stays subscribed to the topic's moves.
    if (previous !== undefined) this.#node.feeds.remove(channel.topic, previous);
  }

  /** Messages that wait for an asynchronous schema count like pushes that wait for their handler. */
  #admit(channel: AttachedChannel, message: Message, frame: string | Uint8Array): void {
    const { messages, reports } = this.#guards;
    const { session, topic } = channel;

    if (
      asynchronous.has(this.#declared) &&
      messages.holdsTooMuch(session) &&
      heapBytesOfMessage(frame) > SMALL_MESSAGE_BYTES
    ) {
      reports.exceeded("messageMemory", { topic });
      this.#answer(channel, message, this.#publish(channel, { meta: error({ reason: "inbox full" }) }));
      return;
    }

    this.#receive(channel, message);
    if (this.#checking !== undefined) messages.hold(session, message, frame);
  }

  #receive(channel: AttachedChannel, message: Message): void {
    if (this.#checking !== undefined) {
      if (this.#checking.next !== undefined) this.#answer(channel, this.#checking.next, undefined);
      this.#checking.next = message;
      return;
    }

    const read = this.#readSafely(channel, message);
    if (isPromise(read)) void this.#publishLater(channel, message, read);
    else this.#answer(channel, message, this.#publish(channel, read));
  }

  /** An exception only refuses the value. If it crashed the channel, the client would send the same value after each join. */
  #readSafely(
    { context, topic, session }: AttachedChannel,
    { payload }: Message,
  ): MaybePromise<Publication | Reply> {
    const refuse = (cause: unknown): Publication => {
      this.#node.reportCrash(cause, topic, session.userId);
      return { meta: error({ reason: "presence crashed" }) };
    };

    try {
      const read = this.#declared.read(context, payload);
      return isPromise(read) ? read.catch(refuse) : read;
    } catch (cause) {
      return refuse(cause);
    }
  }

  async #publishLater(
    channel: AttachedChannel,
    message: Message,
    read: Promise<Publication | Reply>,
  ): Promise<void> {
    asynchronous.add(this.#declared);
    this.#checking = { next: undefined };
    this.#answer(channel, message, this.#publish(channel, await read));

    const { next } = this.#checking;
    this.#checking = undefined;
    if (next === undefined) return;

    if (channel.alive) this.#receive(channel, next);
    else this.#guards.messages.release(next);
  }

  /** As with a handler that returns nothing, only a push with an id gets the reply `ok`. */
  #answer(channel: AttachedChannel, message: Message, refusal: Reply | undefined): void {
    this.#guards.messages.release(message);

    const reply = refusal ?? (pushIdOf(message.ref) === undefined ? undefined : OK);
    if (reply !== undefined && channel.alive) channel.writer.reply(channel, message.ref, reply);
  }

  /** Returns the refusal, if there is one. */
  #publish(channel: AttachedChannel, read: Publication | Reply): Reply | undefined {
    if (read instanceof Reply) return read;

    const { key = this.#ownKey, meta, issue } = read;
    if (issue !== undefined) this.#node.warnOfInvalid(channel.topic, issue);

    if (meta === null || (this.#isReplaced && key === this.#ownKey)) {
      this.#node.untrack(channel, channel.topic, key);
      return undefined;
    }

    const refusal = meta instanceof Reply ? meta : this.#set(channel, key, meta);
    // Better to hide a cursor than to leave it at an outdated position.
    if (refusal !== undefined) this.#node.untrack(channel, channel.topic, key);
    return refusal;
  }

  #set(channel: AttachedChannel, key: string, meta: object): Reply | undefined {
    const before = this.#node.find(channel, channel.topic, key);
    const result = this.#node.set(channel, key, meta);
    if (result.ok) return this.#checkMemory(channel, key, before);

    const tooLarge = `presence above ${this.#node.settings.metaBytesMax} bytes`;
    const reasons: ClientPresence["reasons"] = { meta_too_large: tooLarge, ...this.#declared.reasons };
    return error({ reason: reasons[result.reason] ?? result.reason });
  }

  /**
   * Refuses only a large value that has grown, so that nobody can block the cursors of others. The value is set already, but readers and
   * other nodes get changes only in a later turn.
   */
  #checkMemory(channel: AttachedChannel, key: string, before: Entry | undefined): Reply | undefined {
    const entry = this.#node.find(channel, channel.topic, key);
    if (!hasGrown(before, entry)) return undefined;

    let connectionBytes = 0;
    for (const joined of channel.session.channels) {
      const published = joined.attachment(PublishedPresence);
      if (published !== undefined) connectionBytes += heapBytesOf(published.#node.presencesOf(joined));
    }

    // After a crash or a reconnect, the client's earlier value is still listed, but will soon make room for this one.
    const [earlier, ...more] = this.#node.topics
      .getByKey(channel.topic, key)
      .filter((other) => other !== entry);
    const isReturning = more.length === 0 && !hasGrown(earlier, entry);

    const { presences } = this.#guards;
    const reason =
      presences.refusalForConnection(channel.topic, connectionBytes) ??
      (isReturning ? undefined : presences.refusalForNode(channel.topic));
    return reason === undefined ? undefined : error({ reason });
  }
}
