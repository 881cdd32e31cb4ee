import type { Connection } from "../channels/connection.js";
import { closeCodes } from "../channels/protocol/close-codes.js";
import type { Counters } from "../metrics/counters.js";
import type { Cancel, Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { NodeStatuses } from "./node-statuses.js";

/** How far above the mean, as a share, a node may be before it closes connections. It then goes down to the mean. */
const TOLERANCE = 0.1;
/** The share of the surplus that is closed in a second. */
const SHARE_PER_S = 1 / 8;
const CLOSED_PER_S_MAX = 200;
/**
 * Milliseconds for which a surplus must last, without a change of the ready nodes. When many clients leave at once, some nodes close
 * them later than others.
 */
const SURPLUS_MS = 10_000;
/** Above this event loop utilization no connections are moved, because that adds load. */
const BUSY_MAX = 0.8;
/** After so many closes, the node goes on only if this share of them has lowered its count. Round robin rarely reaches that. */
const TRIAL_CLOSES = 10;
const MOVED_SHARE_MIN = 2 / 3;

export interface RebalancerContext {
  /** Undefined: off unless `rebalance` is called. */
  readonly isOn: boolean | undefined;
  readonly statuses: NodeStatuses | undefined;
  readonly connections: () => Iterable<Connection>;
  readonly isReady: () => boolean;
  readonly counters: Counters;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** This node has more connections than the mean. */
interface Surplus {
  /** Since when the counts of the nodes have been comparable. */
  sinceMs: number;
  /** The number of connections when closing began, and how many of them were above the mean. */
  firstCount: number;
  firstSize: number;
  closed: number;
  /** Whether closing has not helped, because the clients come back to this node. */
  isAbandoned: boolean;
}

/**
 * Closes connections of a node that has more than the others, a few per second. Clients then reconnect to other nodes.
 */
export class Rebalancer {
  readonly #context: RebalancerContext;
  #isOn: boolean | undefined;
  /** The names of the other nodes that took clients in the last round. */
  #peers: readonly string[] = [];
  /** Connections that this node has ever opened: until the last round, and until the last loss of a node. */
  #opened = 0;
  #openedAtLoss = 0;
  /** Undefined while this node has no surplus. */
  #surplus: Surplus | undefined = undefined;

  constructor(context: RebalancerContext) {
    this.#context = context;
    this.#isOn = context.isOn;
  }

  /** Turns rebalancing on unless the options set it. Call it before `start`. */
  rebalance(): void {
    this.#isOn ??= true;
  }

  start(): Cancel {
    const { clock, statuses, isReady } = this.#context;
    if (this.#isOn !== true || statuses === undefined) return () => {};

    return clock.every(1_000, () => {
      if (isReady()) this.#round(statuses, clock.monotonic());
    });
  }

  #round(statuses: NodeStatuses, nowMs: number): void {
    const peers = statuses.takingClients();
    this.#notePeers(peers.map(({ name }) => name));

    // The connection counts are not comparable while a node drains, and moving clients would burden a busy node.
    const isUnsettled = statuses
      .all()
      .filter(({ balancer }) => balancer === statuses.balancer)
      .some(({ stage, values: { eventLoop = 0 } }) => stage === "draining" || eventLoop > BUSY_MAX);
    if (isUnsettled) {
      if (this.#surplus !== undefined) this.#surplus.sinceMs = nowMs;
      return;
    }

    const counts = peers.flatMap(({ values }) => values.connections ?? []);
    const isComplete = counts.length === peers.length;
    if (!isComplete) return;

    const open = [...this.#context.connections()].filter(({ ended }) => !ended);
    // While many clients connect, a count is lower if it was measured earlier, as those of the others were.
    const own = Math.min(open.length, statuses.own?.values.connections ?? 0);
    const mean = counts.reduce((sum, count) => sum + count, own) / (counts.length + 1);
    this.#closeSurplus(open, own, mean, nowMs);
  }

  #notePeers(peers: readonly string[]): void {
    const hasChanged = peers.join("\n") !== this.#peers.join("\n");
    if (hasChanged) this.#surplus = undefined;

    const hasLostNode = this.#peers.some((name) => !peers.includes(name));
    if (hasLostNode) this.#openedAtLoss = this.#opened;

    this.#peers = peers;
    this.#opened = this.#context.counters.connects_total;
  }

  #closeSurplus(open: readonly Connection[], own: number, mean: number, nowMs: number): void {
    const { logger, counters } = this.#context;
    const size = own - Math.ceil(mean);

    // Closing begins above the tolerance, and then continues down to the mean. A difference of one connection needs no rebalance.
    const hasBegun = this.#surplus !== undefined && this.#surplus.closed > 0;
    const hasSurplus = hasBegun ? size > 0 : own > mean * (1 + TOLERANCE) && own - mean > 1;
    if (!hasSurplus) {
      this.#surplus = undefined;
      return;
    }

    this.#surplus ??= {
      sinceMs: nowMs,
      firstCount: open.length,
      firstSize: size,
      closed: 0,
      isAbandoned: false,
    };
    const surplus = this.#surplus;
    if (surplus.isAbandoned || nowMs - surplus.sinceMs < SURPLUS_MS) return;

    if (!hasBegun) {
      surplus.firstCount = open.length;
      surplus.firstSize = size;
      logger.info("rebalancing started", { connections: open.length, surplus: size });
    }
    if (isInVain(surplus, open.length)) {
      surplus.isAbandoned = true;
      logger.warn("rebalancing stopped: closed clients reconnected to this node", {
        surplus: size,
        closed: surplus.closed,
        fix: "balance by least connections, not round robin or sticky sessions; with several load balancers, set SIMURGH_BALANCER on each node to its load balancer's name",
      });
      return;
    }

    const count = Math.min(CLOSED_PER_S_MAX, Math.ceil(size * SHARE_PER_S));
    const candidates = inClosingOrder(open, this.#opened - this.#openedAtLoss);
    for (const connection of candidates.slice(0, count)) connection.close(closeCodes.draining, "rebalancing");
    surplus.closed += count;
    counters.rebalanced_connections_total += count;
  }
}

/** Whether the closed clients, or those of other nodes, come back to this node. */
function isInVain({ firstCount, firstSize, closed }: Surplus, count: number): boolean {
  if (closed >= 2 * firstSize) return true;
  return closed >= TRIAL_CLOSES && firstCount - count < closed * MOVED_SHARE_MIN;
}

/**
 * The connections in the order in which they are closed: first those without channels, then those with the longest
 * silence. The `newest` ones, opened since a node was lost, come last: they may be its clients, which should not move twice.
 */
function inClosingOrder(connections: readonly Connection[], newest: number): Connection[] {
  const older = new Set(connections.slice(0, Math.max(0, connections.length - newest)));
  const rank = (connection: Connection): number => {
    if (connection.channelCount === 0) return 0;
    return older.has(connection) ? 1 : 2;
  };
  return [...connections].sort((a, b) => rank(a) - rank(b) || a.activeAtMs - b.activeAtMs);
}
