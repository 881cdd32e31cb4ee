/** Runs the program of `docs/recipes/board.md` as it is printed, on three nodes and with PostgreSQL. */
import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { codeBlocks } from "../../support/manual/code-blocks.js";
import { RecipeCluster } from "../../support/manual/recipe-cluster.js";
import { startPostgres, urlOf } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const { missing } = requireServer("pg_ctlcluster");

type Lanes = Record<"todo" | "doing" | "done", number[]>;
type View = { lanes: Lanes; titles: Record<number, string> };

interface BoardChannel {
  readonly state: View | undefined;
  readonly status: string;
  join(): Promise<unknown>;
  leave(): Promise<void>;
}

/** The exports of `board.ts`. */
interface Tab {
  readonly client: { channel(topic: string): BoardChannel };
  readonly board: BoardChannel;
  moveCard(move: { id: number; lane: keyof Lanes; beforeId: number | null }): Promise<unknown>;
}

/** The exports of `backend.ts`. */
interface Backend {
  readonly publisher: { room(topic: string): { state(): Promise<object | undefined> } };
  addCard(boardId: string, title: string): Promise<void>;
}

const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 30_000, interval: 50 });

/** Well past the board's `idleMs`, to which a room adds a margin. */
const expiryMs = 14 * 86_400_000;

const range = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);

/** Makes the first save wait before it has locked anything, for as long as another session has the advisory lock 1. */
const delayFirstSave = `
  create sequence saves;
  create function delay_first_save() returns trigger language plpgsql as $$
  begin
    if nextval('saves') = 1 then perform pg_advisory_xact_lock(1); end if;
    return null;
  end $$;
  create trigger delay before update on boards for each statement execute function delay_first_save();`;

async function startBoard() {
  // The program prints each connection that it loses.
  const printed = vi.spyOn(console, "error").mockImplementation(() => {});
  const postgres = await startPostgres();
  const url = urlOf(postgres.folder, "postgres");
  vi.stubEnv("DATABASE_URL", url);
  vi.stubEnv("API_KEY", "a-key-of-at-least-20-characters");
  onTestFinished(async () => {
    await postgres.end();
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
  });

  async function query<Row extends object>(sql: string): Promise<Row[]> {
    const client = new pg.Client(url);
    await client.connect();
    const { rows } = await client.query<Row>(sql).finally(() => client.end());
    return rows;
  }

  for (const { language, text } of codeBlocks("docs/recipes/board.md"))
    if (language === "sql") await query(text);
  const cluster = await RecipeCluster.start("board");
  const backend = await cluster.load<Backend>("backend.ts");

  async function openTab(): Promise<Tab> {
    const tab = await cluster.load<Tab>("board.ts");
    await tab.board.join();
    return tab;
  }

  async function savedLanes(): Promise<Lanes> {
    const cards = await query<{ id: number; lane: keyof Lanes }>(
      "select id, lane from cards order by position",
    );
    const lanes: Lanes = { todo: [], doing: [], done: [] };
    for (const { id, lane } of cards) lanes[lane].push(id);
    return lanes;
  }

  /** Lets the first save wait in the database. */
  async function holdFirstSave() {
    const holder = new pg.Client(url);
    holder.on("error", printed);
    await holder.connect();
    await holder.query(`${delayFirstSave} select pg_advisory_lock(1)`);
    const locks = () => query("select from pg_locks where locktype = 'advisory'");

    return {
      whenWaiting: () => eventually(locks).toHaveLength(2),
      /** Resolves when the transaction of that save has ended. */
      async release() {
        await holder.end();
        await eventually(locks).toHaveLength(0);
      },
    };
  }

  return { postgres, cluster, backend, query, openTab, savedLanes, holdFirstSave };
}

/** Sets the wall clock of all nodes forward. */
function skipTime(ms: number): void {
  const offsetMs = Date.now() + ms - performance.now();
  vi.spyOn(Date, "now").mockImplementation(() => Math.floor(offsetMs + performance.now()));
}

