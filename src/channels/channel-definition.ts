import type { StandardSchemaV1 } from "@standard-schema/spec";
import { invalid, refuseExtra } from "../options/option-checks.js";
import type {
  ActionCaller,
  ActionTypes,
  GivenUp,
  LeaveOptions,
  Member,
  MemberRoom,
  RetryOptions,
  RoomTypes,
  Save,
  StateOptions,
  Task,
  TaskOptions,
  Viewer,
} from "../rooms/room-types.js";
import type { SimurghError } from "../shared/errors.js";
import type { Json } from "../shared/json.js";
import {
  andThen,
  type HandlerResult,
  type MaybePromise,
  type Reply,
  type ReplyOf,
  type Sendable,
} from "../shared/result.js";
import { admissionOf } from "./admission-result.js";
import type { ChannelContext, EventPayload, TerminateReason } from "./channel-types.js";
import type { Payload } from "./delivery/broadcast.js";
import type { KeyFunction } from "./delivery/latest-keys.js";
import { type ClientPresence, definePresence, type FieldsFunction } from "./presence-definition.js";
import {
  type ActionDefinition,
  defineRoom,
  type MemberCallback,
  type RoomDefinition,
  SAVE_TASK,
  type UntypedRoom,
  type UntypedTask,
  withAction,
  withEnter,
  withLeave,
  withSave,
  withTask,
  withTimer,
} from "./room-definition.js";
import { isSchema } from "./schema.js";

/** What a client sends with an event, and the reply. `never`: the handler does not reply. */
export interface PushTypes<Payload, Answer> {
  readonly payload: Payload;
  readonly reply: Answer;
}

/** The types of a channel, for the typed client. They have no value at run time. */
export interface ChannelTypes {
  /** Assigns that the channel needs from its socket. */
  readonly assigns: unknown;
  readonly params: unknown;
  readonly joined: unknown;
  readonly sends: unknown;
  readonly pushes: unknown;
  readonly history: boolean;
  /** `RoomTypes`, if the channel has state. */
  readonly room?: unknown;
  /** What clients set and what they see, if the channel has `.presence(…)`. */
  readonly presence?: unknown;
}

export type AnyHandler = (ch: object, payload: unknown) => MaybePromise<HandlerResult>;

export interface SchemaHandler {
  readonly schema: StandardSchemaV1 | undefined;
  readonly handle: AnyHandler;
}

/** Marks the channels of this copy of the package. Another copy does not recognise results such as `error()`. */
export const packageBrand: unique symbol = Symbol();

/** The callbacks of a channel without their types, which were checked at the definition. */
export interface ChannelCallbacks {
  readonly brand: typeof packageBrand;
  readonly join: SchemaHandler | undefined;
  /** The events that clients can push. An action has no handler here, because its room runs it. */
  readonly events: ReadonlyMap<string, SchemaHandler | undefined>;
  readonly otherEvents:
    | ((ch: object, event: string, payload: unknown) => MaybePromise<HandlerResult>)
    | undefined;
  readonly intercepts: ReadonlyMap<string, AnyHandler>;
  readonly info: AnyHandler | undefined;
  /** Events that are kept for clients that reconnect. */
  readonly history: ReadonlySet<string> | undefined;
  /** Events of which a slow client gets only the newest message for each key. */
  readonly latest: ReadonlyMap<string, KeyFunction>;
  readonly terminate: ((ch: object, reason: TerminateReason) => MaybePromise<void>) | undefined;
  /** Undefined: the channel has no state. */
  readonly room: RoomDefinition | undefined;
  /** Undefined: clients cannot set their own presence. */
  readonly presence: ClientPresence | undefined;
}

export interface RouteTarget {
  readonly callbacks: ChannelCallbacks;
  readonly assigns: object;
}

/** A channel that a socket can route topics to. */
export interface AnyChannel {
  /** @internal */
  readonly callbacks: ChannelCallbacks;
  readonly types?: ChannelTypes;
}

/** The first argument of handlers. In a channel with state, it can also call actions. */
type Context<Assigns extends object, Sends, Stateful> = Stateful extends RoomTypes
  ? ChannelContext<Assigns, Sends> & ActionCaller<Stateful["actions"]>
  : ChannelContext<Assigns, Sends>;

