import type { HandlerResult, Reply, ReplyOf } from "../shared/result.js";

/**
 * A room, as an action or a timer changes it. All changes commit together when the callback returns. None takes effect if it throws, or
 * returns `error(…)`.
 *
 * The callback runs on any node, and again if another node has changed the room meanwhile. So it must have no effect outside the room:
 * start a task for that.
 */
export interface Room<State, Sends> {
  readonly topic: string;
  /**
   * The state. Change it in place, or assign a new one. It must remain plain JSON, so an object that you put in two places becomes two
   * objects: keep it in one place, and its id in the other.
   */
  state: State;
  /** The time in milliseconds since 1970, by the clock of PostgreSQL, Redis or NATS. With other stores, by that of most nodes. */
  readonly now: number;

  /**
   * Sends an event to all clients in the room.
   *
   * @example
   * ```ts
   * room.broadcast("said", { body: "The poll is closed." });
   * ```
   */
  broadcast<Event extends keyof Sends & string>(event: Event, payload: Sends[Event]): void;

  /**
   * Sets a timer. This replaces the timer with the same name and key, if it is set. Use `key` for several timers of one name, such as
   * one for each seat.
   *
   * @example
   * ```ts
   * room.after(60_000, "close");
   * room.after(30_000, "release_seat", "row-3-seat-12");
   * ```
   */
  after(delayMs: number, timer: string, key?: string): void;

  /**
   * Starts a task. This aborts the task with the same name and key, if it runs.
   *
   * @example
   * ```ts
   * room.start("report");
   * ```
   */
  start(task: string, key?: string): void;

  /**
   * Cancels a timer, or aborts a task. Does nothing if there is none with this name and key.
   *
   * @example
   * ```ts
   * room.cancel("release_seat", "row-3-seat-12");
   * ```
   */
  cancel(name: string, key?: string): void;

  /**
   * Ends the room: its state, timers and tasks are removed, and the channels of its clients are closed. Tasks that the same
   * callback starts still run, with the last state.
   *
   * @example
   * ```ts
   * poll.timer("close", (room) => room.end());
   * ```
   */
  end(): void;
}

/** A user in a room, with all its connections on all nodes. Without a user, it is one `simurgh/client`, or else one connection. */
export interface Member<Assigns = object> {
  /** The same in all rooms of a socket, and for each visit. Use it as a key in the state. Other clients may see it. */
  readonly id: string;
  /** The user of the socket, if it has one. */
  readonly user?: string;
  /** A JSON copy of assigns. For an action's caller and a view's own member, those of that connection. For others, those of their latest join. */
  readonly assigns: Readonly<Assigns>;
  /** False while the room waits for the member to return. */
  readonly isConnected: boolean;
}

/** A room with its members. These properties throw unless the channel has `enter` or `leave`. */
export interface MemberRoom<State, Sends, Assigns = object> extends Room<State, Sends> {
  /** In the order of their entry. During `enter` they include the newcomer, and during `leave` they lack the member who leaves. */
  readonly members: readonly Member<Assigns>[];
  /** The member whose client has called the action. Undefined in timers and tasks, and for calls of the server or of `join`. */
  readonly member: Member<Assigns> | undefined;

  /**
   * Removes a member: `leave` runs at once, and the member's channels close. The member can join again unless `enter` refuses that.
   *
   * @example
   * ```ts
   * poll
   *   .leave(() => {})
   *   .action("quit", (room) => {
   *     if (room.member !== undefined) room.remove(room.member);
   *   });
   * ```
   */
  remove(member: Pick<Member, "id">): void;
}

/** The third argument of a view. Only a channel with `enter` or `leave` passes it. */
export interface Viewer<Assigns = object> {
  /** The member that gets this view. */
  readonly member: Member<Assigns>;
  readonly members: readonly Member<Assigns>[];
}

/** Options of `.leave(…)`. */
export interface LeaveOptions {
  /** Milliseconds without a connection to the room after which a member leaves. At most a year. Default: 30,000. */
  readonly afterMs?: number | undefined;
}

