/**
 * How a feature takes part in sessions and channels. Rooms and history are also known there by name, where they change the order of
 * pushes and replies, or the protocol.
 *
 * A feature implements the hooks that it needs. Each hook gets the session or channel as its first argument, so an attachment without
 * state of its own can be shared. Hooks run in the order of the attachments, and MUST NOT throw unless they say so.
 *
 * | Feature | Attachment | Attached by |
 * | --- | --- | --- |
 * | history | `ChannelHistory` | `channelAttachments` in `mount.ts` |
 * | presence | `ChannelPresence` | `channelAttachments` in `mount.ts` |
 * | presence that clients set | `PublishedPresence` | `channelAttachments` in `mount.ts` |
 * | rooms | `ChannelRoom` | `channelAttachments` in `mount.ts` |
 * | `ch.subscribe` | `Subscriptions` | `channel.attach`, at the first call |
 * | documents | `Postponer` | `channel.attach`, at the first edit |
 * | tokens | `SessionAuth` | `session.attach`, in `openSession` |
 * | dashboard | `Follower` | `session.attach`, while it follows the session |
 */

import type { HandlerResult, MaybePromise, Reply } from "../shared/result.js";
import type { Call, ReplyCondition } from "./call.js";
import type { ChannelCallbacks } from "./channel-definition.js";
import type { SocketInfo, TerminateReason } from "./channel-types.js";
import type { ClientIdentity } from "./client-identity.js";
import type { Broadcast, Payload } from "./delivery/broadcast.js";
import type { Address } from "./delivery/serializer.js";
import type { SessionWriter } from "./delivery/session-writer.js";
import type { FeedReader } from "./delivery/topic-feed.js";
import type { Frame, FrameBatch } from "./frame.js";
import type { Message } from "./protocol/message.js";

/** The hooks of a channel, in the order of its life. */
export interface ChannelAttachment {
  /** Takes its own params out of those of the join. Returns the rest, which the schema and `join` get. May throw. */
  takeParams?(channel: AttachedChannel, params: Payload): Payload;

  /**
   * Runs after `join` has accepted the client. The reply to the join waits for the result, within `joinTimeoutMs`. An error reply
   * refuses the join, and an exception or rejection crashes it.
   *
   * The join of a client that has disconnected does not wait, and may skip this hook. So the other hooks can run without it.
   */
  prepareJoin?(channel: AttachedChannel): MaybePromise<Reply | undefined>;

  /** The reply to the join was sent. Frames that the hook sends precede all broadcasts, and those of `afterJoin`. */
  onJoined?(channel: AttachedChannel): void;

  /** Returns true if it handles a message of the client. The message then skips the mailbox, and the check of permissions. */
  consume?(channel: AttachedChannel, message: Message, frame: string | Uint8Array): boolean;

  /** Returns true if it sends a broadcast of the channel's callbacks, in place of PubSub. `from` does not receive it. May throw. */
  publish?(
    channel: AttachedChannel,
    topic: string,
    event: string,
    payload: object,
    from: object | undefined,
  ): boolean;

  /** Whether a broadcast goes to `intercept`, and not straight to the client. MUST be the same for all channels of a route. */
  intercepts?(broadcast: Broadcast): boolean;
  /** The call of `intercept` follows, on a busy node in a later turn. */
  willIntercept?(broadcast: Broadcast): void;
  intercept?(channel: AttachedChannel, broadcast: Broadcast): void;

  /** The client has new permissions, which still allow the topic. */
  onPermissionsChanged?(channel: AttachedChannel): void;

  /** The channel has ended, or its join has failed. Runs exactly once, and does not wait for a running callback. */
  onEnd?(channel: AttachedChannel): void;
}

/** The hooks of a session: one connection with all its channels. */
export interface SessionAttachment {
  /** A frame has arrived. It is not decoded or checked yet. */
  onFrameIn?(session: AttachedSession, frame: string | Uint8Array, byteLength: number): void;
  /** Frames were queued for the client. */
  onFramesOut?(session: AttachedSession, frames: Frame | FrameBatch): void;
  /** Returns true if it handles a message of the client. `channel` is undefined if the client has not joined the topic. */
  consume?(session: AttachedSession, message: Message, channel: AttachedChannel | undefined): boolean;

  /** The error reply if the client may not join a topic. Asked several times during a join, because permissions can change. */
  joinRefusal?(session: AttachedSession, topic: string): Reply | undefined;
  /** The error reply if the client may not push an event. Asked right before the handler runs. */
  pushRefusal?(session: AttachedSession, topic: string, event: string): Reply | undefined;
  /** Whether the client may have a presence in a topic. */
  mayTrack?(session: AttachedSession, topic: string): boolean;

  /** The transport has closed. `session.ended` is already true if the server has closed it. */
  onClose?(session: AttachedSession, code: number, reason: string): void;
}

