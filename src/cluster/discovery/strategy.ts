import type { Clock } from "../../shared/clock.js";
import type { Logger } from "../../shared/logger.js";
import type { Random } from "../../shared/random.js";
import type { Address } from "../network.js";

/** A node found by a discovery strategy. */
export interface DiscoveredNode {
  readonly address: Address;
  /** The node's name, if the strategy knows it. A node with another name is refused. */
  readonly name?: string | undefined;
}

/** What a strategy receives when it starts. */
export interface DiscoveryHost {
  readonly nodeName: string;
  /** The address that this node listens at. The host is `0.0.0.0` or `::` if it listens on all interfaces. */
  readonly address: Address;
  /** The secrets of the cluster. The first signs, all verify. Empty: no secret. */
  readonly secrets: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Reports all nodes that were found, not only the changes. A starting node waits for the first report, even an empty one. */
  update(nodes: readonly DiscoveredNode[]): void;
  /** Reports a failed lookup. The nodes found before are kept. `reason` is logged. */
  failed(reason: string): void;
}

/**
 * Finds the addresses of other nodes. It does not connect to them.
 *
 * A strategy MUST call `update` and `failed` only between `start` and `stop`. After each lookup it MUST call
 * exactly one of them, and MUST NOT report a failed lookup as an empty list. During a slow lookup, it MAY call `update`
 * with what it knows so far. It MUST continue after any temporary failure.
 * Each address MUST be valid. The list MAY contain duplicates and this node. A strategy MUST NOT rely on the clocks of other nodes.
 *
 * Data from the network or from files MUST be limited in size and validated. Invalid data is counted and logged at
 * a limited rate. It never causes an exception.
 */
export interface DiscoveryStrategy {
  /** The kind of strategy, such as `gossip`. Lower-case letters only. */
  readonly kind: string;
  /**
   * Starts looking for nodes. MUST NOT wait for the first result. Rejects with `discovery_config_invalid` or
   * `discovery_start_failed` if it can never work, and then releases everything. MUST be possible again after
   * `stop`.
   */
  start(host: DiscoveryHost): Promise<void>;
  /** Releases everything and reports nothing more. MUST be safe to call twice, and before `start`. */
  stop(): Promise<void>;
  /** Counters and gauges. Names are in snake_case. */
  stats(): Readonly<Record<string, number>>;
}
