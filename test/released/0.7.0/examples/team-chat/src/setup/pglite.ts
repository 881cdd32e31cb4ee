/** An embedded PostgreSQL for development. Only one process can use its folder. */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdir, realpath } from "node:fs/promises";
import { createServer } from "node:net";
import { crc32 } from "node:zlib";
import { PGlite } from "@electric-sql/pglite";
import type { Database } from "./database.js";

// Simurgh's outbox needs a connection of its own, which PGlite doesn't offer. With a single
// node, NOTIFY does the same job: it also fires on commit, with up to 8,000 bytes.
const broadcastSql = `
  create schema if not exists simurgh;
  create or replace function simurgh.broadcast(topic text, event text, payload jsonb)
  returns void language sql
  as $$ select pg_notify('broadcasts', jsonb_build_array(topic, event, payload)::text) $$`;

/** A second process would corrupt the folder. The lock is a port, so a crash releases it. */
async function lockFolder(folder: string): Promise<void> {
  const port = 20_000 + (crc32(await realpath(folder)) % 10_000);
  const lock = createServer((connection) => connection.destroy()).unref();

  await once(lock.listen(port, "127.0.0.1"), "listening").catch((cause) => {
    const fix = "stop it, or set DATABASE_URL to run several nodes";
    throw new Error(`another process uses ${folder} (or port ${port}): ${fix}`, { cause });
  });
}

export async function openPglite(folder: string): Promise<Database> {
  await mkdir(folder, { recursive: true });
  await lockFolder(folder);

  const pglite = await PGlite.create(folder);
  await pglite.exec(broadcastSql);

  return {
    query: (sql, values) => pglite.query(sql, values),
    transaction: (work) => pglite.transaction(work),

    outbox: {
      stats: undefined,
      async start(host) {
        await pglite.listen("broadcasts", (json) => {
          const [topic, event, payload]: [string, string, object] = JSON.parse(json);
          host
            .send({ id: randomUUID(), topic, event, payload: JSON.stringify(payload) })
            .catch((cause) => console.error("broadcast failed", cause));
        });
      },
      stop: () => pglite.unlisten("broadcasts"),
    },
  };
}