/** A callback of a channel for one message. */
type Handler<Assigns extends object, Sends, Stateful, Message, Result> = (
  ch: Context<Assigns, Sends, Stateful>,
  message: Message,
) => MaybePromise<Result>;

type StateOf<Stateful> = Stateful extends RoomTypes<infer State> ? State : never;

type RoomOf<Stateful, Sends, Assigns> = MemberRoom<StateOf<Stateful>, Sends, Assigns>;
type TaskOf<Stateful, Sends, Assigns> = Task<StateOf<Stateful>, Sends, RoomOf<Stateful, Sends, Assigns>>;

/** The types of a room with one more action. */
type WithAction<Stateful, Name extends string, Action> =
  Stateful extends RoomTypes<infer State, infer View, infer Actions>
    ? RoomTypes<State, View, Actions & { readonly [Key in Name]: Action }>
    : never;

type WithView<Stateful, View> =
  Stateful extends RoomTypes<infer State, unknown, infer Actions> ? RoomTypes<State, View, Actions> : never;

/** The fields replace those of the same name, in each member of a union. */
type WithFields<Value, Fields> = Value extends unknown
  ? { [Name in keyof Value as Exclude<Name, keyof Fields>]: Value[Name] } & Fields
  : never;

type Nothing = Readonly<Record<never, never>>;

// The next three repeat `HandlerResult` and `EventMap`, so that the compiler's error names the mistake. It would skip a plain alias.

/** What a callback that changes a room may return. It can't be `async`. */
// biome-ignore lint/suspicious/noConfusingVoidType: an action without a return statement is the usual case.
type SynchronousResult = void | Sendable;

/** What `join` and `enter` may return. They refuse with `error(…)`, not with `false`, `null` or a `Response`. */
type ReplyOrErrorToRefuse =
  // biome-ignore lint/suspicious/noConfusingVoidType: a callback without a return statement is the usual case.
  | void
  | undefined
  | string
  | number
  | true
  | { readonly [key: string]: unknown }
  // The excluded properties are those of functions, promises and responses.
  | (object & { readonly apply?: never; readonly then?: never; readonly bodyUsed?: never });

/** Payload types by event name. The assigns are the second type argument of `channel`. */
type EventsFirstThenAssigns<Events> = { readonly [Event in keyof Events]: EventPayload };

/**
 * A channel: what clients can do in a topic. Each method returns a new channel with one more callback, so a channel can be
 * the base of others. A second callback of the same kind throws `endpoint_config_invalid`.
 */
export interface Channel<
  Sends,
  Assigns extends object,
  Params = never,
  Joined = never,
  Pushes = Readonly<Record<never, never>>,
  History extends boolean = false,
  Stateful = undefined,
  Present = undefined,
