import { execFile, spawn } from "node:child_process";
import { chownSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import pg from "pg";
import { installSql } from "../../../src/adapters/postgres/install-sql.js";
import { until } from "../wait.js";
import { postgresUser } from "./postgres-user.js";

/** The programs of the newest version. `SIMURGH_POSTGRES_BIN` selects another one. */
export function binFolder(): string {
  const all = "/usr/lib/postgresql";
  const [newest = ""] = existsSync(all) ? readdirSync(all).sort((a, b) => Number(b) - Number(a)) : [];
  return process.env.SIMURGH_POSTGRES_BIN ?? join(all, newest, "bin");
}

/** A server that listens at a Unix socket in its folder. */
export interface PostgresServer {
  readonly folder: string;
  start(): Promise<void>;
  /** Like a power failure, if the mode is `immediate`. */
  stop(mode?: "fast" | "immediate"): Promise<void>;
}

const settings = [
  "fsync=off",
  "full_page_writes=off",
  "synchronous_commit=off",
  "listen_addresses=",
  "max_connections=200",
];

function run(program: string, args: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(join(binFolder(), program), args, {
      ...postgresUser,
      cwd: "/",
      stdio: ["ignore", "ignore", "inherit"],
    });
    child.on("error", reject);
    child.on("exit", (code) =>
      code === 0 ? resolve() : reject(new Error(`${program} exited with ${code}`)),
    );
  });
}

/** Runs SQL as `psql` does from a pipe: each statement in a transaction of its own. Rejects at the first error. */
export function psql(url: string, sql: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const args = ["--no-psqlrc", "--set", "ON_ERROR_STOP=1", url];
    const child = execFile(join(binFolder(), "psql"), args, (error) => (error ? reject(error) : resolve()));
    // Without a connection, `psql` exits before it has read its input. Its exit code reports that.
    child.stdin?.on("error", () => {});
    child.stdin?.end(sql);
  });
}

/** What `pg_dump` prints, without the commands that only its own version of `psql` knows. */
export async function pgDump(url: string, ...options: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(join(binFolder(), "pg_dump"), [...options, url], {
    maxBuffer: 256_000_000,
  });
  return stdout.replaceAll(/^\\(un)?restrict.*/gm, "");
}

/** Copies the files of a stopped server. */
export async function copyAsOwner(from: string, to: string): Promise<void> {
  await promisify(execFile)("cp", ["-Rp", from, to]);
}

/** The tables, functions and rows of a database, as SQL without the headings of `pg_dump` and commands of `psql`. */
export async function dumpDatabase(url: string): Promise<string> {
  const stdout = await pgDump(url, "--no-owner", "--column-inserts");

  // PostgreSQL 16 and older refuse the setting `transaction_timeout`.
  return stdout.replaceAll(/^(--\n(--.*\n)+|-- Dumped.*|\\.*|SET transaction_timeout.*)\n*/gm, "");
}

function serverAt(folder: string, more: readonly string[]): PostgresServer {
  const data = join(folder, "data");
  const options = [...settings, `unix_socket_directories=${folder}`, ...more].map((one) => `-c ${one}`);
  const log = join(folder, "log");
  return {
    folder,
    start: () => run("pg_ctl", ["-D", data, "-s", "-w", "-l", log, "-o", options.join(" "), "start"]),
    stop: (mode = "immediate") => run("pg_ctl", ["-D", data, "-s", "-w", "-m", mode, "stop"]),
  };
}

/** Makes a folder that the server can write to. */
function createFolder(folder: string): void {
  mkdirSync(folder, { recursive: true });
  if (postgresUser !== undefined) chownSync(folder, postgresUser.uid, postgresUser.gid);
}

const ownFolder = () => mkdtempSync(join(tmpdir(), "simurgh-postgres-"));

