/** The counters of a node in `endpoint.stats()`. */
export class Counters {
  connections = 0;
  channels = 0;
  polls_waiting = 0;
  /** Connections without a complete request, if the endpoint listens itself. */
  half_open = 0;
  /** Bytes buffered for connections: unread messages to clients, and incomplete messages from them. */
  buffered_bytes = 0;
  /** Asynchronous callbacks in progress. */
  callbacks_waiting = 0;
  connects_total = 0;
  refused_connects_total = 0;
  /** Refused handshakes with a missing or invalid token. */
  refused_tokens_total = 0;
  /** Connections closed with 4001 because their token expired. */
  expired_closes_total = 0;
  /** Connections closed with 4003 because their token was revoked. */
  revoked_closes_total = 0;
  /** Tokens renewed on an open connection. */
  token_refreshes_total = 0;
  /** Refused renewals of a token. */
  refused_refreshes_total = 0;
  /** Joins and pushes that the client has no permission for. */
  denied_total = 0;
  /** Channels ended because a renewed token does not permit them. */
  lost_permissions_total = 0;
  joins_total = 0;
  refused_joins_total = 0;
  messages_in_total = 0;
  /** Bytes of these messages, without the headers of the transport. */
  bytes_in_total = 0;
  messages_out_total = 0;
  /** Bytes of these messages, without the headers of the transport. */
  bytes_out_total = 0;
  /** Messages of `latest` events that a client has not received, because a newer one replaced them. */
  replaced_messages_total = 0;
  channel_crashes_total = 0;
  protocol_faults_total = 0;
  /**
   * Binary messages that the client cannot receive: with protocol version 1, over long poll without `binary`, or as bytes of a
   * Supabase user.
   */
  undeliverable_total = 0;
  /** Connections closed because the client was silent for `timeoutMs`. */
  idle_closes_total = 0;
  /** Connections closed with 1012 by `fleet.rebalance`. */
  rebalanced_connections_total = 0;
}
