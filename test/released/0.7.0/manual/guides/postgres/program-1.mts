import type { PoolClient } from "pg";
import { broadcastOf } from "simurgh/postgres";
import type { App } from "./server.js";

const broadcast = broadcastOf<App>();

export async function ship(transaction: PoolClient, user: string, id: number) {
  await transaction.query("update orders set status = 'shipped' where id = $1", [id]);
  await broadcast(transaction, `orders:${user}`, "shipped", { id });
}
