/** `load` and `save` as the manual of 0.5.0 describes them. With these, the checker must find lost and doubled text. */

import pg from "pg";
import * as Y from "yjs";
import { convert } from "./convert.js";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on("error", (error) => console.error("database:", error.message));

async function store(topic: string, doc: Y.Doc): Promise<Uint8Array> {
  const bytes = Y.encodeStateAsUpdate(doc);
  const upsert = "insert into documents values ($1, $2) on conflict (topic) do update set content = $2";

  await pool.query(upsert, [topic, bytes]);
  return bytes;
}

export async function load(topic: string): Promise<Uint8Array> {
  const { rows } = await pool.query("select content from documents where topic = $1", [topic]);
  return rows[0]?.content ?? store(topic, await convert(topic));
}

export async function save(topic: string, doc: Y.Doc): Promise<void> {
  await store(topic, doc);
}
