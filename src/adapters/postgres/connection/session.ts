import type { ClientBase, QueryResult } from "pg";
import type { Columns } from "./bare-query.js";

/** One connection of a `Dialer`, or any of a pool. All values in its rows are text. */
export interface Session {
  /** Resolves with the rows of the last statement. Only a single statement can have values. */
  query<Row extends object>(text: string, values?: readonly unknown[]): Promise<Row[]>;
}

/**
 * An application can change how `pg` parses values, so all of them stay text. A boolean is `t` or `f`. Each query says so, because before
 * 8.13.1, a client's `types` apply only to the first statement.
 */
const asText = { getTypeParser: () => (text: string) => text };

/** The result of each statement in a query. The types of `pg` do not know that several statements have a list of results. */
export async function resultsOf(
  client: ClientBase,
  text: string,
  values: readonly unknown[] = [],
): Promise<QueryResult[]> {
  return listOf(await client.query({ text, values: [...values], types: asText }));
}

/** The rows of the last statement in a query. */
export async function columnsOf(client: ClientBase, text: string): Promise<Columns[]> {
  return rowsOfLast(await client.query({ text, types: asText, rowMode: "array" }));
}

export function rowsOfLast(results: QueryResult | QueryResult[]): QueryResult["rows"] {
  return listOf(results).at(-1)?.rows ?? [];
}

function listOf(results: QueryResult | QueryResult[]): QueryResult[] {
  return Array.isArray(results) ? results : [results];
}

export function sessionOf(client: ClientBase): Session {
  return { query: async (text, values) => rowsOfLast(await resultsOf(client, text, values)) };
}

/** At the login, a server tells its process id, and a pooler makes one up. */
export function pidOf(client: ClientBase): number {
  return Number(Reflect.get(client, "processID"));
}

/** Whether a connection has a session of its own. */
export async function isDirect(client: ClientBase): Promise<boolean> {
  const [row] = await sessionOf(client).query<{ pid: string }>("select pg_backend_pid() as pid");
  return pidOf(client) === Number(row?.pid);
}