> extends AnyChannel {
  /** Without a name: applications that export their sockets could not write it in their declarations. */
  readonly types?: {
    readonly assigns: Assigns;
    readonly params: Params;
    readonly joined: Joined;
    readonly sends: Sends;
    readonly pushes: Pushes;
    readonly history: History;
    readonly room: Stateful;
    readonly presence: Present;
  };

  /**
   * Decides whether a client may join. Its result is the reply to the client; `error(…)` refuses the client. Params that
   * do not match the schema are refused with `{"reason":"invalid payload","issues":[…]}`.
   *
   * @example
   * ```ts
   * channel().join(z.object({ password: z.string() }), (ch, { password }) => {
   *   if (password !== "sesame") return error({ reason: "wrong password" });
   *
   *   return { welcome: ch.topic };
   * });
   * ```
   */
  join<Schema extends StandardSchemaV1, Result extends ReplyOrErrorToRefuse>(
    schema: Schema,
    handler: Handler<Assigns, Sends, Stateful, StandardSchemaV1.InferOutput<Schema>, Result>,
  ): Channel<
    Sends,
    Assigns,
    StandardSchemaV1.InferInput<Schema>,
    ReplyOf<Result>,
    Pushes,
    History,
    Stateful,
    Present
  >;
  join<Result extends ReplyOrErrorToRefuse>(
    handler: Handler<Assigns, Sends, Stateful, Payload, Result>,
  ): Channel<Sends, Assigns, object | undefined, ReplyOf<Result>, Pushes, History, Stateful, Present>;
  /** Every client of the socket may join. */
  join(): Channel<Sends, Assigns, object | undefined, ReplyOf<void>, Pushes, History, Stateful, Present>;

  /**
   * Handles an event that clients push. Its result is the reply; without a result there is no reply. A payload that does
   * not match the schema is answered with an error, and the handler is not called.
   *
   * @example
   * ```ts
   * chat.on("say", z.object({ body: z.string() }), (ch, { body }) => {
   *   ch.broadcast("said", { body });
   *
   *   return { length: body.length };
   * });
   * ```
   */
  on<Event extends string, Schema extends StandardSchemaV1, Result extends HandlerResult>(
    event: Event,
    schema: Schema,
    handler: Handler<Assigns, Sends, Stateful, StandardSchemaV1.InferOutput<Schema>, Result>,
  ): Channel<
    Sends,
    Assigns,
    Params,
    Joined,
    Pushes & { readonly [Name in Event]: PushTypes<StandardSchemaV1.InferInput<Schema>, ReplyOf<Result>> },
    History,
    Stateful,
    Present
  >;
  on<Event extends string, Result extends HandlerResult>(
    event: Event,
    handler: Handler<Assigns, Sends, Stateful, Payload, Result>,
  ): Channel<
    Sends,
    Assigns,
    Params,
    Joined,
    Pushes & { readonly [Name in Event]: PushTypes<object | undefined, ReplyOf<Result>> },
    History,
    Stateful,
    Present
  >;

  /**
   * Handles all events without a handler. Default: they are answered with `{"reason":"unmatched event"}`.
   *
   * @example
   * ```ts
   * chat.onOther((ch, event) => error({ reason: `update the app to use ${event}` }));
   * ```
   */
  onOther(
    handler: (
      ch: Context<Assigns, Sends, Stateful>,
      event: string,
      payload: Payload,
    ) => MaybePromise<HandlerResult>,
  ): this;

  /**
   * Handles a broadcast instead of sending it to the client. Call `ch.push` to send it.
   *
   * @example
   * ```ts
   * chat.intercept("said", (ch, message) => {
   *   const isMentioned = message.body.includes(`@${ch.assigns.name}`);
   *   if (isMentioned) ch.push("said", message);
   * });
   * ```
   */
  intercept<Event extends keyof Sends & string>(
    event: Event,
    handler: Handler<Assigns, Sends, Stateful, Sends[Event], HandlerResult>,
  ): this;

  /**
   * Keeps these events for clients that reconnect. `broadcast` and `broadcastFrom` deliver them to all clients that join
   * with `since`, also to those that are disconnected for a short time. See docs/history.md.
   *
   * @example
   * ```ts
   * channel<Events>()
   *   .history("said")
   *   .join();
   * ```
   */
  history<Event extends keyof Sends & string>(
    ...events: readonly [Event, ...Event[]]
  ): Channel<Sends, Assigns, Params, Joined, Pushes, true, Stateful, Present>;

  /**
   * For events of which only the newest value matters, such as prices or cursors. While a client is behind, a newer message replaces
   * the unsent one with the same key. Clients that keep up get every message. Without `key`, the topic has one value. See
   * docs/backpressure.md.
   *
   * @example
   * ```ts
   * channel<{ tick: { symbol: string; price: number } }>()
   *   .latest("tick", (tick) => tick.symbol)
   *   .join();
   * ```
   */
  latest<Event extends keyof Sends & string>(
    event: Event,
    key?: (payload: Sends[Event]) => string | number,
  ): this;

  /**
   * Lets each client publish a small object that the others see, such as its cursor. It is not stored, and disappears with the client.
   * `fields` adds what a client must not forge. See docs/presence.md.
   *
   * @example
   * ```ts
   * chat.presence(z.object({ isTyping: z.boolean() }), ({ name }) => ({ name }));
   * ```
   */
  presence<
    Schema extends StandardSchemaV1<unknown, object>,
    Fields extends object & { readonly then?: never } = Nothing,
  >(
    schema: Schema,
    fields?: (assigns: Readonly<Assigns>) => Fields,
  ): Channel<
    Sends,
    Assigns,
    Params,
    Joined,
    Pushes,
    History,
    Stateful,
    {
      readonly value: StandardSchemaV1.InferInput<Schema>;
      readonly meta: WithFields<StandardSchemaV1.InferOutput<Schema>, Fields>;
    }
  >;

  /**
   * Handles messages of `ch.send`, and the broadcasts of topics that `ch.subscribe` was called for.
   *
   * @example
   * ```ts
   * chat.info((ch, message) => {
   *   if (typeof message === "string") ch.push("said", { body: message });
   * });
   * ```
   */
  info(handler: Handler<Assigns, Sends, Stateful, unknown, HandlerResult>): this;

  /**
   * Is called once after the channel has ended for any reason.
   *
   * @example
   * ```ts
   * chat.terminate((ch, reason) => {
   *   console.log(ch.assigns.name, "has left", ch.topic, reason.kind);
   * });
   * ```
   */
  terminate(handler: Handler<Assigns, Sends, Stateful, TerminateReason, void>): this;

  /**
   * Gives each topic of this channel a room: one state for the whole cluster, kept in the endpoint's `store`. `initial` makes the state
   * of a new room, which must be plain JSON. It can load that state from a database, and refuse with `error(…)`. Clients get the state
   * after each join, and then its changes. See docs/rooms.md.
   *
   * @example
   * ```ts
   * channel()
   *   .state(() => ({ votes: 0 }), { idleMs: 86_400_000 })
   *   .join();
   * ```
   */
  state<State>(
    // With `Reply<"error">`, the field `status` of a state would keep its literal type. A query that finds nothing is no state.
    initial: (
      topic: string,
    ) => State | Reply | (PromiseLike<State | Reply> & PromiseLike<NonNullable<unknown>>),
    options?: StateOptions<NoInfer<State>>,
  ): Channel<Sends, Assigns, Params, Joined, Pushes, History, RoomTypes<State, State, Nothing>, Present>;

  /**
   * Handles an event that clients push by changing the room. The actions of a room run one at a time in the whole cluster. The result is
   * the reply, and is sent when the change is stored.
   *
   * An action is synchronous, runs on any node, and may run again. Its third argument is a JSON copy of the client's assigns.
   *
   * @example
   * ```ts
   * poll.action("add", z.object({ count: z.number() }), (room, { count }, { name }) => {
   *   if (name !== "Ada") return error({ reason: "unauthorized" });
   *
   *   room.state.votes += count;
   *   return { votes: room.state.votes };
   * });
   * ```
   */
  action<Name extends string, Schema extends StandardSchemaV1, Result extends SynchronousResult>(
    name: Name,
    schema: Schema,
    run: (
      room: RoomOf<Stateful, Sends, Assigns>,
      payload: StandardSchemaV1.InferOutput<Schema>,
      assigns: Readonly<Assigns>,
    ) => Result,
  ): Channel<
    Sends,
    Assigns,
    Params,
    Joined,
    Pushes & { readonly [Key in Name]: PushTypes<StandardSchemaV1.InferInput<Schema>, ReplyOf<Result>> },
    History,
    WithAction<Stateful, Name, ActionTypes<StandardSchemaV1.InferInput<Schema>, Result, Assigns>>,
    Present
  >;
  action<Name extends string, Result extends SynchronousResult>(
    name: Name,
    run: (room: RoomOf<Stateful, Sends, Assigns>, payload: Json, assigns: Readonly<Assigns>) => Result,
  ): Channel<
    Sends,
    Assigns,
    Params,
    Joined,
    Pushes & { readonly [Key in Name]: PushTypes<object | undefined, ReplyOf<Result>> },
    History,
    WithAction<Stateful, Name, ActionTypes<object | undefined, Result, Assigns>>,
    Present
  >;

  /**
   * An action that clients cannot push. Handlers call it with `ch.call`, and other code with `endpoint.room(topic).call`.
   *
   * @example
   * ```ts
   * poll.internalAction("set", z.object({ votes: z.number() }), (room, { votes }) => {
   *   room.state.votes = votes;
   * });
   * ```
   */
  internalAction<Name extends string, Schema extends StandardSchemaV1, Result extends SynchronousResult>(
    name: Name,
    schema: Schema,
    run: (room: RoomOf<Stateful, Sends, Assigns>, payload: StandardSchemaV1.InferOutput<Schema>) => Result,
  ): Channel<
    Sends,
    Assigns,
    Params,
    Joined,
    Pushes,
    History,
    WithAction<Stateful, Name, ActionTypes<StandardSchemaV1.InferInput<Schema>, Result, Nothing>>,
    Present
  >;
  internalAction<Name extends string, Result extends SynchronousResult>(
    name: Name,
    run: (room: RoomOf<Stateful, Sends, Assigns>, payload: Json) => Result,
  ): Channel<
    Sends,
    Assigns,
    Params,
    Joined,
    Pushes,
    History,
    WithAction<Stateful, Name, ActionTypes<object | undefined, Result, Nothing>>,
    Present
  >;

  /**
   * Defines a timer for `room.after`. It changes the room like an action, and fires once, even if no client is connected.
   *
   * @example
   * ```ts
   * poll
   *   .action("open", (room) => room.after(60_000, "close"))
   *   .timer("close", (room) => {
   *     room.broadcast("said", { body: `${room.state.votes} votes` });
   *   });
   * ```
   */
  timer(
    name: string,
    options: RetryOptions,
    run: (room: RoomOf<Stateful, Sends, Assigns>, key: string) => SynchronousResult,
  ): this;
  timer(name: string, run: (room: RoomOf<Stateful, Sends, Assigns>, key: string) => SynchronousResult): this;

  /**
   * Defines asynchronous work that `room.start` starts, such as sending a mail. It runs at least once: if it throws or its node fails,
   * it starts again, on any node.
   *
   * @example
   * ```ts
   * poll
   *   .action("publish", (room) => room.start("report"))
   *   .task("report", async ({ state, signal }) => {
   *     const body = JSON.stringify(state);
   *     await fetch("https://example.com/result", { method: "PUT", body, signal });
   *   });
   * ```
   */
  task(
    name: string,
    options: TaskOptions,
    run: (task: TaskOf<Stateful, Sends, Assigns>) => Promise<unknown>,
  ): this;
  task(name: string, run: (task: TaskOf<Stateful, Sends, Assigns>) => Promise<unknown>): this;

  /**
   * Writes the state to your database, about a second after each change. Saves run one at a time, and are retried until they succeed.
   * The room doesn't expire while it's unsaved. See docs/room-database.md.
   *
   * @example
   * ```ts
   * poll.save(async ({ topic, state, revision, signal }) => {
   *   const body = JSON.stringify({ state, revision });
   *   const response = await fetch(`https://example.com/${topic}`, { method: "PUT", body, signal });
   *   if (!response.ok) throw new Error(`not saved: ${response.status}`);
   * });
   * ```
   */
  save(run: (save: Save<StateOf<Stateful>>) => PromiseLike<unknown>): this;

  /**
   * Changes the room as an action does when a task or timer has failed for good, for example to show an error.
   *
   * @example
   * ```ts
   * poll.givenUp((room, { name }) => room.broadcast("said", { body: `${name} has failed` }));
   * ```
   */
  givenUp(run: (room: RoomOf<Stateful, Sends, Assigns>, job: GivenUp) => SynchronousResult): this;

  /**
   * Runs when the room expires after `idleMs`. Tasks that it starts outlive the room, with its last state. It can't refuse.
   *
   * @example
   * ```ts
   * channel()
   *   .state(() => ({ votes: 0 }), { idleMs: 60_000 })
   *   .join()
   *   .idle((room) => room.start("report"))
   *   .task("report", async ({ topic, state }) => console.log(topic, state.votes));
   * ```
   */
  idle(run: (room: RoomOf<Stateful, Sends, Assigns>) => SynchronousResult): this;

  /**
   * Changes the room as an action does when a client joins that is no member yet. It runs after `join`, and before the client gets its
   * first state. `error(…)` refuses the join. See docs/members.md.
   *
   * @example
   * ```ts
   * poll.enter((room, { assigns }) => {
   *   if (room.members.length > 12) return error({ reason: "the jury is complete" });
   *
   *   return room.broadcast("said", { body: `${assigns.name} is here` });
   * });
   * ```
   */
  enter(run: (room: RoomOf<Stateful, Sends, Assigns>, member: Member<Assigns>) => ReplyOrErrorToRefuse): this;

  /**
   * Changes the room as an action does when a member has had no connection to it for `afterMs`, or is removed. It cannot refuse.
   *
   * @example
   * ```ts
   * poll.leave({ afterMs: 20_000 }, (room) => {
   *   if (room.members.length === 0) room.end();
   * });
   * ```
   */
  leave(
    options: LeaveOptions,
    run: (room: RoomOf<Stateful, Sends, Assigns>, member: Member<Assigns>) => SynchronousResult,
  ): this;
  leave(run: (room: RoomOf<Stateful, Sends, Assigns>, member: Member<Assigns>) => SynchronousResult): this;

  /**
   * Decides what one client sees of the state. The rest never reaches a client. Default: the whole state.
   *
   * @example
   * ```ts
   * poll.view(({ votes }, { name }) => ({ votes: name === "Ada" ? votes : null }));
   * ```
   */
  view<View extends Sendable>(
    view: (state: Readonly<StateOf<Stateful>>, assigns: Readonly<Assigns>, viewer: Viewer<Assigns>) => View,
  ): Channel<Sends, Assigns, Params, Joined, Pushes, History, WithView<Stateful, View>, Present>;
}

