/** What one node keeps, where the application sets no limit. */
export const defaultLimits = {
  /** How long messages are kept, and how long a client may be offline, in milliseconds. */
  ttlMs: 120_000,
  /** Messages per topic. Above it the oldest are dropped; clients that missed them get `recovered: false`. */
  messages: 1_000,
  /** Bytes of payload per topic. The effect is the same. */
  topicBytes: 1_048_576,
  /** Bytes of memory for all topics and their messages on this node. The oldest messages and unused topics are dropped first. */
  nodeBytes: 67_108_864,
};

/** Limits of the history that one node keeps. */
export type HistoryLimits = Readonly<typeof defaultLimits>;

/** Number of push ids kept in a topic, as a multiple of `messages`. A push retried later than that is broadcast again. */
export const idsPerMessage = 10;
