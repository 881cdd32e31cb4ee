import { installSql, postgresStore } from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { lasting } from "../../support/lasting.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { urlAt } from "../../support/postgres/postgres-broker.js";
import { startCluster } from "../../support/postgres/postgres-cluster.js";
import { play, startPostgresNode } from "../../support/postgres/postgres-node.js";
import { Relay } from "../../support/relay.js";
import { readStored } from "../../support/releases/releases.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { openRooms } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const pgbouncer = requireServer("pgbouncer");

/** As the manual says. */
const SESSIONS_MAX = 16;
const countSessions = "select count(*) from pg_stat_activity where application_name like 'simurgh%'";

describe.skipIf(requireServer("pg_ctlcluster").missing || pgbouncer.missing)("the sessions of a node", () => {
  it.each([
    ...releaseVariants({
      route: "directly, with the functions of 0.4.0",
      sql: readStored("0.4.0", "postgres-install.sql"),
    }),
    { route: "through PgBouncer", sql: installSql() },
  ])(
    "stay few while commits wait for a standby that is gone, $route",
    { timeout: 120_000 },
    async ({ route, sql }) => {
      const { server, admin, openSession, select } = await startCluster([
        "fsync=on",
        "synchronous_commit=on",
      ]);
      await admin.query(`${sql}; create table orders (id int)`);
      const bouncer = await startPgBouncer(pgbouncer, server, "transaction", ["default_pool_size = 100"]);
      onTestFinished(bouncer.end);

      const node = await startPostgresNode(urlAt(route.includes("PgBouncer") ? bouncer.port : server.port));
      const { game } = await play(node, "ada");
      const pushBoth = () => Promise.all([game.push("count", {}), game.push("say", { text: "hello" })]);
      await pushBoth();

      async function requireStandby(name: string): Promise<void> {
        await admin.query(`alter system set synchronous_standby_names = '${name}'`);
        await admin.query("select pg_reload_conf(); checkpoint");
      }
      const application = await openSession();
      await requireStandby("gone");
      const notified = application.query("insert into orders values (1); notify orders");
      const pushed = pushBoth().catch(() => {});

      let sessionsMax = 0;
      for (let second = 0; second < 45; second++) {
        await lasting(1_000);
        sessionsMax = Math.max(sessionsMax, await select(countSessions));
      }
      expect(sessionsMax).toBeLessThanOrEqual(SESSIONS_MAX);
      expect(node.output()).toMatch(/earlier sessions of this node still wait for/);
      // A commit that is ended or cancelled takes effect without the standby.
      expect(server.output).not.toContain("already committed locally");

      await requireStandby("");
      await Promise.all([notified, pushed]);
      await until(pushBoth, "pushes work again");
    },
  );

  it.each(["", "?application_name=shop"])(
    "end after connections were dropped in silence: %j",
    async (query) => {
      const { server, select } = await startCluster();
      const front = await Relay.start("");
      const newPath = async () => {
        const path = await Relay.start(`127.0.0.1:${server.port}`);
        front.target = path.address;
        return path;
      };

      let path = await newPath();
      const url = `postgresql://postgres@${front.address}/postgres${query}`;
      const rooms = await openRooms(
        postgresStore({ url, createTables: true, client: { query_timeout: 1_000 } }),
      );

      for (let drop = 0; drop < 3; drop++) {
        path.silence();
        path = await newPath();
        await expect(rooms.read("room:1")).rejects.toThrow("timeout");
        await rooms.read("room:1");
      }

      const name = query === "" ? "simurgh store" : "shop";
      const count = `select count(*) from pg_stat_activity where application_name like '${name} %'`;
      await until(async () => (await select(count)) === 1, "only the session in use is left");
    },
  );

  it("are opened by a role that may neither see nor end sessions", async () => {
    const { server, admin, select } = await startCluster();
    await admin.query(`create role app login; create schema simurgh authorization app;
      revoke select on pg_stat_activity from public; revoke execute on function pg_terminate_backend from public`);
    const rooms = await openRooms(postgresStore({ url: urlAt(server.port, "app"), createTables: true }));

    await admin.query("select pg_terminate_backend(pid) from pg_stat_activity where usename = 'app'");
    await until(async () => (await select(countSessions)) === 0, "the session has ended");
    expect(await until(() => rooms.read("room:1"), "the store answers")).toMatchObject({ record: undefined });
  });
});
