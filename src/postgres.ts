/** PostgreSQL as the engine and the store of a cluster, and broadcasts from its transactions. */

export type { OutboxHost, OutboxMessage, OutboxRelay, OutboxStats } from "./contracts/outbox-relay.js";
export type { PostgresClientOptions } from "./edges/postgres/connection/access.js";
export { installSql } from "./edges/postgres/install-sql.js";
export {
  broadcast,
  broadcastOf,
  type Transaction,
  type TypedTransactionBroadcast,
} from "./edges/postgres/outbox/broadcast.js";
export { type PostgresOptions, postgres } from "./edges/postgres/outbox/relay.js";
export { type PostgresEngineOptions, postgresEngine } from "./edges/postgres/postgres-engine.js";
export { type PostgresStoreOptions, postgresStore } from "./edges/postgres/store/postgres-store.js";