const noCallbacks: ChannelCallbacks = {
  brand: packageBrand,
  join: undefined,
  events: new Map(),
  otherEvents: undefined,
  intercepts: new Map(),
  info: undefined,
  history: undefined,
  latest: new Map(),
  terminate: undefined,
  room: undefined,
  presence: undefined,
};

/**
 * Defines a channel. The first type lists the events that it sends; default: none. The second one lists the assigns that it
 * needs from its socket: `channel<{ new_msg: Message }, User>().join(…).on(…)`.
 *
 * @example
 * ```ts
 * const greeter = channel<{ said: { body: string } }, { name: string }>()
 *   .join()
 *   .on("wave", (ch) => ch.broadcast("said", { body: `${ch.assigns.name} waves` }));
 * ```
 */
export function channel<
  Sends extends EventsFirstThenAssigns<Sends> = Readonly<Record<never, never>>,
  Assigns extends object = Readonly<Record<never, never>>,
>(...misplaced: readonly never[]): Channel<Sends, Assigns> {
  if (misplaced.length > 0)
    throw invalid("channel() takes no options: check clients in .join(…), and tokens in socket({ auth })");
  return channelWith(noCallbacks);
}

/** A channel that goes on from these callbacks. */
export function channelWith<Sends = object, Assigns extends object = object>(
  callbacks: ChannelCallbacks,
): Channel<Sends, Assigns> {
  // The interface has the types that ChannelBuilder leaves out.
  return new ChannelBuilder(callbacks) as unknown as Channel<Sends, Assigns>;
}

