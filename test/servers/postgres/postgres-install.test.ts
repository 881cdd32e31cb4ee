import { broadcast, installSql } from "simurgh/postgres";
import { describe, expect, it } from "vitest";
import { silentLogger } from "../../../src/system/logger.js";
import { useOutboxNodes } from "../../support/postgres/outbox-nodes.js";
import { pgDump, psql, startPostgres } from "../../support/postgres/postgres.js";
import { lastRelease, loadRelease, readStored, releasesWithStores } from "../../support/releases/releases.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const dumps: (readonly [version: string, file: string])[] = [
  ["0.2.0", "outbox-dump.sql"],
  ...releasesWithStores.map((version) => [version, "postgres.sql"] as const),
];

describe.skipIf(requireServer("pg_ctlcluster").missing)("the installation of the outbox", () => {
  const { ends, newDatabase, newSession, startNode } = useOutboxNodes();

  const cases = dumps.flatMap(([version, file]) => [
    [version, "as they are", file, ""] as const,
    [version, "after the installation", file, installSql()] as const,
  ]);

  it.each(cases)("sends the rows that release %s has stored, %s", async (version, _, file, sql) => {
    const { url, client } = await newDatabase(undefined, readStored(version, file));
    await psql(url, sql);

    const node = await startNode(url);
    await until(() => node.received.some(({ kind }) => kind === "stranded"), "the stranded message");
    await until(
      async () => (await client.query("select from simurgh.outbox")).rowCount === 0,
      "the outbox is empty",
    );

    expect(node.received).toEqual([
      { kind: "waiting" },
      { kind: "written second, committed first" },
      { kind: "written first, committed second" },
      { kind: "plain" },
      { kind: "text", text: 'it\'s \\ "quoted", a: b\n😀' },
      { kind: "values", bytes: "\\x00ff", big: "9007199254740993" },
      {},
      { kind: "stranded" },
    ]);
    const { rows } = await client.query("select payload->>'kind' as kind from simurgh.rejected order by id");
    expect(rows.map(({ kind }) => kind)).toEqual(["rejected topic", "rejected event", "to be rejected"]);
  });

  it("runs through psql over format 1, again and again, beside writers and a node of the last release", async () => {
    const { url } = await newDatabase(undefined, readStored("0.2.0", "outbox-install.sql"));
    const release = await loadRelease(lastRelease);
    const sockets = { "/socket": release.socket() };
    const old = release.createEndpoint({ sockets, logger: silentLogger, outbox: release.postgres({ url }) });
    await old.listen({ port: 0, host: "127.0.0.1" });
    ends.push(() => old.stop());
    const received: { writer: number; n: number }[] = [];
    old.subscribe("room:1", ({ payload }) => void received.push(Object(payload)));

    let isInstalling = true;
    const writing = [0, 1, 2, 3].map(async (writer) => {
      const session = await newSession(url);
      let count = 0;
      while (isInstalling) {
        await broadcast(session, "room:1", "new_msg", { writer, n: count++ });
        await session.query("select pg_sleep(0.002)");
      }
      return count;
    });
    try {
      for (let round = 0; round < 4; round++)
        await Promise.all([psql(url, installSql()), psql(url, installSql())]);
    } finally {
      isInstalling = false;
    }

    for (const [writer, count] of (await Promise.all(writing)).entries()) {
      const numbers = () => received.filter((one) => one.writer === writer).map(({ n }) => n);
      await until(() => numbers().length >= count, "all messages of a writer");
      expect(numbers()).toEqual(Array.from({ length: count }, (_, n) => n));
    }
  });

  it("lets other transactions broadcast while it waits for a long one", async () => {
    const { url, client } = await newDatabase(undefined, readStored("0.2.0", "outbox-install.sql"));
    const [long, other] = [await newSession(url), await newSession(url)];
    await long.query("begin");
    await broadcast(long, "room:1", "new_msg", { n: 2 });

    const installed = psql(url, installSql());
    const waiting = "select from pg_locks where relation = 'simurgh.outbox'::regclass and not granted";
    await until(async () => (await client.query(waiting)).rowCount, "the installation waits");
    await broadcast(other, "room:1", "new_msg", { n: 1 });
    await long.query("commit");
    await installed;

    const node = await startNode(url);
    await until(() => node.received.length === 2, "both messages");
    expect(node.numbers()).toEqual([1, 2]);
  });

  it.each([
    ["this release", installSql()],
    ...releasesWithStores.map((version) => [version, readStored(version, "postgres-install.sql")]),
  ])("takes no lock that conflicts with a dump or a writer, over the tables of %s", async (_, sql) => {
    const { client } = await newDatabase(undefined, sql);
    const { rows: existing } = await client.query(
      "select oid from pg_class where relnamespace = 'simurgh'::regnamespace",
    );

    await client.query("begin");
    await client.query(installSql());
    const { rows } = await client.query(
      `select relation::regclass::text as name from pg_locks
      where pid = pg_backend_pid() and mode not in ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock')
        and relation = any ($1)`,
      [existing.map(({ oid }) => oid)],
    );
    await client.query("commit");

    expect(rows).toEqual([]);
  });

  it.each([
    "drop trigger on_commit on simurgh.outbox",
    "alter table simurgh.outbox disable trigger on_commit",
    "alter table simurgh.outbox enable trigger all",
    "alter table simurgh.outbox drop constraint outbox_bytes_check",
    "alter table simurgh.rejected drop constraint rejected_pkey",
  ])("repairs: %s", async (damage) => {
    const { url, client } = await newDatabase();
    const complete = await pgDump(url, "--schema-only");

    await client.query(damage);
    await client.query(installSql());
    expect(await pgDump(url, "--schema-only")).toBe(complete);
  });

  it("belongs to the transaction of a migration, and leaves its settings", async () => {
    const { client } = await newDatabase(undefined, "");
    await client.query("begin; set local lock_timeout = '7s'");
    await client.query(installSql());
    expect((await client.query("show lock_timeout")).rows).toEqual([{ lock_timeout: "7s" }]);

    await client.query("rollback");
    expect((await client.query("select from pg_namespace where nspname = 'simurgh'")).rowCount).toBe(0);
  });

  it("refuses to replace a later format", async () => {
    const { client } = await newDatabase();
    await client.query("comment on table simurgh.outbox is 'format 3'");
    await expect(client.query(installSql())).rejects.toThrow("a later release");
  });

  it("works under logical replication, and the subscriber gets each row once", async () => {
    const server = await startPostgres(["wal_level=logical", "synchronous_commit=on"]);
    ends.push(server.end);
    const [source, copy] = [await newDatabase(server), await newDatabase(server)];
    await source.client.query("create publication everything for all tables");
    await source.client.query("select pg_create_logical_replication_slot('copy', 'pgoutput')");
    await copy.client.query(`create subscription copy connection 'host=${server.folder} dbname=${source.client.database}'
      publication everything with (create_slot = false, copy_data = false)`);
    ends.push(() => copy.client.query("drop subscription copy"));

    await broadcast(source.client, "room:1", "phx_close", {});
    await source.client.query(
      "insert into simurgh.rejected values (7, now(), 'room:1', 'new_msg', '{}', '')",
    );
    await source.client.query("delete from simurgh.rejected");

    const places = () => copy.client.query("select n::int, id::int from simurgh.committed");
    await until(async () => (await places()).rowCount, "the subscriber has the message");
    expect((await places()).rows).toEqual([{ n: 1, id: 1 }]);
  });
});
