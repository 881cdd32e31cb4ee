/** The server of `docs/recipes/board.md` in real processes, through each fault that `.save` promises to survive. */

import { build } from "esbuild";
import { describe, expect, it, onTestFinished } from "vitest";
import { createPublisher } from "../../../src/publisher.js";
import {
  apiKey,
  boardPage,
  eventually,
  openBoard,
  startBoardDatabase,
} from "../../support/manual/board-recipe.js";
import { filesOf } from "../../support/manual/recipe-cluster.js";
import { UserProject } from "../../support/package/user-project.js";
import { startPostgres, urlOf } from "../../support/postgres/postgres.js";
import { type Program, startProgram, suspend } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const { missing } = requireServer("pg_ctlcluster");

/** The page's files, with a short `idleMs`. `DATABASE_URL` is the store's, so that the team's database can stop by itself. */
async function createProject(): Promise<UserProject> {
  const files = Object.entries(filesOf(boardPage)).map(([name, text]) => [
    name,
    text.replace("7 * 86_400_000", "1_000").replace("DATABASE_URL", "TEAM_DATABASE_URL"),
  ]);
  const project = new UserProject(Object.fromEntries(files), ["pg", "zod"]);

  await build({
    absWorkingDir: project.folder,
    entryPoints: ["server.ts"],
    outfile: "server.mjs",
    bundle: true,
    format: "esm",
    packages: "external",
  });
  return project;
}

/** Nodes without a supervisor, which would kill a frozen one. The team's database knows each by its name. */
async function startNodes(teamUrl: string) {
  const store = await startPostgres(["fsync=on", "synchronous_commit=on"]);
  onTestFinished(() => store.end());
  const { folder } = await createProject();
  const nodes = new Map<string | undefined, { program: Program; port: number }>();
  let count = 0;

  async function add(): Promise<void> {
    const name = `n${++count}`;
    const options = [
      "--name",
      `${name}@127.0.0.1`,
      "--port",
      "0",
      "--engine",
      "postgres",
      "--store",
      "postgres",
    ];
    const env = {
      DATABASE_URL: urlOf(store.folder, "postgres"),
      TEAM_DATABASE_URL: teamUrl,
      PGAPPNAME: name,
      API_KEY: apiKey,
      SIMURGH_SECRET: "the secret of all nodes of the board",
    };

    const args = ["node_modules/simurgh/dist/cli/main.js", "node", "server.mjs", ...options];
    const program = startProgram(process.execPath, args, env, folder);
    onTestFinished(() => end(program));

    const line = await program.line(`${name}@127.0.0.1 listens at `);
    const port = Number(line.split(":").at(-1));
    nodes.set(name, { program, port });
  }

  async function end({ child, ended }: Program): Promise<void> {
    child.kill("SIGKILL");
    await ended;
  }

  function take(name: string | undefined): Program {
    const node = nodes.get(name);
    if (node === undefined) throw new Error(`${name} isn't running`);

    nodes.delete(name);
    return node.program;
  }

  await Promise.all([add(), add(), add()]);
  const host = () => `127.0.0.1:${[...nodes.values()][0]?.port}`;

  return {
    /** Of a node that runs. */
    host,
    names: () => [...nodes.keys()],
    output: () => [...nodes.values()].map(({ program }) => program.stdout + program.stderr).join(""),
    async kill(...names: (string | undefined)[]) {
      await Promise.all(names.map((name) => end(take(name))));
      await Promise.all(names.map(add));
    },
    /** Returns a function that wakes the node. */
    freeze(name: string | undefined) {
      const node = nodes.get(name);
      const program = take(name);
      suspend(program.pid);

      return () => {
        program.child.kill("SIGCONT");
        if (node) nodes.set(name, node);
      };
    },
  };
}

describe.skipIf(missing)("the recipe of the board, in real processes", () => {
  it("ends with tables that equal the room, after kills, freezes, an outage and an expiry", {
    timeout: 180_000,
  }, async () => {
    const { postgres, url, query, saved, laneOf, holdNextSave } = await startBoardDatabase();
    const nodes = await startNodes(url);
    const openTab = () => openBoard(`ws://${nodes.host()}/socket`);
    const roomState = () =>
      createPublisher({ url: `http://${nodes.host()}/api`, key: apiKey })
        .room("board:launch")
        .state();

    const expected = await saved();
    /** Through a new client, because the previous one's node may be gone. */
    async function move(id: number, lane: "doing" | "done"): Promise<void> {
      const tab = await openTab();
      await tab.move(id, lane);
      tab.client.disconnect();
      expected.cards[id] = { id, title: `Card ${id}`, lane, position: id };
    }

    // A node dies while its save waits, and the others die before the next save.
    let held = await holdNextSave();
    await move(1, "doing");
    await nodes.kill(await held.whenWaiting());
    await move(1, "done");
    await nodes.kill(...nodes.names().slice(0, 2));
    await eventually(() => laneOf(1)).toBe("done");
    await held.release();
    expect(await saved()).toEqual(expected);
    await eventually(roomState).toBeUndefined();

    // A node freezes while its save has locked the rows. The statement commits without it.
    held = await holdNextSave("after");
    await move(2, "doing");
    let wake = nodes.freeze(await held.whenWaiting());
    await held.release();
    expect(await query("select from boards, cards for update nowait")).toHaveLength(2_000);
    expect(await saved()).toEqual(expected);
    wake();
    await eventually(roomState).toBeUndefined();

    // A node freezes during a save, which only runs after the room has been saved, has expired, and has been saved again.
    held = await holdNextSave();
    await move(3, "doing");
    wake = nodes.freeze(await held.whenWaiting());
    await eventually(() => laneOf(3)).toBe("doing");
    await eventually(roomState).toBeUndefined();
    await move(3, "done");
    await eventually(() => laneOf(3)).toBe("done");
    wake();
    await held.release();
    expect(await saved()).toEqual(expected);

    // The team's database stops. The room outlives its `idleMs` and all nodes.
    const open = await openTab();
    await postgres.stop("fast");
    await move(4, "done");
    open.client.disconnect();
    await until(() => nodes.output().includes("ENOENT"), "a save has failed");
    await nodes.kill(...nodes.names());
    await until(() => nodes.output().includes("ENOENT"), "a new node's save has failed", 45_000);
    expect(await roomState()).toEqual(expected);
    await postgres.start();

    // The room expires after its save, and returns.
    await eventually(roomState).toBeUndefined();
    expect(await saved()).toEqual(expected);
    const last = await openTab();
    await move(5, "done");
    await eventually(saved).toEqual(expected);
    await eventually(last.state).toEqual(expected);
    expect(await roomState()).toEqual(expected);
  });
});
