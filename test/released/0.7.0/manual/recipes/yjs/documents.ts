declare function convert(topic: string): Promise<Y.Doc>;

// documents.ts
import pg from "pg";
import * as Y from "yjs";

const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  // A save must fail rather than hang, and a frozen node must not keep its lock.
  connectionTimeoutMillis: 5_000,
  query_timeout: 20_000,
  idle_in_transaction_session_timeout: 10_000,
});

// Without these listeners, a lost connection would crash the process.
const report = (error: Error) => console.error("database:", error.message);
pool.on("error", report);
pool.on("connect", (client) => client.on("error", report));

const select = "select content from documents where topic = $1";
const insert = "insert into documents values ($1, $2) on conflict do nothing";
const update = "update documents set content = $2 where topic = $1";

export async function load(topic: string): Promise<Uint8Array> {
  const found = await pool.query(select, [topic]);
  if (found.rows[0]) return found.rows[0].content;

  // Each conversion is a different edit, so all nodes must use the one that was stored first.
  await pool.query(insert, [topic, Y.encodeStateAsUpdate(await convert(topic))]);
  return (await pool.query(select, [topic])).rows[0].content;
}

export async function save(topic: string, doc: Y.Doc): Promise<void> {
  const client = await pool.connect();

  try {
    await client.query("begin");
    await client.query(insert, [topic, Y.encodeStateAsUpdate(doc)]);
    const { rows } = await client.query(`${select} for update`, [topic]);

    // The row may be newer than this copy. Merging keeps the edits from both.
    Y.applyUpdate(doc, rows[0].content);
    await client.query(update, [topic, Y.encodeStateAsUpdate(doc)]);
    await client.query("commit");
    client.release();
  } catch (error) {
    client.release(true);
    throw error;
  }
}
