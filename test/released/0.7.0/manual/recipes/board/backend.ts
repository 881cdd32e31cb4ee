// backend.ts
import { createPublisher } from "simurgh/publisher";
import { pool } from "./database.js";
import type { App } from "./server.js";

export const publisher = createPublisher<App>({
  url: "http://localhost:4000/api",
  key: process.env.API_KEY,
});

export async function addCard(boardId: string, title: string) {
  const { rows } = await pool.query(
    "insert into cards (board, title) values ($1, $2) returning id, title",
    [boardId, title],
  );

  const reply = await publisher.room(`board:${boardId}`).call("add", rows[0]);
  if (reply.status !== "ok") throw new Error(`not shown yet: ${reply.response.reason}`);
}
