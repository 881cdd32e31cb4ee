/** PostgreSQL as the engine and the store of a cluster, and broadcasts from its transactions. */

export type { PostgresClientOptions } from "./adapters/postgres/connection/access.js";
export { installSql, type SchemaOptions } from "./adapters/postgres/install-sql.js";
export {
  broadcast,
  broadcastOf,
  type Transaction,
  type TypedTransactionBroadcast,
} from "./adapters/postgres/outbox/broadcast.js";
export { type PostgresOptions, postgres } from "./adapters/postgres/outbox/relay.js";
export { type PostgresEngineOptions, postgresEngine } from "./adapters/postgres/postgres-engine.js";
export { type PostgresStoreOptions, postgresStore } from "./adapters/postgres/store/postgres-store.js";
export type { ClaimIds } from "./cluster/claim.js";
export type {
  OpenedOutbox,
  OutboxCluster,
  OutboxHost,
  OutboxMessage,
  OutboxNode,
  OutboxRelay,
  OutboxStats,
} from "./endpoint/outbox-relay.js";
