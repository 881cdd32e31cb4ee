import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { onTestFinished } from "vitest";
import { requestFleet } from "../../../src/cli/control/client.js";
import type { NodeRow } from "../../../src/cli/control/messages.js";
import type { Fleet } from "../fleet/fleet.js";
import { freePort } from "../http.js";
import { root } from "../package/installed-package.js";
import { type PostgresServer, startPostgres, urlOf } from "../postgres/postgres.js";
import { descendants, startProgram } from "../program.js";

/** A folder that is removed at the end of the test. */
export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-team-chat-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Runs what `npm start` runs in `examples/team-chat`, until the end of the test. */
export async function startTeamChat(env: NodeJS.ProcessEnv, folder = newFolder()): Promise<Fleet> {
  const port = await freePort();
  const args = [
    join(root, "examples/team-chat/dist/setup/start.js"),
    "--port",
    String(port),
    "--balancer",
    "embedded",
  ];
  const up = startProgram(process.execPath, args, env, folder);

  async function end(): Promise<void> {
    up.child.kill("SIGTERM");
    await up.ended;
  }
  onTestFinished(end);
  await up.line("ready ");

  // The fleet runs the same code.
  const nodes = async () => (await requestFleet(port, { command: "nodes" })) as NodeRow[];
  return { up, port, nodes, processes: () => [up.pid, ...descendants(up.pid)], end };
}

export interface Cluster {
  readonly fleet: Fleet;
  readonly postgres: PostgresServer;
  /** A connection that is closed at the end of the test. */
  connect(): Promise<pg.Client>;
  /** Runs a statement on a new connection, so it also works after a restart. */
  query<Row extends object>(sql: string, values?: unknown[]): Promise<Row[]>;
}

/** The team chat on three nodes, with a PostgreSQL server of its own. */
export async function startCluster(env: NodeJS.ProcessEnv = {}): Promise<Cluster> {
  // By default, the tests' servers lose their latest commits in a crash.
  const postgres = await startPostgres(["synchronous_commit=on"]);
  onTestFinished(() => postgres.end());

  const url = urlOf(postgres.folder, "postgres");
  const fleet = await startTeamChat({ ...env, DATABASE_URL: url });

  async function connect(): Promise<pg.Client> {
    const client = new pg.Client(url);
    await client.connect();
    onTestFinished(() => client.end());
    return client;
  }

  async function query<Row extends object>(sql: string, values: unknown[] = []): Promise<Row[]> {
    const client = new pg.Client(url);
    await client.connect();
    const { rows } = await client.query<Row>(sql, values).finally(() => client.end());
    return rows;
  }

  return { fleet, postgres, connect, query };
}
