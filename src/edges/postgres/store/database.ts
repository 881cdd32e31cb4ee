import type { Client } from "pg";
import type { Clock } from "../../../contracts/clock.js";
import type { Logger } from "../../../contracts/logger.js";
import { requireKnownFormat, unusable } from "../../servers/store-errors.js";
import { close, connector, faultOf } from "../connection/client.js";
import { Pool } from "../connection/pool.js";
import { installStoreSql } from "../install-sql.js";
import type { PostgresClientOptions } from "../outbox/relay.js";

/** How often each node removes what has expired, and how many rows one statement removes. */
const CLEAN_UP_MS = 10_000;
const CLEAN_UP_ROWS = 5_000;

export interface DatabaseSettings {
  readonly url: string | undefined;
  readonly schema: string;
  readonly prefix: string;
  readonly createTables: boolean;
  readonly client: PostgresClientOptions | undefined;
}

/** A database with the tables of the store. */
export interface Database {
  readonly pool: Pool;
  readonly identity: string;
  readonly dataLossRisk: string | undefined;
}

interface Facts {
  readonly id: string;
  readonly format: string;
  readonly name: string;
  readonly encoding: string;
  readonly fsync: string;
  readonly synchronous_commit: string;
}

/** The codes of a missing schema, table and function. */
const missingCodes = ["3F000", "42P01", "42883"];

function isMissing(cause: unknown): boolean {
  return missingCodes.includes(Object(cause).code);
}

/** Connects, and checks the tables and the settings. Rejects with `store_unusable` or `engine_not_installed`. */
export async function openDatabase(settings: DatabaseSettings): Promise<Database> {
  const { url, schema, prefix, client } = settings;
  const connect = await connector(url, "store", client);

  const facts = await inspect(connect, settings).catch((cause: unknown) => {
    throw unusable("postgres", explain(cause, schema), cause);
  });
  requireKnownFormat("postgres", Number(facts.format));
  if (facts.encoding !== "UTF8" && facts.encoding !== "SQL_ASCII")
    throw unusable("postgres", `the encoding of the database is ${facts.encoding}: use one with UTF8`);

  return {
    pool: new Pool(() => connectToPrimary(connect, schema)),
    identity: `${facts.name} ${facts.id} ${prefix}`,
    dataLossRisk: dataLossRiskOf(facts),
  };
}

async function inspect(connect: () => Promise<Client>, settings: DatabaseSettings): Promise<Facts> {
  const { schema, createTables } = settings;
  const client = await connect();

  const readFacts = async (): Promise<Facts> => {
    const { rows } = await client.query(`
      select id, format::text, ${schema}.current_epoch(), current_database()::text as name,
        current_setting('server_encoding') as encoding,
        current_setting('fsync') as fsync, current_setting('synchronous_commit') as synchronous_commit,
        '${schema}.rooms'::regclass::text as rooms, '${schema}.messages'::regclass::text as messages
      from ${schema}.store`);
    if (rows.length === 0) throw new Error(`${schema}.store is empty, or row level security hides its row`);
    return rows[0];
  };

  try {
    return await readFacts();
  } catch (cause) {
    if (!createTables || !isMissing(cause)) throw cause;

    await client.query(installStoreSql(schema));
    return await readFacts();
  } finally {
    close(client);
  }
}

/** A standby would answer reads with outdated rows. It refuses to read the epoch, whose table is unlogged. */
async function connectToPrimary(connect: () => Promise<Client>, schema: string): Promise<Client> {
  const client = await connect();

  try {
    await client.query(`select ${schema}.current_epoch()`);
    return client;
  } catch (cause) {
    close(client);
    throw cause;
  }
}

function explain(cause: unknown, schema: string): string {
  const { reason, fix } = faultOf(cause);
  const install = `npx simurgh postgres --schema ${schema} | psql`;

  if (isMissing(cause)) return `${reason}; install the tables: ${install}`;
  if (Object(cause).code === "42501")
    return `${reason}; run "${install}", and connect as the owner of the tables`;
  return fix === undefined ? reason : `${reason}; ${fix}`;
}

function dataLossRiskOf(facts: Facts): string | undefined {
  const off = (["fsync", "synchronous_commit"] as const).filter((name) => facts[name] === "off");
  if (off.length === 0) return undefined;
  return `PostgreSQL answers before a commit is on disk; set ${off.join(" and ")} to on`;
}

/** Regularly deletes the rows of a table whose `expires_at` has passed. Returns a function that ends this. */
export function removeExpiredRows(
  pool: Pool,
  table: string,
  host: { clock: Clock; logger: Logger },
): () => void {
  // Nodes that clean up together skip each other's rows.
  const statement = `
    with removed as (
      delete from ${table} where ctid = any (array(
        select ctid from ${table} where expires_at < now() order by expires_at limit ${CLEAN_UP_ROWS} for update skip locked
      )) returning 1
    ) select count(*) from removed`;
  let isStopped = false;

  const cleanUp = async (): Promise<void> => {
    let hasMore = false;
    try {
      const [removed] = await pool.query<{ count: string }>(statement);
      hasMore = Number(removed?.count) === CLEAN_UP_ROWS;
    } catch (cause) {
      if (!isStopped) host.logger.warn("expired rows not removed", { table, reason: faultOf(cause).reason });
    }

    if (!isStopped) cancel = host.clock.after(hasMore ? 0 : CLEAN_UP_MS, () => void cleanUp());
  };
  let cancel = host.clock.after(CLEAN_UP_MS, () => void cleanUp());

  return () => {
    isStopped = true;
    cancel();
  };
}