/** Options of `.task(…)` and `.timer(…)`. */
export interface RetryOptions {
  /**
   * Milliseconds for which the task or timer is retried after errors. Only the pauses between the attempts count. Then it becomes a failed
   * job. 0 allows one error, and `Infinity` any number. Default: 240,000, which is ten attempts.
   */
  readonly retryMs?: number | undefined;
}

/** Options of `.task(…)`. */
export interface TaskOptions extends RetryOptions {
  /**
   * Whether the topic's next room waits for this task before it loads, if the task outlives its room and the initializer is asynchronous.
   * Set it to false for a task that saves nothing that the room loads, such as an email. Default: true.
   */
  readonly blocksLoad?: boolean | undefined;
}

/** A failed job: a task or timer that has used up its retries. */
export interface GivenUp {
  readonly name: string;
  /** The key that it was started with, or an empty string. */
  readonly key: string;
}

/** One attempt at a task. `Changed` is the room that its updates get. */
export interface Task<State, Sends, Changed = Room<State, Sends>> {
  readonly topic: string;
  /** The key that `room.start` was given, or an empty string. */
  readonly key: string;
  /** 1 for the first attempt. A task starts again if it throws, or if its node fails. */
  readonly attempt: number;
  /** The state of the room when this attempt began. */
  readonly state: State;
  /** Aborts when the task is cancelled, a newer attempt has begun, the room ends, or this node stops. */
  readonly signal: AbortSignal;

  /**
   * Changes the room as an action does, and resolves when the change is stored. Rejects if this attempt is no longer the newest one, if
   * the change throws or exceeds a limit, or if the store does not answer. The attempt is then over, and `signal` has aborted.
   * In a task that outlives its room, it always rejects.
   *
   * @example
   * ```ts
   * poll.task("count_letters", async (task) => {
   *   const response = await fetch("https://example.com/letters", { signal: task.signal });
   *   const letters = Number(await response.text());
   *
   *   await task.update((room) => {
   *     room.state.votes = letters;
   *   });
   * });
   * ```
   */
  update(change: (room: Changed) => HandlerResult): Promise<void>;
}

/** What `.save(…)` is asked to write. */
export interface Save<State> {
  readonly topic: string;
  /** The latest state, without `view`. */
  readonly state: State;
  /**
   * Higher for each later state of the topic, also in its next room. Store it as a `bigint`, and ignore a save unless its revision is
   * higher than the stored one.
   */
  readonly revision: number;
  /** Aborts after a minute, and when another save takes over, for example because this node stops. */
  readonly signal: AbortSignal;
}

/** Options of `.state(…)`. */
export interface StateOptions<State> {
  /** The version of the state's shape. Raise it, and add `migrate`, when stored states no longer fit the code. Default: 1. */
  readonly version?: number | undefined;
  /** Converts a state of an earlier version. It may run on any node, and more than once. Required if `version` is above 1. */
  readonly migrate?: ((stored: never, storedVersion: number) => State) | undefined;
  /**
   * The oldest version whose pages can still read the state and call the actions, as after adding a field. Older pages close with
   * `outdated page`. Default: `version`.
   */
  readonly oldestPageVersion?: number | undefined;
  /**
   * Milliseconds after which a room ends if it has no clients, members, actions, timers or tasks. Default: the room stays in the store
   * until `room.end()`.
   */
  readonly idleMs?: number | undefined;
  /** Joins and calls get `room not found` instead of beginning a room. Only a call with `only: "new"` begins one. Default: false. */
  readonly onlyExisting?: boolean | undefined;
}

/** The types of a channel with state. They have no value at run time. */
export interface RoomTypes<State = unknown, View = unknown, Actions = unknown> {
  readonly state: State;
  /** What clients see of the state. */
  readonly view: View;
  /** `ActionTypes` by name. */
  readonly actions: Actions;
}

/** The types of one action. `Assigns` is what it needs to know about its caller. */
export interface ActionTypes<Payload = unknown, Result = unknown, Assigns = unknown> {
  readonly payload: Payload;
  readonly result: Result;
  readonly assigns: Assigns;
}

