import { spawnSync } from "node:child_process";
import { join } from "node:path";
import type { Store } from "simurgh";
import { installSql, postgresStore } from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Clock } from "../../../src/shared/clock.js";
import { FakeClock } from "../../support/fake-clock.js";
import { binFolder, createDatabase, psql, startPostgres } from "../../support/postgres/postgres.js";
import { urlAt } from "../../support/postgres/postgres-broker.js";
import { startCluster } from "../../support/postgres/postgres-cluster.js";
import { requireServer } from "../../support/servers.js";
import { createNotesNode, startNotesNode, startUser } from "../../support/stores/notes-app.js";
import { until } from "../../support/wait.js";

const published = "the new tables of Simurgh are published";

/** An application whose table `orders` is replicated by a publication for all tables. */
async function startReplication() {
  const server = await startPostgres([
    "wal_level=logical",
    "synchronous_commit=on",
    "wal_retrieve_retry_interval=100",
  ]);
  onTestFinished(server.end);
  const orders = "create table orders (id int primary key)";
  const [source, copy] = [await createDatabase(server, orders), await createDatabase(server, orders)];

  await source.client.query("create publication everything for all tables");
  await source.client.query("select pg_create_logical_replication_slot('copy', 'pgoutput')");
  await copy.client.query(`create subscription copy connection 'host=${server.folder} dbname=${source.client.database}'
    publication everything with (create_slot = false, copy_data = false)`);
  return { source, copy };
}

function warningsOfMigration(url: string): string {
  return spawnSync(join(binFolder(), "psql"), ["--no-psqlrc", url], { input: installSql(), encoding: "utf8" })
    .stderr;
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("in a database with logical replication", () => {
  it("a node that creates the tables says how to keep the subscriber going", async () => {
    const { source, copy } = await startReplication();
    const startNode = () => startNotesNode(postgresStore({ url: source.url, createTables: true }));

    const first = await startNode();
    expect([first.countLines(published), first.countLines("npx simurgh postgres")]).toEqual([1, 1]);
    expect((await startNode()).countLines(published)).toBe(0);

    await (await startUser(first.port)).write("hello");
    await source.client.query("insert into orders values (1)");
    await psql(copy.url, installSql());
    await until(
      async () => (await copy.client.query("select from orders")).rowCount,
      "the subscriber has the order",
    );
  });

  it("the migration says so, if it creates tables that are published", async () => {
    const { source, copy } = await startReplication();

    expect(warningsOfMigration(source.url)).toMatch(
      new RegExp(`WARNING: +${published}.*\nHINT: .*simurgh postgres`),
    );
    expect(warningsOfMigration(source.url)).not.toContain("WARNING");
    expect(warningsOfMigration(copy.url)).not.toContain("WARNING");
  });
});

/** How often the store looks for a long transaction. */
const CHECK_MS = 5_000;

/** Only work that is as rare as that check follows the fake clock. Pings and timeouts wait for PostgreSQL, and stay on the real one. */
function withChecksOn(fake: FakeClock, store: Store): Store {
  const mix = (real: Clock): Clock => ({
    now: () => real.now(),
    monotonic: () => real.monotonic(),
    after: (delayMs, callback) => real.after(delayMs, callback),
    every: (periodMs, callback) => (periodMs >= CHECK_MS ? fake : real).every(periodMs, callback),
  });
  return { ...store, rooms: (host) => store.rooms({ ...host, clock: mix(host.clock) }) };
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("beside a long transaction", () => {
  it("a busy node names it and has a metric, until it ends", { timeout: 90_000 }, async () => {
    const { server, admin, openSession } = await startCluster();
    await admin.query(
      "create role app login; create schema simurgh authorization app; create table orders ()",
    );
    const clock = new FakeClock();
    const store = postgresStore({ url: urlAt(server.port, "app"), createTables: true });
    const node = createNotesNode(withChecksOn(clock, store));
    const { port, healthPort } = await node.endpoint.listen({ host: "127.0.0.1", port: 0, healthPort: 0 });
    const user = await startUser(port);

    const deadVersions = async () => {
      const metrics = await (await fetch(`http://127.0.0.1:${healthPort}/metrics`)).text();
      return Number(/^simurgh_rooms_dead_versions (\d+)/m.exec(metrics)?.[1]);
    };
    const warnings = () => node.logger.lines.filter(({ message }) => message.includes("long transaction"));

    const report = await openSession("begin isolation level repeatable read; select from orders");
    const { rows } = await report.query("select pg_backend_pid() as pid");
    for (let passedMs = 0; passedMs < 40_000 && warnings().length === 0; passedMs += CHECK_MS) {
      for (let count = 0; count < 150; count++) await user.write("");
      clock.pass(CHECK_MS);
    }
    await until(() => warnings().length > 0, "the warning");
    expect(await deadVersions()).toBeGreaterThanOrEqual(500);

    await report.query("commit");
    clock.pass(CHECK_MS);
    await until(async () => (await deadVersions()) === 0, "the metric is back at 0");
    expect(warnings()).toMatchObject([{ level: "warn", fields: { holder: `pid ${rows[0].pid}` } }]);
  });
});
