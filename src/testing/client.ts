import { clientPresenceEvents } from "../channels/protocol/presence.js";
import { type RoomStatePayload, roomEvents } from "../channels/protocol/room.js";
import type {
  ChannelAt,
  JoinArguments,
  Joined,
  PresenceValue,
  PushArguments,
  Pushes,
  Received,
  ReplyTo,
  Sends,
  StateOf,
  TopicOf,
} from "../client/types.js";
import type { Presences } from "../presence/presence-types.js";
import type { CloseFrame, Connection } from "./connection.js";

/** A connection, join or push that the server has refused. */
export class RefusedError extends Error {
  override readonly name = "RefusedError";
  /** Of a connection: the HTTP status. Of a join or push: the status of the reply, such as `error`. */
  readonly status: number | string;
  /** Of a connection: the HTTP answer. Of a join or push: the response. */
  readonly response: unknown;

  constructor(what: string, status: number | string, response: unknown) {
    super(`${what}: ${status} ${JSON.stringify(response)}`);
    this.status = status;
    this.response = response;
  }
}

/** Events that a client can receive in each topic. */
type CommonEvents = {
  readonly presence_state: Presences<object>;
  readonly presence_diff: { readonly joins: Presences<object>; readonly leaves: Presences<object> };
  /** A reply that was sent after the handler had settled. */
  readonly phx_reply: { readonly status: string; readonly response: unknown };
  /** The server has ended the channel. */
  readonly phx_close: object;
  /** The channel has failed. */
  readonly phx_error: object;
};

type RoomEvents<State> = [State] extends [never]
  ? unknown
  : { readonly room_state: Omit<RoomStatePayload, "state"> & { readonly state: State } };

/** Only `simurgh/client` makes `room_gap`. */
type EventsOf<Types> = {
  readonly [Event in Exclude<keyof Sends<Types>, "room_gap">]: Received<Sends<Types>[Event]>;
} & CommonEvents &
  RoomEvents<StateOf<Types>>;

/** An event with its payload, as JSON delivers it. */
type ReceivedEvent<Events> = {
  readonly [Event in keyof Events]: { readonly event: Event; readonly payload: Events[Event] };
}[keyof Events];

/** A topic that a client can join. Each method throws the error of a callback that has failed. */
export interface TestChannel<Types = unknown> {
  /** Joins the topic. Resolves with the reply. Rejects with a {@link RefusedError}. */
  join(...params: JoinArguments<Types>): Promise<Joined<Types>>;
  /**
   * Sends an event. Resolves with the reply, or with undefined when the handler does not reply. Rejects with a
   * {@link RefusedError} for any status but `ok`.
   */
  push<Event extends keyof Pushes<Types> & string>(
    event: Event,
    ...payload: PushArguments<Pushes<Types>[Event]>
  ): Promise<ReplyTo<Pushes<Types>[Event]>>;
  /**
   * Waits until the endpoint has nothing left to do. Resolves with what the client has received since the last call: the
   * payloads of one event, or all events. An empty list: nothing came.
   */
  received<Event extends keyof EventsOf<Types>>(event: Event): Promise<EventsOf<Types>[Event][]>;
  received(): Promise<ReceivedEvent<EventsOf<Types>>[]>;
  /**
   * Waits until the endpoint has nothing left to do. Resolves with the latest state that this client has received, as `view` shows it.
   * Rejects if there is none.
   */
  state(): Promise<StateOf<Types>>;
  /**
   * Sets this client's value in a channel with `.presence(…)`. `null` removes it. The others receive `presence_diff`. Rejects with a
   * {@link RefusedError}.
   */
  setPresence(value: PresenceValue<Types> | null): Promise<void>;
  /** Leaves the topic. */
  leave(): Promise<void>;
}

/** A client that is connected without a port. */
export interface TestClient<Channels = unknown> {
  channel<Topic extends TopicOf<Channels>>(topic: Topic): TestChannel<ChannelAt<Channels, Topic>>;
  /** Waits until the endpoint has nothing left to do. Resolves with how the connection was closed; undefined: it is open. */
  closed(): Promise<CloseFrame | undefined>;
  /** Closes the connection. Resolves when the endpoint has nothing left to do. */
  disconnect(): Promise<void>;
}

/** Creates a {@link TestClient}. */
export function createClient(connection: Connection) {
  return {
    channel: (topic: string) => createChannel(connection, topic),
    async closed() {
      await connection.idle();
      return connection.closed;
    },
    disconnect() {
      connection.disconnect();
      return connection.idle();
    },
  };
}

function createChannel(connection: Connection, topic: string) {
  const request = async (event: string, payload: unknown = {}) => {
    const reply = await connection.request(topic, event, payload);
    if (reply === undefined) return undefined;

    // The payload of each `phx_reply`.
    const { status, response } = reply as CommonEvents["phx_reply"];
    if (status !== "ok") throw new RefusedError(`${event} to ${topic}`, status, response);
    return response;
  };

  return {
    join: (params?: object) => request("phx_join", params),
    push: request,
    setPresence: (value: unknown) => request(clientPresenceEvents.set, { value }),
    leave: () => request("phx_leave"),
    /** The first call of `useChannel`. */
    onStatus() {
      throw new TypeError(
        "components need a client from simurgh/client: give it the transport webSocketTo(endpoint)",
      );
    },
    async state() {
      await connection.idle();
      if (!connection.states.has(topic))
        throw new Error(`${topic} has sent no ${roomEvents.state}: join a channel with state first`);
      return connection.states.get(topic);
    },
    async received(wanted?: string) {
      await connection.idle();
      const taken = connection.take(
        ([, , to, event]) => to === topic && (wanted === undefined || event === wanted),
      );
      return taken.map(([, , , event, payload]) => (wanted === undefined ? { event, payload } : payload));
    },
  };
}