type SchemaAndHandler = readonly [StandardSchemaV1, AnyHandler] | readonly [AnyHandler];

type OptionsAnd<Options, Callback> = readonly [Options, Callback] | readonly [Callback];

class ChannelBuilder {
  readonly callbacks: ChannelCallbacks;

  constructor(callbacks: ChannelCallbacks) {
    this.callbacks = callbacks;
  }

  join(...rest: SchemaAndHandler | readonly []): ChannelBuilder {
    // Not for `join(undefined)`, so that a typo cannot open a channel.
    const { schema, handle } = withSchema("join", rest.length === 0 ? [() => {}] : rest);
    const decide: AnyHandler = (ch, params) =>
      andThen<HandlerResult, HandlerResult>(handle(ch, params), (result) => admissionOf("join", result));

    return this.#with("join", { schema, handle: decide });
  }

  on(event: string, ...rest: SchemaAndHandler): ChannelBuilder {
    const call = `on(${JSON.stringify(event)})`;
    const events = added(call, this.callbacks.events, event, withSchema(call, rest));
    return new ChannelBuilder({ ...this.callbacks, events });
  }

  onOther(handler: NonNullable<ChannelCallbacks["otherEvents"]>, extra?: unknown): ChannelBuilder {
    return this.#with("otherEvents", requireHandler("onOther", handler, extra));
  }

