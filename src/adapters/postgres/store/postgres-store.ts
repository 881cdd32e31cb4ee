import { PolledHistory } from "../../../history/stored/polled-history.js";
import { option, refuseExtra } from "../../../options/option-checks.js";
import { readOptions } from "../../../options/read-options.js";
import type { Store } from "../../../rooms/store.js";
import { brokerPrefix } from "../../shared/broker-options.js";
import { hostWithoutNode } from "../../shared/host-without-node.js";
import { withRestores } from "../../shared/restores.js";
import { cannotOpen, requirePrefix } from "../../shared/store-errors.js";
import { topicNames } from "../../shared/topic-names.js";
import type { PostgresClientOptions } from "../connection/access.js";
import { defaultSchema, requireSchema } from "../install-sql.js";
import { Database } from "./database.js";
import { eraseHistory } from "./erase-history.js";
import { PostgresLog } from "./postgres-log.js";
import { PostgresRooms } from "./postgres-rooms.js";

/** Options of {@link postgresStore}. */
export interface PostgresStoreOptions {
  /** `postgresql://user:password@host:5432/database`. Default: the variables `PGHOST`, `PGUSER` and so on, as for `psql`. */
  readonly url?: string | undefined;
  /** The schema that `simurgh postgres` has created. Default: `simurgh`. */
  readonly schema?: string;
  /** Separates clusters that share the tables. Default: `simurgh`. */
  readonly prefix?: string;
  /** Creates the tables if they are missing, and updates their functions, so that no migration is needed. Default: false. */
  readonly createTables?: boolean;
  /** Other options of the client of the package `pg`, such as `ssl`, or `password` as a function. */
  readonly client?: PostgresClientOptions;
}

const defaults = {
  url: option<string>(),
  schema: defaultSchema,
  prefix: brokerPrefix,
  createTables: false,
  client: option<PostgresClientOptions>(),
};

/**
 * A store in PostgreSQL. Needs the package `pg`, and the tables that `simurgh postgres` installs. It connects when a node needs it.
 * Throws `endpoint_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * import { postgresStore } from "simurgh/postgres";
 *
 * const store = postgresStore({ url: process.env.DATABASE_URL });
 * createEndpoint({ sockets: { "/socket": app }, store });
 * ```
 */
export function postgresStore(options?: PostgresStoreOptions): Store;
export function postgresStore(options: PostgresStoreOptions = {}, extra?: unknown): Store {
  refuseExtra("postgresStore", extra);

  const settings = readOptions({ group: "postgresStore()", defaults }, options);
  requireSchema(settings.schema);
  requirePrefix(settings.prefix);

  const store: Store = {
    name: "postgres",
    releaseCommand: `simurgh release-store --store postgres --prefix ${settings.prefix} --schema ${settings.schema}`,
    rooms: async (host) => new PostgresRooms(await Database.open(settings, host), settings, host),

    async history(host) {
      const database = await Database.open(settings, host);
      const { dataLossRisk } = database;
      if (dataLossRisk !== undefined)
        host.logger.warn("store can lose messages of the history", { reason: dataLossRisk });

      return new PolledHistory(
        "PostgreSQL",
        new PostgresLog(database, settings, host),
        topicNames(settings.prefix, ":"),
        host,
      );
    },

    eraseHistory: (topic) => eraseHistory(settings, topicNames(settings.prefix, ":")(topic)),
  };

  return withRestores(store, async () => {
    const database = await Database.open(settings, hostWithoutNode);
    try {
      await database.beginEpoch();
    } catch (cause) {
      throw cannotOpen("postgres", cause);
    } finally {
      database.close();
    }
  });
}
