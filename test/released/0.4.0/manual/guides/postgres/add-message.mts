// add-message.mts
import type { Pool } from "pg";
import { broadcastOf } from "simurgh/postgres";
import type { App } from "./server.mts";

const broadcast = broadcastOf<App>();

export async function addMessage(database: Pool, id: number, body: string) {
  const client = await database.connect();
  try {
    await client.query("begin");
    await client.query("insert into posts (id, body) values ($1, $2)", [id, body]);
    await broadcast(client, "messages", "inserted", { id, body });
    await client.query("commit");
  } catch (error) {
    await client.query("rollback");
    throw error;
  } finally {
    client.release();
  }
}
