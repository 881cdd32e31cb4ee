import type { ChannelError } from "./errors.js";
import { type GivenParams, Handle, type Resumes } from "./handle.js";
import type { AnyChannelOptions, PushOptions, RoomPushOptions } from "./options.js";
import type { Socket } from "./socket.js";
import type { ChannelStatus } from "./topic.js";
import type {
  HistoryEvent,
  Joined,
  PushArguments,
  Pushes,
  Received,
  RejoinArguments,
  ReplyTo,
  Sends,
  StateOf,
} from "./types.js";

/**
 * A handle for a topic, with the types that the server defines. Handles of the same topic share one join. Each has its own listeners,
 * and can leave without affecting the others.
 */
export interface ClientChannel<Types = unknown> {
  readonly topic: string;
  readonly status: ChannelStatus;
  /** The reply to the latest join. */
  readonly reply: Joined<Types> | undefined;
  /** Why the latest join failed. `status` says whether the client tries again. */
  readonly error: ChannelError | undefined;
  /**
   * In a channel with state: what its `view` shows this client, with its optimistic changes. Undefined until the join, and
   * after a change of the user or their claims. It is frozen. Each change makes a new object, in which the unchanged parts are the same
   * objects as before.
   */
  readonly state: StateOf<Types> | undefined;
  /** Whether `status` is `closed` because of `room.end()`. `state` is then the last one, and `rejoin` enters the next room. */
  readonly hasEnded: boolean;
  /** How many of the topic's pushes have no reply yet. */
  readonly pendingCount: number;
  /**
   * Joins the topic, and joins it again after each lost connection. A function is called for the params of each join. If other
   * handles of this topic have joined with other params, the latest ones apply to all. Resolves with the reply, and waits through
   * failures that may pass. Rejects with a {@link ChannelError} when the server refuses for good.
   */
  join(...params: RejoinArguments<Types>): Promise<Joined<Types>>;
  /**
   * Sends a new join now: after a refusal, or to change the params. Without params, it uses the previous ones. All refused handles of
   * the topic join again, and continue with the messages that they missed. Settles like `join`, but needs no `catch`.
   */
  rejoin(params?: RejoinArguments<Types>[0]): Promise<Joined<Types>>;
  /** Leaves the topic. It can be joined again. */
  leave(): void;
  /**
   * Sends an event. Messages wait while the connection is lost, for 10 seconds at most, or 60 in a topic with history or state.
   * Resolves with the reply, or with undefined if the handler returns nothing. Rejects with a {@link ChannelError}, which is logged
   * to the console unless you handle it.
   */
  push<Event extends keyof Pushes<Types> & string>(
    event: Event,
    ...args: [...PushArguments<Pushes<Types>[Event]>, options?: RoomPushOptions<StateOf<Types>>]
  ): Promise<ReplyTo<Pushes<Types>[Event]>>;
  /** Calls `listener` for each event until the returned function is called. */
  on<Event extends keyof Sends<Types> & string>(
    event: Event,
    listener: (payload: Received<Sends<Types>[Event]>) => void,
  ): () => void;
  /**
   * Calls `listener` before the messages that `since` asks for, and after each rejoin, until the returned function is called. If the
   * handle has joined without `since`, it is called only when messages are missing. With `since` and without such a listener, the
   * `HistoryEvent` goes to the listeners of the event `history`.
   */
  onHistory(listener: (event: HistoryEvent) => void): () => void;
  /**
   * Calls `listener` with the current state, if this handle has one, and with each new one, until the returned function is called. If
   * the client may have missed something, the event `room_gap` follows the state.
   */
  onState(listener: (state: StateOf<Types>) => void): () => void;
  /** Calls `listener` after each change of `status`, `reply` or `error` until the returned function is called. */
  onStatus(listener: () => void): () => void;
  /** Calls `listener` when `pendingCount` has changed, until the returned function is called. */
  onPending(listener: () => void): () => void;
}

/**
 * Makes a {@link ClientChannel}. Its types only restrict the callers. It is a plain object, because Vue wraps objects in proxies, which
 * have no access to private fields.
 */
export function createChannel(socket: Socket, topic: string, options?: AnyChannelOptions) {
  const handle = new Handle(socket, topic, options);
  return {
    topic,
    get status() {
      return handle.status;
    },
    get reply() {
      return handle.reply;
    },
    get error() {
      return handle.error;
    },
    get state() {
      return handle.state;
    },
    get hasEnded() {
      return handle.hasEnded;
    },
    get pendingCount() {
      return handle.pendingCount;
    },
    /** For presence lists and components. A function, because Vue would wrap a property. */
    handle: () => handle,
    /** For `documentProvider`, `setPresence` and `otherPresences`. */
    socket: () => socket,
    join: (params?: GivenParams, resumes?: Resumes) => handle.join(params, resumes),
    rejoin: (params?: GivenParams) => handle.rejoin(params),
    leave: () => handle.leave(),
    push: (event: string, payload?: unknown, given?: PushOptions) => handle.push(event, payload, given),
    on: (event: string, listener: (payload: unknown) => void) => handle.on(event, listener),
    onHistory: (listener: (event: HistoryEvent) => void) => handle.onHistory(listener),
    onState: (listener: (state: unknown) => void) => handle.onState(listener),
    onStatus: handle.statusListeners.add,
    onPending: handle.countListeners.add,
  };
}
