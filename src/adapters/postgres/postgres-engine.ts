import type { PubSubAdapter } from "../../cluster/pubsub-adapter.js";
import { refuseExtra } from "../../options/option-checks.js";
import { BrokerEngine } from "../broker/engine.js";
import { type BrokerOptions, resolveBrokerOptions } from "../shared/broker-options.js";
import { PostgresDriver } from "./engine/postgres-driver.js";
import { defaultSchema, requireSchema } from "./install-sql.js";
import type { PostgresStoreOptions } from "./store/postgres-store.js";

/** An attempt that hangs during an outage must end soon, so that the node is ready within 5 s after it. */
const CONNECT_TIMEOUT_MS = 3_000;

/** Options of {@link postgresEngine}: those of the store, and those of every engine with a broker. */
export interface PostgresEngineOptions extends PostgresStoreOptions, BrokerOptions {}

/**
 * Sends messages through PostgreSQL, so that a cluster needs no other server and no private network. Needs the package `pg`, and the
 * tables that `simurgh postgres` installs. Throws `engine_config_invalid` or `endpoint_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * import { postgresEngine, postgresStore } from "simurgh/postgres";
 *
 * const database = { url: process.env.DATABASE_URL, createTables: true };
 * const pubsub = postgresEngine({ ...database, secret: process.env.SIMURGH_SECRET });
 *
 * createEndpoint({ sockets: { "/socket": app }, pubsub, store: postgresStore(database) });
 * ```
 */
export function postgresEngine(options?: PostgresEngineOptions): PubSubAdapter;
export function postgresEngine(options: PostgresEngineOptions = {}, extra?: unknown): PubSubAdapter {
  refuseExtra("postgresEngine", extra);

  const { url, client, schema = defaultSchema, createTables = false } = options;
  const database = { url, client, schema: requireSchema(schema), createTables };

  const timing = { connectTimeoutMs: CONNECT_TIMEOUT_MS, ...options.timing };
  const settings = resolveBrokerOptions({ ...options, timing }, "postgresEngine()", database);
  return new BrokerEngine(new PostgresDriver(database, settings), settings);
}
