/** Runs the server of `docs/recipes/board.md` as it is printed, on three nodes and with PostgreSQL. */
import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  apiKey,
  type Board,
  type Card,
  eventually,
  type Lane,
  openBoard,
  startBoardDatabase,
} from "../../support/manual/board-recipe.js";
import { RecipeCluster } from "../../support/manual/recipe-cluster.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const { missing } = requireServer("pg_ctlcluster");

/** The exports of `backend.ts`. */
interface Backend {
  readonly publisher: { room(topic: string): { state(): Promise<object | undefined> } };
  addCard(topic: string, title: string): Promise<void>;
}

/** The exports of `database.ts`. */
interface Database {
  loadBoard(topic: string): Promise<Board>;
  saveBoard(save: { topic: string; state: Board; revision: number }): Promise<void>;
}

/** Well past the board's `idleMs`, to which a room adds a margin. */
const expiryMs = 14 * 86_400_000;

const range = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);

async function startBoard() {
  // The program prints each connection that it loses.
  vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
  });

  const database = await startBoardDatabase();
  vi.stubEnv("DATABASE_URL", database.url);
  vi.stubEnv("API_KEY", apiKey);

  const cluster = await RecipeCluster.start("board");
  const backend = await cluster.load<Backend>("backend.ts");
  return { ...database, cluster, backend, openTab: () => openBoard(cluster.url) };
}

/** Sets the wall clock of all nodes forward. */
function skipTime(ms: number): void {
  const offsetMs = Date.now() + ms - performance.now();
  vi.spyOn(Date, "now").mockImplementation(() => Math.floor(offsetMs + performance.now()));
}

describe.skipIf(missing)("the recipe of the board, on three nodes", () => {
  it("saves all moves while a node fails, writes only their rows, and loads exactly what it has saved", async () => {
    const { cluster, openTab, saved, query } = await startBoard();
    const tabs = [await openTab(), await openTab(), await openTab()] as const;
    expect(cluster.nodesInUse).toBe(3);
    await expect(tabs[0].move(9_999, "done")).rejects.toMatchObject({ reason: "no such card" });

    const { cards } = await saved();
    async function moveAll({ move }: (typeof tabs)[0], ids: number[], lane: Lane) {
      for (const id of ids) {
        await move(id, lane, id / 7);
        cards[id] = { id, title: `Card ${id}`, lane, position: id / 7 };
      }
    }
    await Promise.all([
      moveAll(tabs[0], range(1, 30), "doing"),
      moveAll(tabs[1], range(31, 60), "done"),
      moveAll(tabs[2], range(1_971, 2_000), "todo"),
      cluster.failNode(),
    ]);

    for (const { state } of tabs) await eventually(state).toEqual({ cards });
    await eventually(saved).toEqual({ cards });

    const written = await query("select from cards where xmin <> (select xmin from cards where id = 100)");
    expect(written).toHaveLength(90);

    const { loadBoard } = await cluster.load<Database>("database.ts");
    expect(await loadBoard("board:launch")).toEqual({ cards });
  });

  it("saves a board that never rests", async () => {
    const { openTab, laneOf } = await startBoard();
    const { move } = await openTab();

    await eventually(async () => {
      await move(1, "done", performance.now());
      return laneOf(1);
    }).toBe("done");
  });

  it.each([
    ["older", [1, 2], "todo"],
    ["newer", [2, 1], "doing"],
  ] as const)(
    "keeps the newer of two overlapping saves, if the %s one has the lock",
    async (_, revisions, lane) => {
      const { cluster, query, saved, laneOf, holdNextSave } = await startBoard();
      const { saveBoard } = await cluster.load<Database>("database.ts");
      const topic = "board:launch";
      const before = await saved();
      const moved: Card = { id: 1, title: "Card 1", lane: "doing", position: 1 };

      const held = await holdNextSave("after");
      const first = saveBoard({
        topic,
        state: { cards: { ...before.cards, 1: moved } },
        revision: revisions[0],
      });
      await held.whenWaiting();

      // In the snapshot of this statement, no row differs.
      const second = saveBoard({ topic, state: before, revision: revisions[1] });
      await eventually(() => query("select from pg_locks where not granted")).toHaveLength(2);

      await held.release();
      await Promise.all([first, second]);
      expect(await laneOf(1)).toBe(lane);
    },
  );

  it("works while the database is away, ends only after its save, and loads what it has saved", async () => {
    const { postgres, backend, query, openTab, saved, laneOf, holdNextSave } = await startBoard();
    const stateOf = (boardId: string) => backend.publisher.room(`board:${boardId}`).state();
    await query("insert into boards (topic) values ('board:unchanged'), ('board:unopened')");
    const firstSave = await holdNextSave();
    const tab = await openTab();
    const unchanged = tab.client.channel("board:unchanged");
    await unchanged.join();

    // The database stops in the middle of a save.
    await tab.move(1, "done");
    await firstSave.whenWaiting();
    await postgres.stop("fast");
    await tab.move(2, "done");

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
    expect(await stateOf("launch")).toMatchObject({ cards: { 2: { lane: "done" } } });

    const unopened = tab.client.channel("board:unopened");
    const joining = unopened.join();
    await until(() => unopened.status === "errored", "the load has failed");

    await postgres.start();
    await joining;
    skipTime(60_000); // The longest pause between two attempts.
    await eventually(() => laneOf(2)).toBe("done");

    await eventually(() => {
      skipTime(expiryMs);
      return stateOf("launch");
    }).toBeUndefined();

    const next = await openTab();
    expect(next.state()).toEqual(await saved());
    await next.move(3, "done");
    await eventually(() => laneOf(3)).toBe("done");
  });

  it("shows each card of the backend once, reports across boards, and refuses an unknown board", async () => {
    const { backend, openTab, query, saved, report } = await startBoard();
    await query("insert into boards (topic) values ('board:small')");
    await backend.addCard("board:launch", "Before the room");
    const { state, client, move } = await openTab();
    await backend.addCard("board:launch", "In the room");
    await backend.addCard("board:small", "The only one");

    await eventually(state).toEqual(await saved());
    expect(state()?.cards[2_002]).toEqual({ id: 2_002, title: "In the room", lane: "todo", position: 2_002 });

    await move(1, "done");
    await eventually(report).toEqual([
      { board: "board:launch", open: "2001" },
      { board: "board:small", open: "1" },
    ]);
    await expect(client.channel("board:other").join()).rejects.toMatchObject({ reason: "no such board" });
  });
});
