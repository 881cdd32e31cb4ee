import type * as released from "simurgh/postgres";
import type { Accepts, Has } from "../type-checks.js";

export { type OutboxHost, type OutboxMessage, type OutboxRelay, type OutboxStats, type PostgresClientOptions, type PostgresEngineOptions, type PostgresOptions, type PostgresStoreOptions, type Transaction, type TypedTransactionBroadcast, broadcast, broadcastOf, installSql, postgres, postgresEngine, postgresStore } from "simurgh/postgres";

export type Members = [
  Has<released.OutboxHost, "batchMax" | "clock" | "logger" | "nodeName" | "nodes" | "send">,
  Has<released.OutboxMessage, "event" | "id" | "payload" | "topic">,
  Has<released.OutboxRelay, "start" | "stats" | "stop">,
  Has<released.OutboxStats, "messages" | "oldestS">,
  Has<released.PostgresClientOptions, "password" | "ssl" | "user">,
  Has<released.PostgresEngineOptions, "client" | "createTables" | "limits" | "prefix" | "schema" | "secret" | "timing" | "url">,
  Has<released.PostgresOptions, "client" | "pollMs" | "schema" | "url">,
  Has<released.PostgresStoreOptions, "client" | "createTables" | "prefix" | "schema" | "url">,
  Has<released.Transaction, "$executeRawUnsafe" | "execute" | "executeQuery" | "query" | "raw" | "unsafe">,
];
