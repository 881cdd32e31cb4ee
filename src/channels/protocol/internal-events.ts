/**
 * Events of the protocol that are not for the application.
 *
 * `simurgh/client` sends a name with the first heartbeat of each connection, `{"client":"k3j9x0a2"}`: 1 to 32 characters of `a-z`
 * and `0-9`, the same for all connections of a client. Such a connection differs from others:
 *
 * - The heartbeat is answered with the limits of the socket. Limits that are off are missing.
 * - `phx_history` and `phx_position` replace `history` and `position`, which the application can then use.
 * - `phx_history` has `"name_taken":true` if the application keeps or intercepts an event `history` of its own.
 * - A join of a topic with history gets them even without `since`.
 * - `phx_history` with `since` in a joined topic requests kept messages again. The answer is the same as after a join: `for` is the
 *   ref of the request, and `count` messages follow.
 * - A binary broadcast whose `phx_position` follows is framed as a push with an empty join ref.
 * - `access_token` renews the token only in the topic `phoenix`. In a channel it is an event of the application.
 * - With `"diffs":true` beside the name, each room sends `room_diff` from its first state on.
 * - The reply to a push with an id has no `response` if the handler returns nothing.
 */

/** The names of the two events in topics with history. */
export interface HistoryEvents {
  /** Precedes the messages that a client has missed. */
  readonly history: string;
  /** Has the position of a message that cannot carry one. */
  readonly position: string;
}

/** For clients that send no name, such as phoenix.js. */
export const PLAIN_HISTORY_EVENTS: HistoryEvents = { history: "history", position: "position" };

/** For clients with a name. */
export const OWN_HISTORY_EVENTS: HistoryEvents = { history: "phx_history", position: "phx_position" };

/** A client with a name requests messages of the history with this event. */
export const HISTORY_REQUEST = OWN_HISTORY_EVENTS.history;

/** A client sends a new token with this event, in the topic `phoenix`. Without a name, it may use any channel. */
export const REFRESH_EVENT = "access_token";
