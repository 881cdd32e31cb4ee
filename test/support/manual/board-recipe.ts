/** The database of `docs/recipes/board.md`, and clients for its server. */

import pg from "pg";
import { expect, onTestFinished } from "vitest";
import { connect } from "../../../src/client-node.js";
import { startPostgres, urlOf } from "../postgres/postgres.js";
import { codeBlocks } from "./code-blocks.js";

export const boardPage = "docs/recipes/board.md";
export const apiKey = "a-key-of-at-least-20-characters";

export type Lane = "todo" | "doing" | "done";
export type Card = { id: number; title: string; lane: Lane; position: number };
export type Board = { cards: Record<number, Card> };

export const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 45_000, interval: 50 });

/** Makes one save wait, for as long as another session has the advisory lock 1. */
const delay = (when: "before" | "after") => `
  create sequence if not exists saves;
  select setval('saves', 1, false);
  create or replace function delay() returns trigger language plpgsql as $$
  begin
    if nextval('saves') = 1 then perform pg_advisory_xact_lock(1); end if;
    return null;
  end $$;
  drop trigger if exists delay on boards;
  create trigger delay ${when} update on boards for each statement execute function delay();`;

/** A server of its own, with the page's tables. */
export async function startBoardDatabase() {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.end());
  const url = urlOf(postgres.folder, "postgres");

  async function query<Row extends object>(sql: string): Promise<Row[]> {
    const client = new pg.Client(url);
    await client.connect();
    const { rows } = await client.query<Row>(sql).finally(() => client.end());
    return rows;
  }

  const [tables, report] = codeBlocks(boardPage).filter(({ language }) => language === "sql");
  await query(tables?.text ?? "");

  async function saved(): Promise<Board> {
    const rows = await query<Card>(
      "select id, title, lane, position from cards where board = 'board:launch'",
    );
    return { cards: Object.fromEntries(rows.map((card) => [card.id, card])) };
  }

  /** Lets the next save wait in the database: before it has locked anything, or after it has written its rows. */
  async function holdNextSave(when: "before" | "after" = "before") {
    const holder = new pg.Client(url);
    holder.on("error", () => {});
    await holder.connect();
    await holder.query(`${delay(when)} select pg_advisory_lock(1)`);

    const holders = () =>
      query<{ name: string; granted: boolean }>(
        "select application_name as name, granted from pg_locks join pg_stat_activity using (pid) where locktype = 'advisory'",
      );

    return {
      /** Resolves with the `application_name` of the save's session. */
      async whenWaiting() {
        await eventually(holders).toHaveLength(2);
        return (await holders()).find(({ granted }) => !granted)?.name;
      },
      /** Resolves when the transaction of that save has ended. */
      async release() {
        await holder.query("select pg_advisory_unlock(1)");
        await holder.end();
        await eventually(holders).toHaveLength(0);
      },
    };
  }

  const laneOf = async (id: number) => (await saved()).cards[id]?.lane;
  return { postgres, url, query, saved, laneOf, holdNextSave, report: () => query(report?.text ?? "") };
}

/** A client without a browser. `test/browser/board-recipe.test.ts` runs the page's own. */
export async function openBoard(url: string) {
  const client = connect(url);
  onTestFinished(() => client.disconnect());
  const board = client.channel("board:launch", { timeoutMs: Number.POSITIVE_INFINITY });
  await board.join();

  return {
    client,
    board,
    // The recipe's server has this state.
    state: () => board.state as Board | undefined,
    move: (id: number, lane: Lane, position = id) => board.push("move", { id, to: { lane, position } }),
  };
}
