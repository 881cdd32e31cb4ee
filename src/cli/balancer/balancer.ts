import type { Socket } from "node:net";
import type { Address } from "../../cluster/network.js";

/** The process of a server. Only the embedded load balancer uses it. */
export interface ServerProcess {
  /** The number of connections that it has taken over and not closed yet. */
  readonly connections: number;
  /**
   * Passes a connection to the process. Nothing was read from it yet. Resolves with false if the process has exited: the
   * caller still has the connection then.
   */
  takeOver(client: Socket): Promise<boolean>;
  /** Ends the process, which closes its connections. */
  kill(): void;
}

export interface BalancerServer {
  /** The name of the node. Unique among the servers. */
  readonly name: string;
  readonly address: Address;
  /** The port for health checks, which also answers while the event loop is busy. Default: the port of `address`. */
  readonly healthPort?: number | undefined;
  /** Its share of new connections relative to the other servers, 0 to 256. At 0 it keeps its connections and gets none. */
  readonly weight: number;
  readonly process: ServerProcess;
}

/** Failed health checks in a row after which a server is down. */
export const failedChecksMax = 3;

/**
 * The state of a server.
 * - `up`: it gets new connections.
 * - `draining`: it answers `/ready` with another status than 200, or its weight is 0. It keeps its connections.
 * - `down`: it does not answer.
 */
export type ServerState = "up" | "draining" | "down";

/**
 * The load balancer of a fleet. A new connection goes to the server with the fewest connections in proportion to its
 * weight.
 *
 * Health checks: it MUST send `GET /ready` to each server at least once a second.
 * - Status 200: the server gets new connections.
 * - Another status: it MUST get no new connections, and MUST keep the ones it has.
 * - The header `FULL_HEADER`: new sessions go to other servers. If all are full, they MUST still get polls and other requests.
 * - Several checks without an answer: it MUST get no new connections. The fleet kills it, so that its clients reconnect.
 * - If no server answers with 200, those with the header `SERVING_HEADER: yes` MUST get new connections. They have lost
 *   the connection to the other nodes, for example because their broker is down.
 *
 * If a server does not accept a connection, the next server MUST be tried. Without a server, the client gets HTTP 503 with
 * `Retry-After`. A request MUST NOT be sent to more than two servers, because it may have crashed the first one. Only GET
 * requests may be sent twice.
 */
export interface Balancer {
  /** Name for logs: "embedded", "haproxy". */
  readonly kind: string;
  /** Listens for clients and starts the health checks. Rejects with a `SimurghError` if it cannot listen. */
  start(servers: readonly BalancerServer[]): Promise<void>;
  /**
   * Replaces the list of servers after the start. Without servers, clients get 503. Resolves when the load balancer uses the
   * latest list; until then it retries changes that fail.
   * - A new server is `up` until a check fails.
   * - If the address or weight of a server changes, its connections MUST stay.
   * - The connections of a server that is no longer in the list are closed. To lose no client, first set its weight to 0 and
   *   wait until it has none.
   */
  update(servers: readonly BalancerServer[]): Promise<void>;
  /** Closes all connections and frees all resources. MUST be safe to call twice. */
  stop(): Promise<void>;
}
