import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { describe, expect, it, onTestFinished } from "vitest";
import { installSql, postgresEngine, postgresStore } from "../../../src/postgres.js";
import { freePort } from "../../support/http.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { copyServer, pgDump, psql } from "../../support/postgres/postgres.js";
import { urlAt } from "../../support/postgres/postgres-broker.js";
import { allSent, atRest, send, startCluster, TOPIC } from "../../support/postgres/postgres-cluster.js";
import { Relay } from "../../support/relay.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { openRooms } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const { missing } = requireServer("pg_ctlcluster");
const pgbouncer = requireServer("pgbouncer");

describe
  .skipIf(missing || pgbouncer.missing)
  .each(["no", ...releaseVariants("session"), "transaction"] as const)(
  "the postgres engine with %s pooling",
  (mode) => {
    /** Only the second node is behind the pooler. */
    async function startPair() {
      const cluster = await startCluster();
      const bouncer = mode === "no" ? undefined : await startPgBouncer(pgbouncer, cluster.server, mode);
      onTestFinished(() => bouncer?.end());

      const url = urlAt((bouncer ?? cluster.server).port);
      return {
        ...cluster,
        url,
        a: await cluster.startNode(atRest),
        b: await cluster.startNode({ ...atRest, url }),
      };
    }

    it("brings each message without a ping, and says whether it polls", async () => {
      const { a, b, select } = await startPair();

      // The pauses lie on both sides of the time after which the nodes stop polling.
      for (let pauseMs = 0; pauseMs < 40; pauseMs++) {
        a.say(TOPIC, "first");
        await select(`select 1 from pg_sleep(${pauseMs / 1_000})`);
        await send(a, b, `ping ${pauseMs}`);
        await send(b, a, `pong ${pauseMs}`);
      }
      expect(b.lines.map(({ message }) => message)).toEqual(
        mode === "transaction" ? ["postgres engine polls for messages"] : [],
      );
    });

    it("gives a new subscriber each later message, and none from before", async () => {
      const { a, b } = await startPair();

      for (let round = 0; round < 20; round++) {
        const topic = `room:${round}:new`;
        // The first rounds leave more than one exchange can read.
        for (let count = round < 2 ? 12 : 1; count > 0; count--)
          a.say(topic, "before".padEnd(round < 2 ? 1e6 : 0));
        await allSent(a);

        await b.adapter.subscribe(topic);
        a.say(topic, "after");
        await until(() => b.texts(topic).includes("after"), "the later message");
        expect(b.texts(topic)).toHaveLength(1);
      }
    });

    it("carries messages up to the limit, on topics of any length and script", async () => {
      const { a, b } = await startPair();
      const topics = ["اتاق:۱", "💡\u0000'\\", "x".repeat(100_000), `${"x".repeat(100_000)}y`];
      const texts = [0, 7_999, 8_000, 8_001, 4 * 1_048_576].map((bytes) =>
        randomBytes(bytes).toString("base64").slice(0, bytes),
      );

      for (const topic of topics) await b.adapter.subscribe(topic);
      for (const topic of topics) {
        for (const text of texts) a.say(topic, text);
        await until(() => b.texts(topic).length >= texts.length, "all messages");
        expect(b.texts(topic).map((text) => texts.indexOf(text))).toEqual([0, 1, 2, 3, 4]);
      }
    });

    it("reports a loss if the tables were emptied behind its connection", async () => {
      const { a, b, admin, startNode } = await startPair();
      await admin.query("truncate simurgh.engine_a, simurgh.engine_b");
      await startNode(atRest);

      await until(() => [a, b].every(({ happened }) => happened.includes("engine_up")), "new links");
      await send(a, b, "after");
    });
  },
);

