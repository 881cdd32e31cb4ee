import { writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { postgresStore } from "simurgh/postgres";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Database } from "../../../src/adapters/postgres/store/database.js";
import { PostgresLog } from "../../../src/adapters/postgres/store/postgres-log.js";
import { defaultLimits } from "../../../src/options/history-limits.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { newDatabase } from "../../support/postgres/new-database.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { startPostgres, urlOf } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const pgbouncer = requireServer("pgbouncer");

async function openLog(url: string): Promise<PostgresLog> {
  const settings = { url, client: undefined, schema: "simurgh", prefix: "simurgh", createTables: false };
  const log = new PostgresLog(await Database.open(settings, systemParts), settings, {
    limits: defaultLimits,
  });
  onTestFinished(() => log.close());
  return log;
}

/** A room and a stream that have been read often enough for PostgreSQL to keep its plans. */
async function openStore(url: string, client = {}) {
  const rooms = await openRooms(postgresStore({ url, client, createTables: true }));
  const log = await openLog(url);
  const write = writeAfter();
  await rooms.write(write);
  await log.append("stream", "id", Buffer.from("data"));

  const readRoom = async () => (await rooms.read(write.room)).record;
  const readLog = async () => (await log.read("stream")).entries.map(({ id }) => id);
  const expectReads = async () =>
    expect(await Promise.all([readRoom(), readLog()])).toEqual([write.record, ["id"]]);

  for (let count = 0; count < 8; count++) await expectReads();
  return { readRoom, readLog, expectReads };
}

async function throughPooler(url: string, server: { readonly folder: string }): Promise<string> {
  const { port, end } = await startPgBouncer(pgbouncer, server);
  onTestFinished(end);
  return `${url}&port=${port}`;
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("a read of PostgreSQL", () => {
  describe.each(["directly", "through PgBouncer", "with repeatable read as the default"])("%s", (way) => {
    const isPooled = way === "through PgBouncer";
    const test = it.skipIf(isPooled && pgbouncer.missing);

    async function open() {
      const database = await newDatabase();
      const { client, url } = database;
      if (way.includes("repeatable"))
        await client.query(
          `alter database ${client.database} set default_transaction_isolation = 'repeatable read'`,
        );

      return { client, ...(await openStore(isPooled ? await throughPooler(url, database) : url)) };
    }

    test("sees the rows of a restore whose lock it has waited for", async () => {
      const { client, expectReads } = await open();
      await client.query("begin");
      for (const table of ["rooms", "topics"])
        await client.query(`create temp table saved_${table} as table simurgh.${table};
          truncate simurgh.${table}; insert into simurgh.${table} table saved_${table}`);

      const reads = expectReads();
      const waiting = `select from pg_locks where not granted and relation in ('simurgh.rooms'::regclass, 'simurgh.topics'::regclass)`;
      await until(async () => (await client.query(waiting)).rowCount === 2, "both reads wait");
      await client.query("commit");
      await reads;
    });

    test("fails once a restore has dropped a key of another table", async () => {
      const { client, readRoom, readLog } = await open();
      await client.query("alter table simurgh.room_log drop constraint room_log_pkey");

      await expect(readRoom()).rejects.toThrow("room_log_pkey");
      await expect(readLog()).rejects.toThrow("room_log_pkey");
    });

    test("gives up its wait for a lock at the server, and tries again", async () => {
      const { client, expectReads } = await open();
      await client.query("begin; lock table simurgh.rooms");

      const reads = expectReads();
      const starts = new Set<string>();
      await until(async () => {
        const { rows } = await client.query(
          "select virtualtransaction from pg_locks where not granted and relation = 'simurgh.rooms'::regclass",
        );
        for (const row of rows) starts.add(row.virtualtransaction);
        return starts.size === 2;
      }, "a second transaction waits");
      await client.query("commit");
      await reads;
    });
  });

  it("keeps to the primary keys with plans that were made for empty tables", async () => {
    const { client, url } = await newDatabase();
    await client.query("vacuum analyze");
    const plans: string[] = [];
    const settings =
      "session_preload_libraries = auto_explain, auto_explain.log_min_duration = 0, auto_explain.log_level = notice";
    for (const setting of settings.split(", "))
      await client.query(`alter database ${client.database} set ${setting}`);

    const emit = vi.spyOn(pg.Client.prototype, "emit");
    onTestFinished(() => emit.mockRestore());
    await openStore(url);
    for (const [event, notice] of emit.mock.calls) if (event === "notice") plans.push(Object(notice).message);

    const scans = plans
      .join()
      .matchAll(
        /(Seq Scan on|Scan (Backward )?using|Bitmap Index Scan on) (?<name>(rooms|topics|messages)\w*)/g,
      );
    const names = new Set([...scans].map(({ groups }) => groups?.name));
    expect([...names].sort()).toEqual(["messages_pkey", "rooms_pkey", "topics_pkey"]);
    expect(plans.join()).not.toContain("JIT");
  });

  it("works if the options of the client ask for a pipeline", async () => {
    await openStore((await newDatabase()).url, { pipeline: true });
  });

  it.skipIf(pgbouncer.missing)("fails if the server behind a pooler has become a standby", async () => {
    const server = await startPostgres();
    onTestFinished(() => server.end());
    const url = urlOf(server.folder, "postgres");
    const { readRoom, readLog } = await openStore(await throughPooler(url, server));

    await server.stop();
    writeFileSync(join(server.folder, "data", "standby.signal"), "");
    await server.start();

    for (const read of [readRoom, readLog]) {
      const failure = () => read().then(() => "has read", String);
      await until(async () => /has read|recovery|primary/.test(await failure()), "the standby answers");
      expect(await failure()).not.toBe("has read");
    }
  });
});
