import pg from "pg";
import { installSql, postgres } from "simurgh/postgres";
import type { Database } from "./database.js";

// A frozen node must not keep a chat locked. The timeout is set for each transaction, because
// PgBouncer refuses it as a startup parameter, and shares its sessions with other clients.
const beginSql = "begin; set local idle_in_transaction_session_timeout = '10s'";

export async function openPostgres(url: string): Promise<Database> {
  const pool = new pg.Pool({
    connectionString: url,
    application_name: "team-chat",
    connectionTimeoutMillis: 5_000,
    // A dead connection must not hold up the pushes behind its query.
    query_timeout: 15_000,
  });

  // Without listeners, a database restart would throw from every open connection.
  const warn = (cause: Error) => console.warn(`database connection lost: ${cause.message}`);
  pool.on("error", warn);

  await pool.query(installSql());

  return {
    outbox: postgres({ url }),
    query: (sql, values) => pool.query(sql, values),

    async transaction(work) {
      const client = await pool.connect();
      let hasCommitted = false;
      client.on("error", warn);

      try {
        await client.query(beginSql);
        const result = await work(client);
        await client.query("commit");
        hasCommitted = true;
        return result;
      } finally {
        // After a failure, this closes the connection, which rolls the transaction back.
        client.off("error", warn).release(!hasCommitted);
      }
    },
  };
}