describe.skipIf(missing)("the postgres engine", () => {
  it("skips no message that commits late", async () => {
    const { admin, startNode, select } = await startCluster();
    const [a, b, c] = [await startNode(atRest), await startNode(atRest), await startNode(atRest)];
    await admin.query(`
      create function hold() returns trigger language plpgsql as $$ begin perform pg_advisory_xact_lock(7); return null; end $$;
      create constraint trigger hold after insert on simurgh.engine_a deferrable initially deferred
        for each row when (new.data like '%late') execute function hold();
      select pg_advisory_lock(7)`);
    const waiting = () => select("select count(*) from pg_locks where not granted");

    a.say(TOPIC, "late");
    await until(waiting, "the first commit waits");
    b.say(TOPIC, "prompt");
    await until(
      async () => (await waiting()) === 2 || c.texts(TOPIC).length > 0,
      "the second message waits or arrives",
    );

    await admin.query("select pg_advisory_unlock(7)");
    await until(() => c.texts(TOPIC).length === 2, "both messages");
  });

  it("replaces a connection that dies without an error, and those of the store with it", async () => {
    const { server, startNode } = await startCluster();
    const [relay, path] = [await Relay.start(""), await Relay.start(`127.0.0.1:${server.port}`)];
    relay.target = path.address;
    const url = `postgresql://postgres@${relay.address}/postgres`;
    const rooms = await openRooms(postgresStore({ url, createTables: true, client: { query_timeout: 0 } }));
    const a = await startNode({ url });
    const b = await startNode();

    path.silence();
    relay.target = path.target;
    await expect(rooms.read(TOPIC)).rejects.toThrow("Connection terminated");
    expect((await rooms.read(TOPIC)).record).toBeUndefined();

    await until(() => a.happened.includes("engine_up"), "a new link");
    expect(a.events).toContainEqual({ type: "engine_down", reason: "silent" });
    await send(b, a, "after");
  });

  it("is not ready on a standby, and goes on when that is promoted", async () => {
    const { server, startNode } = await startCluster();
    const relay = await Relay.start(`127.0.0.1:${server.port}`);
    const url = `postgresql://postgres@${relay.address}/postgres`;
    const [a, b] = [await startNode({ url }), await startNode({ url })];
    await send(a, b, "before");

    const port = await freePort();
    const standby = await copyServer(server, [`port=${port}`, "listen_addresses=127.0.0.1"], server.port);
    onTestFinished(() => standby.end());
    relay.target = `127.0.0.1:${port}`;
    await server.kill();
    await until(() => JSON.stringify(a.lines).includes("connect to the primary"), "the reason in the log");
    expect(a.adapter.healthy).toBe(false);

    await standby.promote();
    await until(() => a.adapter.healthy && b.adapter.healthy, "both nodes are ready");
    await send(a, b, "after");
    expect(b.texts(TOPIC)).toEqual(["before", "after"]);
  });

  it("installs itself from nodes that start together, and loses nothing with unusual defaults", async () => {
    const { startNode } = await startCluster([
      "default_transaction_isolation=serializable",
      "bytea_output=escape",
    ]);
    const nodes = await Promise.all([startNode(), startNode(), startNode(), startNode()]);

    for (let round = 1; round <= 50; round++) {
      for (const node of nodes) node.say(TOPIC, "hello");
      await until(
        () => nodes.every((node) => node.texts(TOPIC).length === 3 * round),
        "the messages of the others",
      );
    }
    expect(nodes.flatMap(({ lines }) => lines)).toEqual([]);
  });

  it("gets a connection from the pool of the store if the database allows no further one", async () => {
    const { server, admin, startNode, select } = await startCluster();
    await admin.query("create role app login connection limit 3 in role postgres");
    const url = urlAt(server.port, "app");

    const rooms = await openRooms(postgresStore({ url, createTables: true }));
    const keepBusy = () => Promise.all(Array.from({ length: 20 }, () => rooms.due(0, 1, 10)));
    const countSessions = () => select("select count(*) from pg_stat_activity where usename = 'app'");
    await until(async () => (await keepBusy().then(countSessions)) === 3, "the pool has all connections");

    const [a] = await Promise.all([startNode({ url }), keepBusy()]);
    const [b] = await Promise.all([startNode({ url }), keepBusy()]);
    await send(a, b, "hello");
  });

  it("says what is missing, and keeps running during a migration", async () => {
    const { server, admin, startNode } = await startCluster();
    await admin.query("create role app login");
    const options = { url: urlAt(server.port, "app"), schema: "live", createTables: false };
    await expect(startNode(options)).rejects.toThrow(/engine_refused.*npx simurgh postgres --schema live/);

    await admin.query(installSql(options));
    await admin.query(
      "grant usage on schema live to app; grant select, insert on live.engine_a, live.engine_b to app",
    );
    await expect(startNode(options)).rejects.toThrow(/engine_refused.*truncate/);

    await admin.query("grant truncate on live.engine_a, live.engine_b to app");
    const [a, b] = [await startNode(options), await startNode(options)];
    await admin.query(installSql(options));
    await admin.query("update live.engine_a set table_since = now() - interval '1 hour'");
    await send(a, b, "hello");
    expect([...a.lines, ...b.lines]).toEqual([]);
  });

  it("has its tables after a crash that follows their installation, also without synchronous_commit", async () => {
    const { server, startNode } = await startCluster(["synchronous_commit=off", "wal_writer_delay=10s"]);
    const [a, b] = [await startNode(), await startNode()];

    await server.kill();
    await until(() => !a.adapter.healthy && !b.adapter.healthy, "the nodes have noticed it");
    await server.restart();

    await psql(urlAt(server.port), "select from simurgh.engine_a");
    await until(() => a.adapter.healthy && b.adapter.healthy, "both nodes are ready");
    await send(a, b, "after");
    expect(b.texts(TOPIC)).toEqual(["after"]);
  });

  it("waits until a restore of a backup is complete, so that no old message is sent again", async () => {
    const { server, admin, startNode } = await startCluster();
    const url = urlAt(server.port);
    const [a, b] = [await startNode(), await startNode()];
    await send(a, b, "old");
    const [tables = "", ...rest] = await Promise.all(
      ["pre-data", "data", "post-data"].map((part) => pgDump(url, "--section", part)),
    );

    await admin.query("drop schema simurgh cascade");
    await until(() => !a.adapter.healthy && !b.adapter.healthy, "the nodes have noticed it");
    await psql(url, tables);
    await expect(startNode({ createTables: false })).rejects.toThrow("does not exist");

    await psql(url, rest.join(""));
    await until(() => a.adapter.healthy && b.adapter.healthy, "both nodes are ready");
    await send(a, b, "new");
    expect(b.texts(TOPIC)).toEqual(["old", "new"]);
  });

  it("goes on after a dump without its tables was restored over them, as the manual says", async () => {
    const { server, startNode } = await startCluster();
    const url = urlAt(server.port);
    const [a, b] = [await startNode(), await startNode()];
    await send(a, b, "old");
    const dump = await pgDump(url, "--clean", "--exclude-table", "simurgh.engine_*");

    await psql(url, "drop table simurgh.engine_a, simurgh.engine_b");
    await psql(url, dump);
    await until(() => !a.adapter.healthy && !b.adapter.healthy, "the nodes have noticed it");
    await psql(url, installSql());

    await until(() => a.adapter.healthy && b.adapter.healthy, "both nodes are ready");
    await send(a, b, "new");
    expect(b.texts(TOPIC)).toEqual(["old", "new"]);
  });

  it("names the fix if the server takes only TLS", async () => {
    const { server, startNode } = await startCluster();
    writeFileSync(`${server.folder}/data/pg_hba.conf`, "hostnossl all all all reject\n");
    await server.kill();
    await server.restart();

    await expect(startNode()).rejects.toThrow("?sslmode=");
  });

  it.each([[[]], [["--exclude-table", "simurgh.engine_*"]]])(
    "starts on a dump with the options %j, without old messages",
    async (options) => {
      const { server, admin, startNode } = await startCluster();
      await send(await startNode(), await startNode(), "old");

      const url = urlAt(server.port).replace(/postgres$/, "copy");
      await admin.query("create database copy");
      await psql(url, await pgDump(urlAt(server.port), ...options));

      const [a, b] = [await startNode({ url }), await startNode({ url })];
      await send(a, b, "new");
      expect(b.texts(TOPIC)).toEqual(["new"]);
    },
  );
});

it.each(["connectTimeoutMs", "startTimeoutMs"])("the postgres engine reads and checks timing.%s", (name) => {
  expect(() => postgresEngine({ timing: { [name]: 100 } })).not.toThrow();
  expect(() => postgresEngine({ timing: { [name]: -1 } })).toThrow(name);
});
