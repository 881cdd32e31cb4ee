import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { afterAll, beforeAll, onTestFinished } from "vitest";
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

interface StartOptions {
  /** For `simurgh up`. */
  readonly args?: readonly string[];
  /** Gets the function that stops the team chat. By default, it runs at the end of the test. */
  onEnd?(end: () => Promise<void>): void;
}

/** Runs what `npm start` runs in `examples/team-chat`. */
export async function startTeamChat(
  env: NodeJS.ProcessEnv,
  folder = newFolder(),
  { args: moreArgs = [], onEnd = onTestFinished }: StartOptions = {},
): Promise<Fleet> {
  const port = await freePort();
  const args = [
    join(root, "examples/team-chat/dist/setup/start.js"),
    "--port",
    String(port),
    "--balancer",
    "embedded",
    ...moreArgs,
  ];
  const up = startProgram(process.execPath, args, env, folder);

  async function end(): Promise<void> {
    up.child.kill("SIGTERM");
    await up.ended;
  }
  onEnd(end);
  await up.line("ready ");

  // The fleet runs the same code.
  const nodes = async () => (await requestFleet(port, { command: "nodes" })) as NodeRow[];
  return { up, port, nodes, processes: () => [up.pid, ...descendants(up.pid)], end };
}

export interface SharedTeamChat {
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;
  /** Each start has another port. */
  readonly port: number;
  start(): Promise<void>;
  stop(): Promise<void>;
}

/**
 * One node for all tests of a suite. Call it within `describe`, and give each test its own users. It runs on PostgreSQL, because
 * creating PGlite's database takes much longer.
 */
export function useTeamChat(): SharedTeamChat {
  const shared = { folder: "", env: {}, port: 0, start, stop: async () => {} };
  let postgres: Awaited<ReturnType<typeof startPostgres>> | undefined;

  async function start(): Promise<void> {
    const onEnd = (end: () => Promise<void>) => Object.assign(shared, { stop: end });
    shared.port = (await startTeamChat(shared.env, shared.folder, { args: ["--nodes", "1"], onEnd })).port;
  }

  beforeAll(async () => {
    postgres = await startPostgres();
    shared.env = { DATABASE_URL: urlOf(postgres.folder, "postgres") };
    shared.folder = mkdtempSync(join(tmpdir(), "simurgh-team-chat-"));
    await start();
  }, 60_000);

  afterAll(async () => {
    await shared.stop();
    await postgres?.end();
    rmSync(shared.folder, { recursive: true, force: true });
  }, 60_000);
  return shared;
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
