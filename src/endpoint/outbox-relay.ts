import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";

/** A message that a database keeps until it was broadcast. */
export interface OutboxMessage {
  /** A message that is sent again has the same id. */
  readonly id: string;
  readonly topic: string;
  readonly event: string;
  /** JSON text of an object. Clients receive its numbers digit by digit. */
  readonly payload: string;
}

/** What a relay gets from its node. */
export interface OutboxHost {
  /** Unique in the cluster. */
  readonly nodeName: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Messages that MAY be sent at the same time: the history remembers the ids of more. */
  readonly batchMax: number;
  /** Names of the other nodes that are reachable now. */
  nodes(): readonly string[];
  /**
   * Broadcasts a message. Messages of one topic keep their order, also if they are sent without waiting. Resolves when topics with
   * history have it, or with the reason why it can never be sent. Rejects if it may be lost: send it again with the same id.
   */
  send(message: OutboxMessage): Promise<string | undefined>;
}

/** Messages that wait in the database. */
export interface OutboxStats {
  /** At most 100,000: more are not counted. */
  readonly messages: number;
  readonly oldestS: number;
}

/** Broadcasts what transactions have written to the outbox of a database. All nodes of a cluster have one. */
export interface OutboxRelay {
  /** Begins to relay. Rejects with `endpoint_config_invalid` or `engine_not_installed`, but not if the database is down. */
  start(host: OutboxHost): Promise<void>;
  /** Ends the current batch. Other nodes relay the rest. */
  stop(): Promise<void>;
  /** Undefined until the database was reached. */
  readonly stats: OutboxStats | undefined;
}
