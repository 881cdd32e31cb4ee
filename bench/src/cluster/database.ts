import pg from "pg";
import { postgresCpuS } from "../support/cpu.js";
import type { Broker } from "./broker.js";

export interface Database extends Broker {
  readonly client: pg.Client;
}

/** Connects to `DATABASE_URL`. The server keeps running after `stop`. */
export async function openDatabase(): Promise<Database> {
  const url = process.env.DATABASE_URL;
  if (!url) throw new Error("set DATABASE_URL to an empty database");

  const client = new pg.Client(url);
  await client.connect();
  return { url, client, cpuS: () => postgresCpuS(client), stop: () => client.end() };
}

/** The version of the server, and its settings for durability. */
export async function describeDatabase({ client }: Database): Promise<string> {
  const { rows } = await client.query<{ text: string }>(
    `select format('PostgreSQL %s, fsync %s, synchronous_commit %s', split_part(current_setting('server_version'), ' ', 1),
      current_setting('fsync'), current_setting('synchronous_commit')) as text`,
  );
  return rows[0]?.text ?? "PostgreSQL";
}
