/** The latencies and their meanings. */
export const latencies = {
  connect: "from the start of the TCP connection until the WebSocket is open",
  join: "from the join to its reply",
  broadcast: "from a message's scheduled time to each delivery",
  transit: "from a message's actual send time to each delivery",
  reply: "from a message's scheduled time to its reply",
  change: "from an action's scheduled time until each of the room's other clients receives the change",
  heartbeat: "from a heartbeat to its reply",
  reconnect: "from a disconnect until the client has joined all its topics again",
  sendLag: "from a message's scheduled time to its actual send time: the load generator's delay",
  slow: "like broadcast or change, for slow readers",
} as const satisfies Record<string, string>;

export type LatencyName = keyof typeof latencies;

export const latencyNames = Object.keys(latencies).filter((name): name is LatencyName => name in latencies);

/** The latency that says most about a run, among those that `isMeasured` accepts. */
export function mainLatency(isMeasured: (name: LatencyName) => boolean): "broadcast" | "change" | "reply" {
  return (["broadcast", "change"] as const).find(isMeasured) ?? "reply";
}

/** The counters and their meanings. */
export const counters = {
  connects: "connections that were opened",
  connectErrors: "failed connection attempts",
  disconnects: "connections that the server or the network closed",
  leaves: "connections that the load tool closed, for churn or a storm",
  reconnects: "clients that rejoined all their topics after a disconnect",
  joins: "joins that were accepted",
  joinErrors: "joins that were refused or timed out",
  channelErrors: "channels that the server closed",
  heartbeats: "heartbeats sent",
  heartbeatErrors: "heartbeats without a reply before the next one",
  published: "messages sent",
  unsent: "messages that were due while no client of the worker had joined",
  publishErrors: "messages with an error reply",
  replies: "messages with a reply",
  unanswered: "messages without an expected reply",
  expected: "expected deliveries",
  delivered: "deliveries, without duplicates",
  lost: "deliveries that did not arrive before the timeout",
  notRecovered: "times that a client received `recovered: false`",
  lostSteady: "lost without a known cause",
  lostAtJoin: "lost within a second after the receiver's join",
  lostDisconnect: "lost around a disconnect of the receiver or the sender",
  lostKill: "lost around a kill",
  lostSlow: "lost by slow readers",
  duplicated: "duplicate deliveries",
  reordered: "deliveries that arrived after the same sender's next message",
  late: "deliveries that took longer than the `late` limit",
  afterDeadline: "deliveries after the timeout, already counted as lost",
  foreign: "messages from another topic or run",
  states: "room states and diffs received",
  unchanged: "accepted actions that brought their sender no new state",
  compared: "clients whose last state was compared, once for each of their rooms",
  diverged: "clients that did not end with the most common state of their room",
  presence: "presence messages received",
  presenceBytes: "bytes of presence messages",
  otherMessages: "other messages received",
  bytesIn: "bytes received",
  bytesOut: "bytes sent",
  protocolErrors: "invalid frames and responses",
} as const satisfies Record<string, string>;

export type CounterName = keyof typeof counters;

export const counterNames = Object.keys(counters).filter((name): name is CounterName => name in counters);

/**
 * Counters that have a meaning only if another one is not 0: without expected deliveries, no delivery can be lost.
 */
export const basisOf: Readonly<Partial<Record<CounterName, CounterName>>> = {
  disconnects: "connects",
  joinErrors: "connects",
  channelErrors: "joins",
  heartbeatErrors: "heartbeats",
  publishErrors: "published",
  unanswered: "published",
  lost: "expected",
  lostSteady: "expected",
  lostAtJoin: "expected",
  lostDisconnect: "expected",
  lostKill: "expected",
  lostSlow: "expected",
  duplicated: "expected",
  reordered: "expected",
  late: "expected",
  afterDeadline: "expected",
  unchanged: "states",
  diverged: "compared",
};

export function zeroCounters(): Record<CounterName, number> {
  // The keys are all names of the type.
  return Object.fromEntries(counterNames.map((name) => [name, 0])) as Record<CounterName, number>;
}

/** The percentiles of a distribution, in milliseconds. */
export interface Distribution {
  readonly count: number;
  readonly min: number;
  readonly mean: number;
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

export const distributionStats = ["count", "min", "mean", "p50", "p90", "p99", "p999", "max"] as const;