/** Deletes a folder after this process, even if it is killed: that closes the pipe from which the shell reads. */
function deleteAtExit(folder: string): void {
  const shell = spawn("sh", ["-c", 'read -r line; rm -rf "$1"', "sh", folder], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  shell.unref();
  if (shell.stdin instanceof Socket) shell.stdin.unref();
}

async function createEmptyData(): Promise<string> {
  const folder = ownFolder();
  createFolder(folder);
  deleteAtExit(folder);

  const data = join(folder, "data");
  await run("initdb", ["-D", data, "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync"]);
  return data;
}

/** The files of a server that has never run. A copy takes a tenth of the time of `initdb`, but has the same system identifier. */
let emptyData: Promise<string> | undefined;

/** Creates a server, and starts it. */
async function createServer(folder: string, more: readonly string[] = []): Promise<PostgresServer> {
  createFolder(folder);
  emptyData ??= createEmptyData();
  await copyAsOwner(await emptyData, join(folder, "data"));
  const server = serverAt(folder, more);
  await server.start();
  return server;
}

interface OwnServer extends PostgresServer {
  /** Stops it, and deletes its folder. */
  end(): Promise<void>;
}

function withEnd(server: PostgresServer): OwnServer {
  const end = async () => {
    // `pg_ctl` complains about a server that has stopped already.
    if (existsSync(join(server.folder, "data/postmaster.pid"))) await server.stop().catch(() => {});
    rmSync(server.folder, { recursive: true, force: true });
  };
  return { ...server, end };
}

/** A server for one test, which may stop it or change its settings and roles. Other tests need only `createDatabase`. */
export async function startPostgres(more?: readonly string[]): Promise<OwnServer> {
  return withEnd(await createServer(ownFolder(), more));
}

/** A hot standby that follows a server. */
export async function copyServer(
  primary: Pick<PostgresServer, "folder">,
  more: readonly string[] = [],
  primaryPort = 5_432,
): Promise<OwnServer & { promote(): Promise<void> }> {
  const folder = ownFolder();
  createFolder(folder);
  const data = join(folder, "data");
  await run("pg_basebackup", [
    "-h",
    primary.folder,
    "-p",
    String(primaryPort),
    "-U",
    "postgres",
    "-D",
    data,
    "-R",
    "-N",
    "-c",
    "fast",
  ]);
  const standby = serverAt(folder, more);
  await standby.start();
  return { ...withEnd(standby), promote: () => run("pg_ctl", ["-D", data, "-s", "-w", "promote"]) };
}

/** Ends the shared server after the process that runs all tests. */
const guard =
  'while kill -0 "$1" 2>&-; do sleep 0.5; done; kill -QUIT "$(head -1 "$2/data/postmaster.pid")"; sleep 0.5; rm -rf "$2"';

/** The folder of the server that all test files share. The first one starts it. */
async function sharedServer(): Promise<string> {
  const folder = join(tmpdir(), `simurgh-postgres-${process.ppid}`);
  const ready = join(folder, "ready");
  try {
    mkdirSync(folder);
  } catch {
    await until(() => existsSync(ready), "PostgreSQL has started", 60_000);
    return folder;
  }
  await createServer(folder).catch((error: unknown) => {
    rmSync(folder, { recursive: true, force: true });
    throw error;
  });
  spawn("sh", ["-c", guard, "sh", String(process.ppid), folder], { detached: true, stdio: "ignore" }).unref();
  writeFileSync(ready, "");
  return folder;
}

/** The URL of a database at a Unix socket. */
export function urlOf(folder: string, database: string, role = "postgres"): string {
  return `postgresql://${role}@localhost/${database}?host=${encodeURIComponent(folder)}`;
}

/** A new database with the outbox. */
export interface TestDatabase {
  readonly url: string;
  /** Of its server. */
  readonly folder: string;
  readonly client: pg.Client;
  end(): Promise<void>;
}

let lastId = 0;

/** Creates a database, on the shared server by default. */
export async function createDatabase(server?: PostgresServer, sql = installSql()): Promise<TestDatabase> {
  const folder = server?.folder ?? (await sharedServer());
  const name = `test_${process.pid}_${++lastId}`;
  const administer = async (text: string) => {
    const admin = new pg.Client(urlOf(folder, "postgres"));
    await admin.connect();
    await admin.query(text);
    await admin.end();
  };
  await administer(`create database ${name}`);
  const url = urlOf(folder, name);
  const client = new pg.Client(url);
  client.on("error", () => {});
  await client.connect();
  await client.query(sql);
  return {
    url,
    folder,
    client,
    end: async () => {
      await client.end();
      // PostgreSQL 12 has no `drop database … with (force)`.
      await administer(`alter database ${name} allow_connections false`);
      await administer(`select pg_terminate_backend(pid) from pg_stat_activity where datname = '${name}'`);
      await administer(`drop database ${name}`);
    },
  };
}