describe.skipIf(missing)("the recipe of the board, on three nodes", () => {
  it("shows a move at once, takes a refused one back, and saves all moves while a node fails", async () => {
    const { cluster, openTab, savedLanes } = await startBoard();
    const tabs = [await openTab(), await openTab(), await openTab()] as const;
    const [{ board, moveCard }] = tabs;
    expect(cluster.nodesInUse).toBe(3);
    expect(board.state?.lanes.todo).toEqual(range(1, 2_000));
    expect(board.state?.titles[2_000]).toBe("Card 2000");

    const refused = moveCard({ id: 9_999, lane: "done", beforeId: null });
    expect(board.state?.lanes.done).toEqual([9_999]);
    await expect(refused).rejects.toMatchObject({ reason: "no such card" });
    expect(board.state?.lanes.done).toEqual([]);

    async function moveAll(tab: Tab, ids: number[], lane: keyof Lanes, beforeId: number | null) {
      for (const id of ids) await tab.moveCard({ id, lane, beforeId });
    }
    await Promise.all([
      moveAll(tabs[0], range(1, 30), "doing", null),
      // Card 500 is in another lane, so these go last.
      moveAll(tabs[1], range(31, 60), "done", 500),
      // The last of these is dropped on itself.
      moveAll(tabs[2], [...range(1_971, 2_000), 61], "todo", 61),
      cluster.failNode(),
    ]);

    const lanes = {
      todo: [...range(1_971, 2_000), ...range(61, 1_970)],
      doing: range(1, 30),
      done: range(31, 60),
    };
    for (const tab of tabs) await eventually(() => tab.board.state?.lanes).toEqual(lanes);
    await eventually(savedLanes).toEqual(lanes);
  });

  it("saves a board that never rests", async () => {
    const { openTab, savedLanes } = await startBoard();
    const { moveCard } = await openTab();

    await eventually(async () => {
      await moveCard({ id: 1, lane: "done", beforeId: null });
      return savedLanes();
    }).toMatchObject({ done: [1] });
  });

  it("repeats the save of a failed node, and ignores the first attempt when it arrives last", async () => {
    const { cluster, openTab, savedLanes, holdFirstSave } = await startBoard();
    const firstSave = await holdFirstSave();
    const { moveCard } = await openTab();

    await moveCard({ id: 1, lane: "doing", beforeId: null });
    await firstSave.whenWaiting();
    // Any of the nodes can have the task.
    for (let count = 0; count < 3; count++) await cluster.failNode();
    await eventually(savedLanes).toMatchObject({ doing: [1], done: [] });

    await moveCard({ id: 1, lane: "done", beforeId: null });
    await eventually(savedLanes).toMatchObject({ doing: [], done: [1] });

    await firstSave.release();
    expect(await savedLanes()).toMatchObject({ doing: [], done: [1] });
  });

  it("works while the database is away, ends only after its save, and loads what it has saved", async () => {
    const { postgres, backend, query, openTab, savedLanes, holdFirstSave } = await startBoard();
    const stateOf = (boardId: string) => backend.publisher.room(`board:${boardId}`).state();
    await query("insert into boards (id) values ('unchanged'), ('unopened')");
    const firstSave = await holdFirstSave();
    const tab = await openTab();
    const unchanged = tab.client.channel("board:unchanged");
    await unchanged.join();

    // The database stops in the middle of a transaction.
    await tab.moveCard({ id: 1, lane: "done", beforeId: null });
    await firstSave.whenWaiting();
    await postgres.stop("fast");
    await tab.moveCard({ id: 2, lane: "done", beforeId: 1 });

    await tab.board.leave();
    await unchanged.leave();

    // Minutes pass, with more attempts than a task gets by default.
    const connect = vi.spyOn(pg.Pool.prototype, "connect");
    await eventually(() => {
      skipTime(5_000);
      return connect.mock.calls.length;
    }).toBeGreaterThan(11);
    skipTime(expiryMs);
    await eventually(() => stateOf("unchanged")).toBeUndefined();
    expect(await stateOf("launch")).toMatchObject({ lanes: { done: [2, 1] } });

    const unopened = tab.client.channel("board:unopened");
    const joining = unopened.join();
    await until(() => unopened.status === "errored", "the load has failed");

    await postgres.start();
    await joining;
    skipTime(60_000); // The longest pause between two attempts.
    await eventually(savedLanes).toMatchObject({ done: [2, 1] });

    await eventually(() => {
      skipTime(expiryMs);
      return stateOf("launch");
    }).toBeUndefined();

    const next = await openTab();
    expect(next.board.state?.lanes).toEqual({ todo: range(3, 2_000), doing: [], done: [2, 1] });
    await next.moveCard({ id: 3, lane: "done", beforeId: 1 });
    await eventually(savedLanes).toMatchObject({ done: [2, 3, 1] });
  });

  it("shows each card of the backend once, and refuses an unknown board", async () => {
    const { backend, openTab } = await startBoard();

    await backend.addCard("launch", "Before the room");
    const { board, client } = await openTab();
    await backend.addCard("launch", "In the room");

    await eventually(() => board.state?.lanes.todo).toEqual(range(1, 2_002));
    expect(board.state?.titles).toMatchObject({ 2001: "Before the room", 2002: "In the room" });
    await expect(client.channel("board:other").join()).rejects.toMatchObject({ reason: "no such board" });
  });
});
