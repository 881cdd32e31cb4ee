import { installSql, postgresStore } from "simurgh/postgres";
import { roomStoreCases } from "simurgh/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { defaultLimits } from "../../../src/options/history-limits.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { pushThrough } from "../../support/history/store-history.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import {
  copyServer,
  createDatabase,
  startPostgres,
  type TestDatabase,
  urlOf,
} from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { newPrefix, openerOf, openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const pgbouncer = requireServer("pgbouncer");

describe.skipIf(requireServer("pg_ctlcluster").missing)("the store in PostgreSQL", () => {
  let database: TestDatabase;
  const createStore = (prefix = newPrefix()) => postgresStore({ url: database.url, prefix });

  beforeAll(async () => {
    database = await createDatabase();
  });
  afterAll(() => database.end());

  it.each(roomStoreCases(openerOf(createStore)))("$name", ({ run }) => run());

  it("names the command for missing tables, or creates them on several nodes at once", async () => {
    const options = { url: database.url, schema: "other" };
    await expect(openRooms(postgresStore(options))).rejects.toThrow(
      "npx simurgh postgres --schema other | psql",
    );

    const stores = await Promise.all(
      [1, 2, 3].map(() => openRooms(postgresStore({ ...options, createTables: true }))),
    );
    expect(new Set(stores.map(({ identity }) => identity)).size).toBe(1);
  });

  it("keeps its rooms, identity and epoch when the migration runs again", async () => {
    const store = createStore();
    const rooms = await openRooms(store);
    await rooms.write(writeAfter());
    const before = await rooms.read("room:1");

    await database.client.query(installSql());

    const later = await openRooms(store);
    expect(await later.read("room:1")).toEqual(before);
    expect(later.identity).toBe(rooms.identity);
  });

  it("refuses tables of a later format", async () => {
    await database.client.query(`${installSql({ schema: "later" })} update later.store set format = 2`);

    await expect(openRooms(postgresStore({ url: database.url, schema: "later" }))).rejects.toThrow(
      "a later release",
    );
    await expect(database.client.query(installSql({ schema: "later" }))).rejects.toThrow("a later release");
  });

  it("does not deadlock when nodes write the same rooms in opposite orders", async () => {
    const store = createStore();
    const [first, second] = await Promise.all([openRooms(store), openRooms(store)]);

    for (let round = 0; round < 20; round++) {
      const names = Array.from({ length: 100 }, (_, index) => `room:${round}:${index}`);
      const results = await Promise.all([
        ...names.map((room) => first.write(writeAfter(undefined, { room }))),
        ...names.toReversed().map((room) => second.write(writeAfter(undefined, { room }))),
      ]);
      expect(results.filter(Boolean)).toHaveLength(names.length);
    }
  });

  it("finds due rooms without reading the rows of the others", async () => {
    const own = await createDatabase();
    onTestFinished(() => own.end());
    await own.client.query(`
      insert into simurgh.rooms (key, prefix, topic_json, tag, record, due_at_ms)
      select n, 'simurgh', to_json('room:' || n)::text, n, '{}', n from generate_series(1, 2000) as n;
      analyze simurgh.rooms`);

    const rooms = await openRooms(postgresStore({ url: own.url }));
    expect(await rooms.due(0, 1, 10)).toEqual([{ room: "room:1", dueAtMs: 1 }]);
    await rooms.close();

    // A connection reports what it has read when it ends, at the latest.
    const { rowsRead } = await until(async () => {
      const { rows } = await own.client.query(`
        select (seq_tup_read + idx_tup_fetch)::int as "rowsRead" from pg_stat_user_tables
        where relname = 'rooms' and seq_tup_read + idx_tup_fetch > 0`);
      return rows[0];
    }, "the statistics have the query");
    expect(rowsRead).toBeLessThan(10);
  });

  it("removes old entries of the log, and keeps the record", async () => {
    const clock: typeof systemParts.clock = {
      ...systemParts.clock,
      after: (_, work) => systemParts.clock.after(20, work),
    };
    const rooms = await createStore().rooms({ ...systemParts, clock, logMs: 1 });
    onTestFinished(() => rooms.close());

    const write = writeAfter();
    await rooms.write(write);

    const findEntry = () => database.client.query("select from simurgh.room_log where tag = $1", [write.tag]);
    await until(async () => (await findEntry()).rowCount === 0, "the log is empty");
    expect((await rooms.read(write.room)).record).toBe(write.record);
  });

  it("keeps no more rows of a topic than its limits need, and removes them when they expire", async () => {
    const clock: typeof systemParts.clock = {
      ...systemParts.clock,
      after: (_, work) => systemParts.clock.after(20, work),
    };
    const history = await createStore("trimmed").history?.({
      ...systemParts,
      clock,
      listener: { deliver: () => {}, missed: () => {} },
      limits: { ...defaultLimits, messages: 2 },
      publish: () => {},
      subscribe: () => ({ ready: undefined, end: () => {} }),
    });
    onTestFinished(() => history?.stop());
    const countRows = async () => (await database.client.query("select from simurgh.messages")).rowCount;

    await Promise.all(
      Array.from({ length: 50 }, (_, n) =>
        history?.append("room:1", { id: `m${n}`, data: Buffer.from("x") }),
      ),
    );
    expect(await countRows()).toBe(20);

    await database.client.query("update simurgh.messages set expires_at = now()");
    await until(async () => (await countRows()) === 0, "the messages are removed");
  });

  it.skipIf(pgbouncer.missing)(
    "works through PgBouncer in transaction mode",
    async () => {
      const empty = await createDatabase(undefined, "");
      onTestFinished(() => empty.end());

      const { port, end } = await startPgBouncer(pgbouncer, empty);
      onTestFinished(end);

      const storeOf = (prefix: string) =>
        postgresStore({ url: `${empty.url}&port=${port}`, prefix, createTables: true });

      for (const { run } of roomStoreCases(openerOf(storeOf))) await run();
      await pushThrough(storeOf("history"), async () => {});
    },
    120_000,
  );

  it("reports settings that lose commits, and changes its epoch only when commits may be lost", async () => {
    expect((await openRooms(createStore())).dataLossRisk).toContain("set fsync and synchronous_commit to on");

    const server = await startPostgres(["fsync=on", "synchronous_commit=on"]);
    onTestFinished(() => server.end());
    const storeAt = (folder: string) => postgresStore({ url: urlOf(folder, "postgres"), createTables: true });
    const rooms = await openRooms(storeAt(server.folder));
    const read = () => until(() => rooms.read("room:1"), "the store answers");
    expect(rooms.dataLossRisk).toBeUndefined();

    const write = writeAfter();
    await rooms.write(write);
    const first = await read();

    await server.stop("fast");
    await expect(rooms.read("room:1")).rejects.toThrow();
    await server.start();
    expect(await read()).toEqual(first);

    await server.stop("immediate");
    await server.start();
    const afterCrash = await read();
    expect(afterCrash.record).toBe(write.record);
    expect(afterCrash.epoch).not.toBe(first.epoch);

    const standby = await copyServer(server);
    onTestFinished(() => standby.end());
    await expect(openRooms(storeAt(standby.folder))).rejects.toThrow("connect to the primary server");

    await standby.promote();
    const promoted = await openRooms(storeAt(standby.folder));
    expect(promoted.identity).toBe(rooms.identity);
    expect((await promoted.read("room:1")).epoch).not.toBe(afterCrash.epoch);
  });
});
