import type pg from "pg";

export const CREATE_MESSAGES =
  "create table if not exists bench_messages (id bigint generated always as identity, body text)";

export type Write = (client: pg.Client) => Promise<unknown>;

export const payload = { body: "Hello, this is a message of usual length." };
const insert: Write = (client) =>
  client.query("insert into bench_messages (body) values ($1)", [payload.body]);

export const notify: Write = (client) =>
  client.query("select pg_notify('bench', $1)", [JSON.stringify(payload)]);

/** Transactions a second of all clients. Each transaction inserts a row, and then runs `write`. */
export async function rateOf(
  clients: readonly pg.Client[],
  write: Write,
  durationMs: number,
): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  const run = async (client: pg.Client) => {
    while (performance.now() < startMs + durationMs) {
      await client.query("begin");
      await insert(client);
      await write(client);
      await client.query("commit");
      count++;
    }
  };
  await Promise.all(clients.map(run));
  return count / ((performance.now() - startMs) / 1_000);
}
