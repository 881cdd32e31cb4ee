/** Hocuspocus with its extension for databases, and its default debounce. Arguments: the URL of PostgreSQL, and a schema. */

import { Database } from "@hocuspocus/extension-database";
import { Server } from "@hocuspocus/server";
import pg from "pg";
import * as Y from "yjs";
import { serveDocuments } from "./server.js";

const [url = "", schema = ""] = process.argv.slice(2);
const pool = new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 });

async function read(name: string): Promise<Buffer | null> {
  const { rows } = await pool.query<{ state: Buffer }>(
    `select state from ${schema}.documents where name = $1`,
    [name],
  );
  return rows[0]?.state ?? null;
}

async function write(name: string, state: Buffer): Promise<void> {
  await pool.query(
    `insert into ${schema}.documents values ($1, $2) on conflict (name) do update set state = excluded.state`,
    [name, state],
  );
}

const database = new Database({
  fetch: ({ documentName }) => read(documentName),
  store: ({ documentName, state }) => write(documentName, state),
});
const server = new Server({ port: 0, address: "127.0.0.1", quiet: true, extensions: [database] });

function documentOf(name: string) {
  const document = server.hocuspocus.documents.get(name);
  if (document === undefined) throw new Error(`${name} is not open`);
  return document;
}

async function flush(name: string): Promise<void> {
  server.hocuspocus.flushPendingStores();
  await documentOf(name).saveMutex.waitForUnlock();
}

async function storedBytes(name: string): Promise<number> {
  const stored = await read(name);
  if (!stored?.equals(Y.encodeStateAsUpdate(documentOf(name))))
    throw new Error(`the database lacks edits of ${name}`);

  return stored.length;
}

async function start() {
  await pool.query(`create schema ${schema}`);
  await pool.query(`create table ${schema}.documents (name text primary key, state bytea not null)`);
  await server.listen();

  return { port: () => server.address.port, flush, storedBytes };
}

serveDocuments(start());
