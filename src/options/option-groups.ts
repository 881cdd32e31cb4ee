import type { AutoscalePolicyInput } from "../cluster/autoscale/policy.js";
import { option } from "./option-checks.js";

export const webSocketDefaults = {
  /** Appended to the path of the mount. Default: `/websocket`. */
  path: "/websocket",
  /** Milliseconds without data from the client until the connection is closed. Default: 60 000. */
  timeoutMs: 60_000,
  /**
   * Maximum bytes of one message from a client. Above it the connection is closed with 1009. Default: 1 000 000; at
   * most 500 000 000.
   */
  frameBytesMax: 1_000_000,
  /**
   * Whether the server pings clients that have sent nothing for 10 to 20 s, or sooner if `timeoutMs` is short. Default: true. With
   * `false` clients must send heartbeats.
   */
  pings: true,
  /**
   * Whether to offer permessage-deflate. It uses CPU time for each frame from 256 bytes. Default: false.
   */
  compress: false,
  /** Accepted subprotocols. A client that offers only others is refused with 403. */
  subprotocols: option<readonly string[]>(),
};

/** WebSocket settings of a mount. */
export type WebSocketOptions = Partial<Readonly<typeof webSocketDefaults>>;

export const longPollDefaults = {
  /** Appended to the path of the mount. Default: `/longpoll`. */
  path: "/longpoll",
  /** Milliseconds that a poll waits for a message. Default: 10 000. */
  windowMs: 10_000,
  /** Milliseconds to wait for another node, which may be busy. Default: 6 000. */
  pubsubTimeoutMs: 6_000,
  /** Seconds until a session token expires. Default: 1 209 600 (two weeks). */
  tokenMaxAgeS: 1_209_600,
  /** Maximum number of sessions on one node. Above it new ones get HTTP 503, and clients try again. Default: 10 000. */
  sessionsMax: 10_000,
  /**
   * Whether all clients get binary messages, as `simurgh/client` always does. phoenix.js reads them from 1.8.17 on, and earlier versions
   * throw. Default: false.
   */
  binary: false,
};

/** Long-poll settings of a mount. */
export type LongPollOptions = Partial<Readonly<typeof longPollDefaults>>;

export const timeoutDefaults = {
  /** Maximum milliseconds for `connect`. Above it the client gets 503. Default: 10 000. */
  connectTimeoutMs: 10_000,
  /** Maximum milliseconds for `join` of a channel. Above it the client gets an error reply. Default: 15 000. */
  joinTimeoutMs: 15_000,
};

export const drainDefaults = {
  /**
   * Milliseconds between `/ready` returning 503 and the first closed connection. Use more than your load balancer's check
   * interval times the failures that it needs. Default: 1 500.
   */
  noticeMs: 1_500,
  /**
   * Connections closed in the first second, by all draining nodes together. After that the rate follows the load of the
   * other nodes. Default: 500.
   */
  clientsPerSecond: 500,
  /** Milliseconds after `noticeMs` until the last connection is closed. Also limits the wait for tasks and requests. Default: 30 000. */
  timeoutMs: 30_000,
  /** Milliseconds that `stop` waits for running handlers. Default: 5 000. */
  handlersMs: 5_000,
};

/** How a drain closes connections. */
export type DrainOptions = Partial<Readonly<typeof drainDefaults>>;

export const fleetDefaults = {
  /** Milliseconds between two statuses of a node. A quiet node with a store skips some. Default: 1 000. */
  statusPeriodMs: 1_000,
  /**
   * Whether a node with more connections than the mean closes the surplus with 1012, for example after a scale-out. The
   * load balancer then distributes the clients anew. Default: false.
   */
  rebalance: false,
  /**
   * The capacity of one node, the same on all nodes. `simurgh_fleet_nodes_wanted` of `GET /metrics` is computed from
   * it. Default: 70 % of 10 000 connections or a lower `socketsPerNodeMax`, and an event loop that is busy 60 % of the time.
   */
  signals: option<NonNullable<AutoscalePolicyInput["signals"]>>(),
};

/** How nodes exchange their status, and how connections are distributed. */
export type FleetOptions = Partial<Readonly<typeof fleetDefaults>>;

export const endpointAuthDefaults = {
  /** Maximum age of a token in seconds. Revocations are kept equally long. Default 1 209 600 (two weeks). */
  lifetimeMaxS: 1_209_600,
  /**
   * Maximum revocations. Above this, the oldest are replaced by one of all tokens issued until then: these clients must
   * sign in again. Default 100 000.
   */
  revocationsMax: 100_000,
};

/** Options for the tokens of all sockets of an endpoint. MUST be the same on all nodes. */
export type EndpointAuthOptions = Partial<Readonly<typeof endpointAuthDefaults>>;

/** The load balancer in front of a node. */
export interface FrontBalancer {
  /**
   * The same for all nodes behind it, and for no other node of the cluster. Rebalancing and drains only count these
   * nodes.
   */
  readonly name: string;
}
