import pg from "pg";
import { sum } from "../stats.js";
import type { Broker } from "./broker.js";
import { processStat } from "./process-stat.js";

export interface Database extends Broker {
  readonly client: pg.Client;
}

/** Connects to `DATABASE_URL`. The server keeps running after `stop`. */
export async function openDatabase(): Promise<Database> {
  const url = process.env.DATABASE_URL;
  if (!url) throw new Error("set DATABASE_URL to an empty database");

  const client = new pg.Client(url);
  await client.connect();
  return { url, client, cpuS: () => serverCpuS(client), stop: () => client.end() };
}

/** The version of the server, and its settings for durability. */
export async function describeDatabase({ client }: Database): Promise<string> {
  const { rows } = await client.query<{ text: string }>(
    `select format('PostgreSQL %s, fsync %s, synchronous_commit %s', split_part(current_setting('server_version'), ' ', 1),
      current_setting('fsync'), current_setting('synchronous_commit')) as text`,
  );
  return rows[0]?.text ?? "PostgreSQL";
}

/** Of all processes of the server. NaN if they are not on this machine. */
async function serverCpuS(client: pg.Client): Promise<number> {
  const { rows } = await client.query<{ pid: number }>(
    "select pid from pg_stat_activity order by pid = pg_backend_pid() desc",
  );
  const [own, ...others] = rows.map(({ pid }) => processStat(pid));
  if (own?.program !== "postgres") return Number.NaN;

  return sum([processStat(own.parentPid), own, ...others].map((stat) => stat?.cpuS ?? 0));
}