  intercept(event: string, handler: AnyHandler, extra?: unknown): ChannelBuilder {
    const call = `intercept(${JSON.stringify(event)})`;
    const intercepts = added(call, this.callbacks.intercepts, event, requireHandler(call, handler, extra));
    return new ChannelBuilder({ ...this.callbacks, intercepts });
  }

  history(...events: string[]): ChannelBuilder {
    if (events.length === 0) throw invalid("history needs the names of the events to keep");
    if (events.some((event) => typeof event !== "string"))
      throw invalid("history takes only the names of events: set its limits in createEndpoint({ history })");

    const conflict = events.find((event) => this.callbacks.latest.has(event));
    if (conflict !== undefined) throw latestWithHistory(conflict);
    return this.#with("history", new Set(events));
  }

  latest(event: string, key: KeyFunction = () => "", extra?: unknown): ChannelBuilder {
    const call = `latest(${JSON.stringify(event)})`;
    refuseExtra(call, extra);
    if (typeof key !== "function")
      throw invalid(`the key of ${call} must be a function, such as (tick) => tick.id`);
    if (this.callbacks.history?.has(event) === true) throw latestWithHistory(event);

    const latest = added(call, this.callbacks.latest, event, key);
    return new ChannelBuilder({ ...this.callbacks, latest });
  }