/** The reply of an action: its result with the status `ok`, its refusal, or the reason why it has failed. */
export type ActionReply<Result> = unknown extends Result
  ? Reply
  :
      | Reply<"ok", [ReplyOf<Result>] extends [never] ? undefined : ReplyOf<Result>>
      | Exclude<Extract<Result, Reply>, Reply<"ok">>
      | Reply<"error", { readonly reason: string }>;

type PayloadOf<Action> = Action extends ActionTypes<infer Payload> ? Payload : never;
type ReplyTo<Action> = Action extends ActionTypes<unknown, infer Result> ? ActionReply<Result> : never;

/** What a channel with state adds to the first argument of its callbacks. */
export interface ActionCaller<Actions> {
  /**
   * Runs an action in the room of this channel, with the assigns of this channel. A handler can return the reply as its own. If the
   * client retries its push, the action is deduplicated. Rejects like `endpoint.room(topic).call`, which fails the push but not the
   * channel.
   *
   * @example
   * ```ts
   * poll.on("vote_if_member", async (ch) => {
   *   const member = await fetch(`https://example.com/members/${ch.assigns.name}`);
   *   if (!member.ok) return error({ reason: "members only" });
   *
   *   return ch.call("vote");
   * });
   * ```
   */
  call<Name extends keyof Actions & string>(
    action: Name,
    ...payload: undefined extends PayloadOf<Actions[Name]>
      ? [payload?: PayloadOf<Actions[Name]>]
      : [payload: PayloadOf<Actions[Name]>]
  ): Promise<ReplyTo<Actions[Name]>>;
}

/** Options of a call from outside a channel. */
export interface CallOptions<Assigns = object> {
  /** Calls with the same id within 120 s are deduplicated: the action commits once, and all get its reply. Default: each call runs. */
  readonly id?: string | undefined;
  /** The third argument of the action, in place of the assigns of a client. */
  readonly assigns?: Assigns | undefined;
  /**
   * `"new"`: the action begins the room, or gets `room exists`. `"existing"`: it gets `room not found` instead of beginning the room.
   * Default: it runs in either case, unless the state has `onlyExisting`.
   */
  readonly only?: "new" | "existing" | undefined;
}

/** An action that reads assigns must be given some. */
type CallArguments<Action> =
  Action extends ActionTypes<infer Payload, unknown, infer Assigns>
    ? Readonly<Record<never, never>> extends Assigns
      ? undefined extends Payload
        ? [payload?: Payload, options?: CallOptions<Assigns>]
        : [payload: Payload, options?: CallOptions<Assigns>]
      : [payload: Payload, options: CallOptions<Assigns> & { readonly assigns: Assigns }]
    : never;

/** The types of a room about which nothing is known. */
export type AnyRoom = RoomTypes<
  unknown,
  unknown,
  Readonly<Record<string, ActionTypes<unknown, unknown, object>>>
>;

/** A room, for code outside its channel. */
export interface RoomHandle<Types extends RoomTypes = AnyRoom> {
  /**
   * Runs an action. This creates the room if it does not exist. Rejects with `room_unavailable` if the store is down or full, or the
   * room is busy or needs another node. A failure that nobody awaits is logged.
   *
   * @example
   * ```ts
   * const answer = await endpoint.room("poll:lunch").call("vote", {}, { id: "letter-17" });
   * if (answer.status !== "ok") console.error(answer.response.reason);
   * ```
   */
  call<Name extends keyof Types["actions"] & string>(
    action: Name,
    ...rest: CallArguments<Types["actions"][Name]>
  ): Promise<ReplyTo<Types["actions"][Name]>>;

  /**
   * The newest state, without `view`. Undefined if the room does not exist. Rejects with `room_unavailable` if it cannot be read.
   *
   * @example
   * ```ts
   * const state = await endpoint.room("poll:lunch").state();
   * console.log(state?.votes ?? 0);
   * ```
   */
  state(): Promise<Types["state"] | undefined>;
}
