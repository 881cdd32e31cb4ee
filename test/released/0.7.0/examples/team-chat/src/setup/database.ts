import { readFile } from "node:fs/promises";
import type { OutboxRelay } from "simurgh/postgres";
import { openPostgres } from "./postgres.js";

export interface Queryable {
  query<Row extends object>(sql: string, values?: unknown[]): Promise<{ rows: Row[] }>;
}

export interface Database extends Queryable {
  transaction<Result>(work: (tx: Queryable) => Promise<Result>): Promise<Result>;
  /** Delivers what committed transactions have passed to `simurgh.broadcast`. */
  readonly outbox: OutboxRelay;
}

async function open(url: string | undefined): Promise<Database> {
  if (url) return openPostgres(url);

  // PGlite is a development dependency, so production must not load it.
  const { openPglite } = await import("./pglite.js");
  return openPglite(".simurgh/pglite");
}

export const db: Database = await open(process.env.DATABASE_URL);

const schema = new URL("../../src/server/schema.sql", import.meta.url);
await db.query(await readFile(schema, "utf8"));
