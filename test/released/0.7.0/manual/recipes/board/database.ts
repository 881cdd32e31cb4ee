// database.ts
import pg from "pg";
import { type Lane, type Lanes, laneNames } from "./lanes.js";

export type Board = { version: number; lanes: Lanes; titles: Record<number, string> };
type Row = { version: number; id: number | null; title: string; lane: Lane };

export const pool = new pg.Pool({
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

export async function loadBoard(boardId: string): Promise<Board | undefined> {
  const { rows } = await pool.query<Row>(
    `select version, cards.id, title, lane
     from boards left join cards on cards.board = boards.id
     where boards.id = $1 order by position, cards.id`,
    [boardId],
  );
  if (rows[0] === undefined) return undefined;

  const lanes: Lanes = { todo: [], doing: [], done: [] };
  const titles: Board["titles"] = {};
  for (const { id, title, lane } of rows) {
    if (id === null) continue; // The board has no cards.

    lanes[lane].push(id);
    titles[id] = title;
  }
  return { version: rows[0].version, lanes, titles };
}

export async function saveBoard(boardId: string, { version, lanes }: Board) {
  const places = laneNames.flatMap((lane) =>
    lanes[lane].map((id, index) => ({ id, lane, position: index + 1 })),
  );

  const client = await pool.connect();
  try {
    await client.query("begin");
    const raised = await client.query(
      "update boards set version = $2 where id = $1 and version < $2",
      [boardId, version],
    );
    if (raised.rowCount === 1) {
      await client.query(
        `update cards set lane = place.lane, position = place.position
         from json_to_recordset($1) as place (id integer, lane text, position integer)
         where cards.id = place.id
           and (cards.lane, cards.position) is distinct from (place.lane, place.position)`,
        [JSON.stringify(places)],
      );
    }
    await client.query("commit");
    client.release();
  } catch (error) {
    client.release(true); // Closes the connection, which rolls the transaction back.
    throw error;
  }
}
