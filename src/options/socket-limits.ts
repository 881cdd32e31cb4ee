export const socketLimitDefaults = {
  /** Channels joined at the same time. Further joins are refused. Default: 100. */
  channelsMax: 100,
  /** Messages that wait for a busy channel. At the limit, the channel ends with `phx_error`. Default: 1,000. */
  inboxMax: 1_000,
  /**
   * Messages that wait for a join. At the limit, the node stops reading from the client until the join is answered.
   * Default: 1,000.
   */
  heldMessagesMax: 1_000,
  /** Bytes that wait for a join. At the limit, the node stops reading from the client. Default: 262,144. */
  heldBytesMax: 262_144,
  /** UTF-16 code units of a topic or join_ref. Longer ones are refused. Default: 1,024. */
  nameLengthMax: 1_024,
  /**
   * Messages per second, including heartbeats. Further messages get an error reply with `retry_after_ms`. Default:
   * 10,000.
   */
  messagesPerS: 10_000,
  /** Messages that a client may send at once after a pause. Default: 200,000. */
  messagesBurstMax: 200_000,
  /**
   * Bytes per second; for text, UTF-16 code units. Further messages get an error reply with `retry_after_ms`. Default:
   * 500,000.
   */
  bytesPerS: 500_000,
  /** Bytes that a client may send at once after a pause. A single larger message is accepted. Default: 5,000,000. */
  bytesBurstMax: 5_000_000,
  /** Joins per second. Further joins get an error reply with `retry_after_ms`. Default: 100. */
  joinsPerS: 100,
  /** Joins that a client may send at once after a pause. Default: 1,000. */
  joinsBurstMax: 1_000,
  /**
   * Refused messages and joins in a minute; for messages below 1,000 bytes, in a second. Above it, the connection is closed
   * with 1008. Default: 100.
   */
  refusalsMax: 100,
};

/** Limits of one connection. A reached limit is counted in `endpoint.stats()`. */
export type SocketLimits = { readonly [Limit in keyof typeof socketLimitDefaults]: number };