/** A channel as its attachments use it. Handlers have another view, `ch`; `HandlerContext.channelOf(ch)` returns this one. */
export interface AttachedChannel extends FeedReader, Address {
  readonly session: AttachedSession;
  readonly callbacks: ChannelCallbacks;
  /** `ch`: the first argument of the application's callbacks. */
  readonly context: { readonly assigns: object };
  /** False after the end. */
  readonly alive: boolean;
  /** The callback that is running. Undefined between callbacks, and during `join` and `terminate`. */
  readonly call: Call | undefined;
  readonly client: ClientIdentity;
  /** Stands for the push that is being handled, if it has an id. It is the same on all nodes, and differs for other users. */
  readonly pushKey: string | undefined;
  readonly route: { readonly pattern: string };
  /** Whether a push has failed in an outage, and its retry has not come yet. */
  readonly awaitsRetry: boolean;

  /** The attachment of a class, if the channel has one. */
  attachment<Found extends ChannelAttachment>(type: ClassOf<Found>): Found | undefined;
  /** Adds an attachment to a channel that is alive, and returns it. */
  attach<Added extends ChannelAttachment>(attachment: Added): Added;
  /** Runs a callback like a handler: after those that run or wait, and an exception crashes the channel. */
  post(callback: () => MaybePromise<HandlerResult>): void;
  /** Like `post`, for a callback that holds a broadcast. If too many bytes wait already, the channel ends instead. */
  postBroadcast(broadcast: Broadcast, callback: () => MaybePromise<HandlerResult>): void;
  /**
   * Runs a callback that reads a broadcast from the history, within the running item. `laterBytes` of the replay wait for it. If too many
   * bytes wait already, the channel ends instead.
   */
  replayBroadcast(
    broadcast: Broadcast,
    laterBytes: number,
    callback: () => MaybePromise<HandlerResult>,
  ): MaybePromise<HandlerResult>;
  /** Like `post`, but before the callbacks of `afterJoin`. Only in `onJoined`. */
  postFirst(callback: () => MaybePromise<HandlerResult>): void;
  /** Sends an event to the client. Throws `not_joined` before the reply to the join. */
  push(event: string, payload: object): void;
  /** Throws `not_joined` before the reply to the join. `call` is the name of the function that the application has called. */
  requireJoined(call: string): void;
  /** Makes the reply of the running callback wait for a condition, and also later replies through `socketRef`. */
  delayReply(condition: ReplyCondition): void;
  /** A push has failed in an outage. If the next push with an id is not its retry, the channel ends. Does nothing without an id. */
  awaitRetry(pushId: string | undefined): void;
  mayTrack(topic: string): boolean;
  /** Calls `onPermissionsChanged` of the attachments. */
  applyPermissions(): void;
  /** Ends the broadcasts to the client for good. */
  mute(): void;
  /** Mutes the channel. After the callbacks that run or wait, the channel closes with this payload of `phx_close`. */
  closeAfterCallbacks(payload: object, reason?: TerminateReason): void;
  /** Not before `onJoined`: `prepareJoin` refuses a join. */
  end(reason: TerminateReason): void;
}

/** A session as its attachments use it. */
export interface AttachedSession extends SocketInfo {
  /** What the socket's `connect` has returned. */
  readonly assigns: object;
  /** The subject of the token, or else the result of the socket's `user` or `id`. What the client chooses is scoped to this user. */
  readonly userId: string | undefined;
  /** Whether the handshake had nothing that tells one client from another. */
  readonly isAnonymous: boolean;
  /** The name that `simurgh/client` sends, the same for all connections of one client. Undefined for other clients. */
  readonly clientName: string | undefined;
  /** Whether the client has asked for the changes of all its rooms. Asking after a join would cost it whole states for a round trip. */
  readonly takesDiffs: boolean;
  /** Whether the connection is closed. Messages that arrived before may still be handled. */
  readonly ended: boolean;
  readonly writer: SessionWriter;
  /** The joined channels. */
  readonly channels: Iterable<AttachedChannel>;

  attach(attachment: SessionAttachment): void;
  detach(attachment: SessionAttachment): void;
  /** The attachment of a class, if the session has one. */
  attachment<Found extends SessionAttachment>(type: ClassOf<Found>): Found | undefined;
  /** The error reply if the client may not join a topic now. */
  joinRefusal(topic: string): Reply | undefined;
  /** The error reply if the client may not push an event now. */
  pushRefusal(topic: string, event: string): Reply | undefined;
  /** Makes `writer.isBehind` notice a slow link long before the socket is full. It costs pings. */
  watchLag(): void;
  /** Holds all further frames of the client, until the returned function is called. */
  holdFrames(): () => void;
  /** Closes the connection after all pending messages were sent. */
  close(code: number, reason: string): void;
}

export type ClassOf<Instance> = abstract new (...parameters: never[]) => Instance;

/** Shared by all sessions and channels without attachments, to save memory. */
export const NO_ATTACHMENTS: readonly never[] = [];

export function findAttachment<Found>(
  attachments: readonly object[],
  type: ClassOf<Found>,
): Found | undefined {
  for (const attachment of attachments) {
    if (attachment instanceof type) return attachment;
  }
  return undefined;
}
