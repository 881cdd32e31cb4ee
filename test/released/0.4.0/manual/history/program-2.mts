// npm install pg @types/pg
import pg from "pg";
import { channel } from "simurgh";
import { z } from "zod";

const database = new pg.Pool();
const insert = "insert into messages (id, body) values ($1, $2) on conflict do nothing";

export const chat = channel<{ new_msg: { id: string; body: string } }>()
  .history("new_msg")
  .join(() => {})
  .on("new_msg", z.object({ body: z.string() }), async (ch, { body }) => {
    const id = ch.pushKey ?? crypto.randomUUID(); // plain phoenix.js sends no ids
    await database.query(insert, [id, body]);

    ch.broadcast("new_msg", { id, body });
  });
