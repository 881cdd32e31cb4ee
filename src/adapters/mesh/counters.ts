import { type Refusal, refusals } from "./handshake.js";

const refusalNames = Object.keys(refusals).map((name) => [`refused_${name}`, 0]);

export const createCounters = () => ({
  bytes_in: 0,
  bytes_out: 0,
  writes: 0,
  messages_published: 0,
  /** Copies sent to peers. */
  messages_out: 0,
  message_bytes_out: 0,
  messages_in: 0,
  message_bytes_in: 0,
  /** Messages for a topic without a local subscriber. */
  messages_unwanted: 0,
  dropped_messages: 0,
  dropped_bytes: 0,
  heartbeats_in: 0,
  heartbeats_out: 0,
  interest_in: 0,
  interest_timeouts: 0,
  dials: 0,
  dials_failed: 0,
  links_lost: 0,
  links_silent: 0,
  handshakes_timed_out: 0,
  handshakes_evicted: 0,
  protocol_faults: 0,
  tls_faults: 0,
  // Object.fromEntries loses the names.
  ...(Object.fromEntries(refusalNames) as Record<`refused_${Refusal}`, number>),
});

export type Counters = ReturnType<typeof createCounters>;