  presence(schema: StandardSchemaV1, fields?: FieldsFunction, extra?: unknown): ChannelBuilder {
    refuseExtra("presence", extra);
    if (!isSchema(schema)) throw notSchema("presence");
    if (fields !== undefined && typeof fields !== "function")
      throw invalid("the second argument of presence must be a function, such as ({ name }) => ({ name })");

    return this.#with("presence", definePresence(schema, fields));
  }

  info(handler: AnyHandler, extra?: unknown): ChannelBuilder {
    return this.#with("info", requireHandler("info", handler, extra));
  }

  terminate(handler: NonNullable<ChannelCallbacks["terminate"]>, extra?: unknown): ChannelBuilder {
    return this.#with("terminate", requireHandler("terminate", handler, extra));
  }

  state(
    initial: (topic: string) => unknown,
    options: StateOptions<unknown> = {},
    extra?: unknown,
  ): ChannelBuilder {
    if (this.callbacks.room !== undefined) throw calledTwice("state");
    return this.#withRoom(defineRoom(requireHandler("state", initial, extra), options));
  }

  action(name: string, ...rest: SchemaAndHandler): ChannelBuilder {
    const call = `action(${JSON.stringify(name)})`;
    const events = added(call, this.callbacks.events, name, undefined);

    const room = withAction(this.#room(call), name, actionOf(call, rest, true));
    return new ChannelBuilder({ ...this.callbacks, events, room });
  }

  internalAction(name: string, ...rest: SchemaAndHandler): ChannelBuilder {
    const call = `internalAction(${JSON.stringify(name)})`;
    return this.#withRoom(withAction(this.#room(call), name, actionOf(call, rest, false)));
  }

  timer(
    name: string,
    ...rest: OptionsAnd<RetryOptions, (room: UntypedRoom, key: string) => unknown>
  ): ChannelBuilder {
    const call = `timer(${JSON.stringify(name)})`;
    return this.#withRoom(withTimer(this.#room(call), name, ...withOptions(call, rest)));
  }

  task(name: string, ...rest: OptionsAnd<TaskOptions, (task: UntypedTask) => unknown>): ChannelBuilder {
    const call = `task(${JSON.stringify(name)})`;
    return this.#withRoom(withTask(this.#room(call), name, ...withOptions(call, rest)));
  }

  save(run: (save: Save<Json>) => unknown, extra?: unknown): ChannelBuilder {
    const room = this.#room("save");
    if (room.save !== undefined) throw calledTwice("save");

    const save = { task: SAVE_TASK, delayMs: 1_000, run: requireHandler("save", run, extra) };
    return this.#withRoom(withSave(room, save));
  }

  givenUp(run: NonNullable<RoomDefinition["givenUp"]>, extra?: unknown): ChannelBuilder {
    return this.#withRoomCallback("givenUp", run, extra);
  }

  idle(run: NonNullable<RoomDefinition["idle"]>, extra?: unknown): ChannelBuilder {
    if (this.#room("idle").idleMs === undefined)
      throw invalid("idle would never run: pass the idleMs option to .state(…)");
    return this.#withRoomCallback("idle", run, extra);
  }

  enter(run: MemberCallback, extra?: unknown): ChannelBuilder {
    const room = this.#room("enter");
    if (room.members?.enter !== undefined) throw calledTwice("enter");
    return this.#withRoom(withEnter(room, requireHandler("enter", run, extra)));
  }

  leave(...rest: OptionsAnd<LeaveOptions, MemberCallback>): ChannelBuilder {
    const room = this.#room("leave");
    if (room.members?.leave !== undefined) throw calledTwice("leave");
    return this.#withRoom(withLeave(room, ...withOptions("leave", rest)));
  }

  view(view: NonNullable<RoomDefinition["view"]>, extra?: unknown): ChannelBuilder {
    return this.#withRoomCallback("view", view, extra);
  }

  #withRoomCallback<Name extends "view" | "idle" | "givenUp">(
    name: Name,
    callback: RoomDefinition[Name],
    extra: unknown,
  ): ChannelBuilder {
    const room = this.#room(name);
    if (room[name] !== undefined) throw calledTwice(name);
    return this.#withRoom({ ...room, [name]: requireHandler(name, callback, extra) });
  }

  #room(call: string): RoomDefinition {
    if (this.callbacks.room !== undefined) return this.callbacks.room;
    throw invalid(`${call} needs a channel with state: call .state(…) before it`);
  }

