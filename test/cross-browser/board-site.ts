/** `board-app.mjs` on three nodes with PostgreSQL. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { connect } from "simurgh/client";
import { onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { startFleet } from "../support/fleet/fleet.js";
import { createDatabase, startPostgres } from "../support/postgres/postgres.js";
import { Relay } from "../support/relay.js";

export async function startBoardSite() {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-board-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  await build({
    entryPoints: [fileURLToPath(new URL("board-page.ts", import.meta.url))],
    bundle: true,
    outfile: join(folder, "page.js"),
  });

  const postgres = await startPostgres(["fsync=on", "synchronous_commit=on", "full_page_writes=on"]);
  onTestFinished(() => postgres.end());
  const database = await createDatabase(postgres);

  const args = ["--nodes", "3", "--host", "127.0.0.1", "--balancer", "embedded", "--store", "postgres"];
  const env = { DATABASE_URL: database.url, BOARD_FOLDER: folder };
  const fleet = await startFleet(args, "../cross-browser/board-app.mjs", undefined, env);
  onTestFinished(() => fleet.end());
  await fleet.up.line("ready ");

  const relay = await Relay.start(`127.0.0.1:${fleet.port}`);

  return {
    fleet,
    /** The browser's only way to the site. */
    relay,
    origin: `http://${relay.address}`,

    /** Keeps a node from starting until the returned function is called. */
    holdNode(name: string): () => void {
      writeFileSync(join(folder, name), "");
      return () => rmSync(join(folder, name));
    },

    /** What a new client of another user sees, without the relay. */
    async storedCards(): Promise<string[]> {
      const client = connect(`ws://127.0.0.1:${fleet.port}/socket`, {
        params: { user: "bob" },
        transport: WebSocket,
      });

      try {
        const board = client.channel("board");
        await board.join();
        return Object(board.state).cards;
      } finally {
        client.disconnect();
      }
    },
  };
}
