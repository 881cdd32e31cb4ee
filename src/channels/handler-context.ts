import { type HandlerResult, type MaybePromise, OK, type Reply, toReply } from "../shared/result.js";
import { ActionRunner } from "./action-runner.js";
import type { AttachedChannel } from "./attachment.js";
import type { ChannelContext, SocketInfo, SocketRef } from "./channel-types.js";
import type { Broadcast } from "./delivery/broadcast.js";
import { checkRoomEvent } from "./delivery/reserved-names.js";
import { HistoryAccess } from "./history-access.js";
import type { JoinedChannel } from "./joined-channel.js";
import { Subscriptions } from "./subscriptions.js";

/** `ch`: what the callbacks of the application can do with their channel. {@link ChannelContext} documents the members. */
export class HandlerContext implements ChannelContext<Record<string, unknown>, Record<string, object>> {
  readonly topic: string;
  readonly assigns: Record<string, unknown>;
  readonly #channel: JoinedChannel;

  constructor(channel: JoinedChannel, socketAssigns: object, routeAssigns: object) {
    this.topic = channel.topic;
    this.assigns = mergeAssigns(socketAssigns, routeAssigns);
    this.#channel = channel;
  }

  /** The channel behind `ch`, for features that the application passes `ch` to. Throws a TypeError for other values. */
  static channelOf(ch: object): AttachedChannel {
    if (ch instanceof HandlerContext) return ch.#channel;
    throw new TypeError("expected the channel that was passed to a callback");
  }

  get socket(): SocketInfo {
    return this.#channel.session;
  }

  get pushId(): string | undefined {
    return this.#channel.call?.pushId;
  }

  get pushKey(): string | undefined {
    return this.#channel.pushKey;
  }

  get since(): string | undefined {
    return this.#channel.attachment(HistoryAccess)?.since;
  }

  limitHistory(since: string): void {
    this.#channel.attachment(HistoryAccess)?.limit(since, this.topic);
  }

  push(event: string, payload: object): void {
    if (this.#channel.callbacks.room !== undefined) checkRoomEvent(event);
    this.#channel.push(event, payload);
  }

  broadcast(event: string, payload: object, topic = this.topic): void {
    this.#channel.requireJoined("broadcast");
    this.#channel.broadcast(topic, event, payload, undefined);
  }

  broadcastFrom(event: string, payload: object, topic = this.topic): void {
    this.#channel.requireJoined("broadcastFrom");
    this.#channel.broadcast(topic, event, payload, this.#channel);
  }

  /** Only channels with state have this method in their type. */
  call(action: string, payload?: unknown): Promise<Reply> {
    const runner = this.#channel.attachment(ActionRunner);
    if (runner === undefined) throw new TypeError("ch.call needs a channel with state: add .state(…) to it");

    return runner.callAction(this.#channel, action, payload);
  }

  afterJoin(callback: () => MaybePromise<HandlerResult>): void {
    this.#channel.post(() => {
      this.#channel.call?.begin("afterJoin");
      return callback();
    });
  }

  socketRef(): SocketRef | undefined {
    const { call } = this.#channel;
    if (call?.message === undefined || call.message.ref === null) return undefined;

    // Without the payload, which a late reply would keep in memory.
    const push = { ref: call.message.ref };
    call.repliesLater = true;
    return { reply: (answer) => this.#channel.replyLater(push, toReply(answer) ?? OK) };
  }

  send(message: unknown): void {
    if (this.#channel.alive) this.#channel.post(() => this.#callInfo(message));
  }

  #receive(broadcast: Broadcast): void {
    // The presences of a channel end before its subscriptions, which still get the diff.
    if (!this.#channel.alive) return;

    const { topic, event } = broadcast;
    this.#channel.postBroadcast(broadcast, () =>
      this.#callInfo({ topic, event, payload: broadcast.payload }, event),
    );
  }

  #callInfo(message: unknown, event?: string): MaybePromise<HandlerResult> {
    const { call, callbacks, session } = this.#channel;
    const { info } = callbacks;

    call?.begin("info", event);
    if (info !== undefined) return info(this, message);

    session.mount.logger.warn("message for a channel without info callback", {
      topic: this.topic,
      fix: "add .info(…) to the channel",
    });
    return undefined;
  }

  subscribe(topic: string): void {
    const channel = this.#channel;
    const { pubsub } = channel.session.mount;
    pubsub.names.checkTopic(topic);

    // A handler may still run after its channel has ended. Its subscription would never end.
    if (!channel.alive) return;

    const subscriptions = channel.attachment(Subscriptions) ?? channel.attach(new Subscriptions());
    const cancel = pubsub.listenUnparsed(topic, (broadcast) => this.#receive(broadcast), channel);
    subscriptions.add(topic, cancel);
  }

  unsubscribe(topic: string): void {
    this.#channel.attachment(Subscriptions)?.remove(topic);
  }

  stop(reason = "normal"): void {
    this.#channel.requireJoined("stop");
    this.#channel.end({ kind: "stopped", reason });
  }

  /** Otherwise a handler that takes its first argument for the payload would send the assigns to the client. */
  toJSON(): never {
    throw new TypeError("a channel cannot be sent: a handler's arguments are (ch, payload)");
  }
}

/** An instance of a class, such as a user of the database, keeps its methods. */
function mergeAssigns(socketAssigns: object, routeAssigns: object): Record<string, unknown> {
  const merged = { ...socketAssigns, ...routeAssigns };
  const prototype = Object.getPrototypeOf(socketAssigns) ?? Object.prototype;
  if (prototype === Object.prototype) return merged;

  return Object.create(prototype, Object.getOwnPropertyDescriptors(merged));
}