  #withRoom(room: RoomDefinition): ChannelBuilder {
    return new ChannelBuilder({ ...this.callbacks, room });
  }

  #with<Name extends keyof ChannelCallbacks>(name: Name, callback: ChannelCallbacks[Name]): ChannelBuilder {
    if (this.callbacks[name] !== undefined) throw calledTwice(name === "otherEvents" ? "onOther" : name);
    return new ChannelBuilder({ ...this.callbacks, [name]: callback });
  }
}

function actionOf(call: string, rest: SchemaAndHandler, isPublic: boolean): ActionDefinition {
  const { schema, handle } = withSchema(call, rest);
  return { schema, run: handle, isPublic };
}

function calledTwice(call: string): SimurghError {
  return invalid(`${call} was called twice for one channel: remove one of the handlers`);
}

function notSchema(call: string): SimurghError {
  return invalid(`the schema of ${call} is not a Standard Schema: use one of zod, valibot or arktype`);
}

function latestWithHistory(event: string): SimurghError {
  return invalid(
    `the event ${JSON.stringify(event)} has both latest and history: history delivers every message and latest skips some, so remove one`,
  );
}

function added<Value>(
  call: string,
  map: ReadonlyMap<string, Value>,
  event: string,
  value: Value,
): ReadonlyMap<string, Value> {
  if (map.has(event)) throw calledTwice(call);
  return new Map([...map, [event, value]]);
}

function withSchema(call: string, rest: SchemaAndHandler): SchemaHandler {
  refuseExtra(call, rest.at(2));

  const [schema, handle] = rest.length === 2 ? rest : [undefined, rest[0]];
  if (rest.length === 2 && !isSchema(schema)) throw notSchema(call);
  return { schema, handle: requireHandler(call, handle) };
}

function withOptions<Options, Callback>(
  call: string,
  rest: OptionsAnd<Options, Callback>,
): [Partial<Options>, Callback] {
  refuseExtra(call, rest.at(2));
  return rest.length === 2 ? [rest[0], requireHandler(call, rest[1])] : [{}, requireHandler(call, rest[0])];
}

/** Schemas of some libraries are functions. */
function requireHandler<Handler>(call: string, handler: Handler, extra?: unknown): Handler {
  refuseExtra(call, extra);
  if (typeof handler === "function" && !isSchema(handler)) return handler;
  throw invalid(`${call} has no handler: add a function as the last argument`);
}
