import type { ClaimIds } from "../cluster/claim.js";
import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";
import type { Store } from "../rooms/store.js";
import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";

/** A message that a database keeps until it was broadcast. */
export interface OutboxMessage {
  /** Unique in its topic. A message that is sent again has the same id. */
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
  /** Names of the other nodes that are reachable now, and share the history. */
  nodes(): readonly string[];
  /**
   * Broadcasts a message. Messages of one topic keep their order, also if they are sent without waiting. Resolves when topics with
   * history have it, or with the reason why it can never be sent. Rejects if it may be lost: send it again with the same id.
   */
  send(message: OutboxMessage): Promise<string | undefined>;
  /** Undefined: the relay is the only reader of its outbox. */
  readonly cluster?: OutboxCluster;
}

/** How a node relates to the other readers of its outbox. */
export interface OutboxCluster {
  /** Identifies this start of this node. Names don't: two fleets have the same ones. */
  readonly readerId: string;
  readonly claimIds: ClaimIds;
  readonly isProduction: boolean;
  /** False while another cluster is the primary of this node's store. */
  mayClaim(): boolean;
  /** Whether an older node keeps the history elsewhere, so that only that one can store messages. */
  isFenced(): boolean;
  /** Call it when the node may no longer read the outbox. Its clients then move to one that may. */
  onRefused(): void;
  /** Whether links to other nodes can still form after the start, as in the mesh. */
  readonly linksLate: boolean;
  /** Whether `send` reaches the clients of that reader. */
  reaches(readerId: string): boolean;
  /** Asks the readers that the engine reaches to identify themselves. */
  ask(): void;
  /** Tells this node's clients in topics with history that they may have missed messages. */
  tellGap(): void;
  /** Like `send`, for a message that another reader has sent without reaching this node. */
  sendHere(message: OutboxMessage): Promise<string | undefined>;
}

/** What a relay knows of its node before that has started. */
export interface OutboxNode extends Pick<OutboxHost, "nodeName" | "clock" | "logger"> {
  readonly claimIds: ClaimIds;
  readonly isProduction: boolean;
  /** Whether the node must not start before it knows if the database can link it. It can't take a link later. */
  readonly needsLink: boolean;
}

/** The database of an outbox, while its node starts. */
export interface OpenedOutbox {
  /** For a node without an engine. Undefined: the database is down, or doesn't allow it. */
  readonly link: { readonly engine: PubSubAdapter; readonly store: Store } | undefined;
  /** Undoes `open`, if the node doesn't start. */
  close(): void;
}

/** Messages that wait in the database. */
export interface OutboxStats {
  /** At most 100,000: more are not counted. */
  readonly messages: number;
  readonly oldestS: number;
}

/** Broadcasts what transactions have written to the outbox of a database. All nodes of a cluster have one. */
export interface OutboxRelay {
  /**
   * Called first, and changes nothing. Rejects with `store_unusable` if the outbox belongs to another cluster, or if the node `needsLink`
   * and the database doesn't answer.
   */
  open?(node: OutboxNode): Promise<OpenedOutbox>;
  /** Begins to relay. Rejects with `store_unusable` or `engine_not_installed`, but not if the database is down. */
  start(host: OutboxHost): Promise<void>;
  /** Ends the current batch. Other nodes relay the rest. */
  stop(): Promise<void>;
  /** Whether the node has found out after its start that it may not read the outbox. It isn't ready then. */
  readonly isRefused?: boolean;
  /** Undefined until the database was reached. */
  readonly stats: OutboxStats | undefined;
}
