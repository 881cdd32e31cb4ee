import type { HistoryListener, HistoryStore } from "../history/store.js";
import type { HistoryLimits } from "../options/history-limits.js";
import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { Random } from "../shared/random.js";
import type { HealthPort } from "./health.js";

/** What the runtime passes to an adapter when it starts. Its functions do not throw. */
export interface PubSubHost {
  /** The name of this node, such as `n1@127.0.0.1`. Unique in the cluster. */
  readonly nodeName: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Distinguishes a busy node from a crashed one. Undefined: this node has no health port. */
  readonly health?: HealthPort | undefined;
  /** @internal Undefined unless a channel of this node keeps events. See `historyFrame` and `keeperSuffix` of `forLastRelease`. */
  readonly history?: { has(topic: string): boolean } | undefined;
  /**
   * Delivers a message from another node. MUST be called for subscribed topics only, but a message in transit
   * during `unsubscribe` MAY still be delivered. MUST NOT be called for messages that this node published. The
   * receiver may keep the bytes. `isCopy` tells whether the message comes from `publishCopy`.
   */
  deliver(topic: string, data: Uint8Array, isCopy?: () => boolean): void;
  /** Reports a change of the reachable nodes or of the engine's health. */
  changed(event: PubSubEvent): void;
}

/** A change of the connection to other nodes. */
export type PubSubEvent =
  | { readonly type: "node_up"; readonly node: string }
  | { readonly type: "node_down"; readonly node: string; readonly reason: string }
  | { readonly type: "engine_up" }
  | { readonly type: "engine_down"; readonly reason: string };

/**
 * Carries messages between nodes. The runtime delivers to local subscribers itself.
 *
 * Messages are delivered at most once, and in order per publishing node and topic. They are never replayed.
 * Delivery is exactly once while all links are up and no queue overflows. Messages published while the engine is
 * unavailable are dropped.
 */
export interface PubSubAdapter {
  /** The name of the engine, for logs and health: "local", "mesh", "nats", "postgres" or "redis". */
  readonly engine: string;
  /**
   * Resolves when messages can reach every node that is available now. Rejects with a `SimurghError` if that is
   * impossible.
   */
  start(host: PubSubHost): Promise<void>;
  /**
   * Tells the other nodes that this one stops, sends the queue within a time limit, and releases everything. MUST
   * be safe to call twice.
   */
  stop(): Promise<void>;
  /**
   * Called for the first local subscriber of `topic`. Returns a promise if other nodes must be informed first. It
   * MUST settle within `interestTimeoutMs`, even if a node does not answer, and MUST NOT reject.
   *
   * After it has settled, every message that a reachable node publishes on `topic` is delivered here.
   */
  subscribe(topic: string): Promise<void> | undefined;
  /** Called when the last local subscriber of `topic` is gone. */
  unsubscribe(topic: string): void;
  /**
   * Sends a message to all other nodes with subscribers for `topic`. MUST NOT block, and MUST NOT keep `data`
   * longer than it is queued. Throws a `SimurghError` if the message is too large.
   */
  publish(topic: string, data: Uint8Array): void;
  /**
   * Like `publish`, for a message that is in the history. It MUST reach the nodes for which `needsIt` is true, and MAY reach others. Without
   * this method, the old nodes miss these messages during a deploy that adds history.
   */
  publishCopy?(topic: string, data: Uint8Array, needsIt: (node?: string) => boolean): void;
  /**
   * The history that the engine's server keeps, or undefined if it keeps none. Called once after `start`, unless the store has one on a
   * server. It is stopped before the engine. May reject with a `SimurghError`.
   */
  history?(
    listener: HistoryListener,
    limits?: Partial<HistoryLimits>,
  ): HistoryStore | Promise<HistoryStore | undefined>;
  /** @internal Whether a node can replicate the history itself. Undefined if the engine cannot tell. See `forLastRelease`. */
  replicates?(node: string): boolean | undefined;
  /** Names of the other reachable nodes. Empty if the engine does not know them. */
  nodes(): readonly string[];
  /**
   * Whether this node can exchange messages with the others. False while the broker is unavailable, while the
   * others refuse this node, and while another node has the same name. A single node is healthy.
   */
  readonly healthy: boolean;
  /**
   * Set if each message costs money: the minimum time between the periodic messages of the runtime, which expects the same of other
   * nodes. It can change while the engine runs. 0 or undefined: the usual periods.
   */
  readonly idlePeriodMs?: number;
  /** Counters and gauges. Names are in snake_case and end with the unit. */
  stats(): Readonly<Record<string, number>>;
}
