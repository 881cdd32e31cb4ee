import type { HandlerResult, MaybePromise, Sendable } from "../shared/result.js";

/**
 * The payload of a push or broadcast: an object that JSON can write, or bytes. Lists, functions and promises are
 * errors.
 */
export type EventPayload =
  | Uint8Array
  | { readonly [key: string]: unknown }
  // Objects of interfaces and classes. The excluded methods are those of lists, functions and promises.
  | (object & { readonly [Symbol.iterator]?: never; readonly apply?: never; readonly then?: never });

/** Payload types by event name, such as `{ new_msg: Message }`. */
export type EventMap<Events> = { readonly [Event in keyof Events]: EventPayload };

/** Why a channel ended, as `terminate` is told. */
export type TerminateReason =
  /** The client left. */
  | { readonly kind: "left" }
  /** The connection was closed, or the node drains. */
  | { readonly kind: "closed" }
  /** The client joined the topic again on the same connection. Pushes are dropped now. */
  | { readonly kind: "rejoined" }
  /** The client renewed its token, and the new one does not permit the topic. */
  | { readonly kind: "permission_lost" }
  /** A handler returned or called stop. */
  | { readonly kind: "stopped"; readonly reason: string }
  /** A handler threw. */
  | { readonly kind: "crashed"; readonly error: unknown };

/** Replies to one message later. It may be used several times, and after the channel has ended. */
export interface SocketRef {
  /**
   * Sends the reply, as if the handler had returned it.
   *
   * @example
   * ```ts
   * const ref = ch.socketRef();
   * ref?.reply(error({ reason: "the export has failed" }));
   * ```
   */
  reply(answer: Sendable): void;
}

/** The connection that a channel belongs to. */
export interface SocketInfo {
  /** The result of the socket's `id` callback. */
  readonly id: string | undefined;
  readonly transport: "websocket" | "longpoll";
  readonly vsn: "1.0.0" | "2.0.0";
}

/** One client in one topic: the first argument of all callbacks of a channel. */
export interface ChannelContext<Assigns extends object, Sends> {
  readonly topic: string;
  /** State of this channel. It starts as a copy of the socket's assigns and may be changed. */
  readonly assigns: Assigns;
  readonly socket: SocketInfo;
  /**
   * The id of the push that is handled, if its client retries it until it is answered. Undefined for other pushes. The client
   * chooses it, so other clients can send the same: in a database use `pushKey`.
   */
  readonly pushId: string | undefined;
  /**
   * 22 characters that stand for `pushId`, its user, its client and the topic. The handler may run several times with the same key,
   * also on other nodes, so use it as a unique key in a database. Undefined without `pushId`.
   */
  readonly pushKey: string | undefined;
  /** In a channel with history: where the client asked to start when it joined. A position, or a count such as `"-50"`. */
  readonly since: string | undefined;

  /**
   * Limits how far back this client can read the history, now and with later requests. Call it in `join`. It takes a position, `""`
   * for no messages from before this join, or a count such as `"-10"`. Throws a TypeError for other values.
   *
   * @example
   * ```ts
   * ch.limitHistory("-10");
   * ```
   */
  limitHistory(since: string): void;

  /**
   * Sends an event to this client.
   *
   * @example
   * ```ts
   * ch.push("said", { body: "Only you can see this." });
   * ```
   */
  push<Event extends keyof Sends & string>(event: Event, payload: Sends[Event]): void;

  /**
   * Sends an event to all clients in a topic, on every node. Default: the topic of this channel.
   *
   * @example
   * ```ts
   * ch.broadcast("said", { body: "Hello, everyone" });
   * ch.broadcast("said", { body: "Hello, staff" }, "chat:staff");
   * ```
   */
  broadcast<Event extends keyof Sends & string>(event: Event, payload: Sends[Event], topic?: string): void;

  /**
   * Like `broadcast`, except that this channel does not receive the event.
   *
   * @example
   * ```ts
   * ch.broadcastFrom("said", { body: `${ch.assigns.name} has joined` });
   * ```
   */
  broadcastFrom<Event extends keyof Sends & string>(
    event: Event,
    payload: Sends[Event],
    topic?: string,
  ): void;

  /**
   * Calls `callback` after the reply to the join, before any message of the client is handled.
   *
   * @example
   * ```ts
   * channel<Events>().join((ch) => {
   *   ch.afterJoin(() => ch.push("said", { body: "Welcome!" }));
   * });
   * ```
   */
  afterJoin(callback: () => MaybePromise<HandlerResult>): void;

  /**
   * Replies later to the message that is being handled. Undefined: the client expects no reply.
   *
   * @example
   * ```ts
   * chat.on("export", (ch) => {
   *   // The channel handles the client's next messages meanwhile.
   *   const ref = ch.socketRef();
   *   setTimeout(() => ref?.reply({ url: "/exports/17.csv" }), 5_000);
   * });
   * ```
   */
  socketRef(): SocketRef | undefined;

  /**
   * Sends a message to the `info` callback of this channel.
   *
   * @example
   * ```ts
   * chat
   *   .on("remind_me", (ch) => {
   *     // Lost if the client reconnects. A room's timer would survive that.
   *     setTimeout(() => ch.send("remind"), 60_000);
   *   })
   *   .info((ch, message) => {
   *     if (message === "remind") ch.push("said", { body: "A minute has passed." });
   *   });
   * ```
   */
  send(message: unknown): void;

  /**
   * Subscribes this channel to another topic. Its events are passed to `info`, once for each subscription. Throws
   * `name_reserved` for the topics of the nodes, which begin with `phx_`.
   *
   * @example
   * ```ts
   * channel()
   *   .join((ch) => ch.subscribe("announcements"))
   *   .info((ch, message) => console.log(message)); // { topic, event, payload }
   * ```
   */
  subscribe(topic: string): void;

  /**
   * Ends all subscriptions of this channel to `topic`.
   *
   * @example
   * ```ts
   * // Lasts until the client rejoins. For longer, save the choice and check it in `join`.
   * chat.on("mute", (ch) => ch.unsubscribe("announcements"));
   * ```
   */
  unsubscribe(topic: string): void;

  /**
   * Ends this channel. See the function `stop` for the reasons.
   *
   * @example
   * ```ts
   * chat.intercept("said", (ch, message) => {
   *   if (message.body === `/kick ${ch.assigns.name}`) ch.stop();
   *   else ch.push("said", message);
   * });
   * ```
   */
  stop(reason?: string): void;
}
