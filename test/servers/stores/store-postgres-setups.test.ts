import { chownSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { installSql, postgres, postgresStore } from "simurgh/postgres";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Dialer } from "../../../src/adapters/postgres/connection/dialer.js";
import { reportFinding } from "../../../src/adapters/postgres/connection/findings.js";
import { Pool } from "../../../src/adapters/postgres/connection/pool.js";
import { silentLogger } from "../../../src/system/logger.js";
import { Authority } from "../../support/auth/certificates.js";
import { faultyPostgres } from "../../support/brokers/faulty-servers.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { FakeClock } from "../../support/fake-clock.js";
import { freePort } from "../../support/http.js";
import { newDatabase } from "../../support/postgres/new-database.js";
import { copyServer, psql, startPostgres, urlOf } from "../../support/postgres/postgres.js";
import { postgresUser } from "../../support/postgres/postgres-user.js";
import { Relay } from "../../support/relay.js";
import { readStored } from "../../support/releases/releases.js";
import { requireServer } from "../../support/servers.js";
import { startNotesNode, startUser } from "../../support/stores/notes-app.js";
import { newPrefix, openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const openssl = requireServer("openssl");

async function newServer(settings?: readonly string[]) {
  const server = await startPostgres(settings);
  onTestFinished(() => server.end());
  return { ...server, url: urlOf(server.folder, "postgres") };
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("the store in a PostgreSQL as people have it", () => {
  it("repeats statements at once if serializable is the default", async () => {
    const { url, client } = await newDatabase();
    await client.query(`alter database ${client.database} set default_transaction_isolation = serializable`);
    const nodes = [
      await startNotesNode(postgresStore({ url })),
      await startNotesNode(postgresStore({ url })),
    ];
    const users = await Promise.all(nodes.map(({ port }) => startUser(port)));

    await Promise.all(
      users.map(async (user, side) => {
        for (let n = 0; n < 50; n++)
          await Promise.all([user.say(`${side} ${n}`), user.write(`${side} ${n}`)]);
      }),
    );

    await until(
      () => users.every((user) => user.heard.length === 100 && user.texts()?.length === 100),
      "all arrive",
    );
    expect(nodes.map(({ countLines }) => countLines("could not serialize"))).toEqual([0, 0]);
  });

  it("compresses records if the server has lz4", async () => {
    const { url, client } = await newDatabase();
    const user = await startUser((await startNotesNode(postgresStore({ url }))).port);
    await user.write("a note ".repeat(1_000));

    const { rows } =
      await client.query(`select max(length(record)) as length, max(pg_column_size(record)) as stored,
      exists (select from pg_settings where 'lz4' = any (enumvals)) as has_lz4 from simurgh.rooms`);
    const [{ length, stored, has_lz4 }] = rows;
    expect(length).toBeGreaterThan(7_000);
    expect(stored < length / 4).toBe(has_lz4);
  });

  it("leaves no statement waiting at the server while its tables are locked", async () => {
    const { url, client } = await newDatabase();
    // The default would need a longer lock.
    const options = { url, client: { query_timeout: 3_000 } };
    const node = await startNotesNode(postgresStore(options), { outbox: postgres(options) });
    const user = await startUser(node.port);

    await client.query("begin; lock table simurgh.rooms, simurgh.topics, simurgh.committed");
    const pushes = Promise.allSettled([user.say("locked"), user.write("locked")]);
    await client.query("select pg_sleep(7)");
    const { rows } = await client.query(`select count(*)::int as sessions,
        extract(epoch from max(clock_timestamp() - query_start) filter (where wait_event_type = 'Lock'))::float as "longestWaitS"
      from pg_stat_activity where datname = current_database() and application_name like 'simurgh%'`);
    await client.query("commit");
    await pushes;

    expect(rows[0].sessions).toBeLessThanOrEqual(7);
    expect(rows[0].longestWaitS).toBeLessThan(3);
    await until(() => user.write("after").then(() => true), "an action counts");
  });

  it("keeps a message whose table is locked for longer than the node retries", {
    timeout: 60_000,
  }, async () => {
    const { url, client } = await newDatabase();
    const user = await startUser((await startNotesNode(postgresStore({ url }))).port);

    await client.query("begin; lock table simurgh.messages in share mode");
    await Promise.all([user.say("first"), user.say("second"), client.query("select pg_sleep(12); commit")]);

    await until(() => user.heard.length >= 2, "both arrive");
    expect(user.heard).toEqual(["first", "second"]);
  });

  it("shows nothing of a former primary that stays up, read-only, with its connections", async () => {
    const [oldPort, newPort] = [await freePort(), await freePort()];
    const listenAt = (port: number) => [
      "listen_addresses=127.0.0.1",
      `port=${port}`,
      "synchronous_commit=on",
    ];
    const old = await newServer(listenAt(oldPort));
    const relay = await Relay.start(`127.0.0.1:${oldPort}`);
    const store = postgresStore({
      url: `postgresql://postgres@${relay.address}/postgres`,
      createTables: true,
    });
    const [writer, reader] = [await openRooms(store), await openRooms(store)];
    const first = writeAfter();
    await writer.write(first);

    const standby = await copyServer(old, listenAt(newPort), oldPort);
    onTestFinished(() => standby.end());
    await psql(
      `${old.url}&port=${oldPort}`,
      "alter system set default_transaction_read_only = on; select pg_reload_conf()",
    );
    const isRefused = (error: unknown) => Object(error).code === "store_refused";
    await until(
      () => writer.remove("room:none", "none").then(() => false, isRefused),
      "the old primary is read-only",
    );
    expect((await reader.read(first.room)).record).toBe(first.record);

    await standby.promote();
    relay.target = `127.0.0.1:${newPort}`;
    const second = writeAfter(first);
    expect(await (await openRooms(store)).write(second)).toBe(true);

    const { record } = await until(() => reader.read(first.room), "the reader gets an answer");
    expect(record).toBe(second.record);
    await until(() => writer.write(writeAfter(second)), "the writer has found the new primary");
  });

  it("limits the new connections for the reads of a read-only database", async () => {
    const server = await faultyPostgres.start();
    const rooms = await openRooms(server.store);
    const write = writeAfter();
    await rooms.write(write);

    const heal = await server.refuseWrites();
    await until(() => rooms.read(write.room), "the room can be read");
    const [acceptedBefore, startMs] = [server.relay.accepted, performance.now()];

    for (let round = 0; round < 8; round++) {
      const reads = await Promise.all([1, 2, 3].map(() => rooms.read(write.room)));
      expect(reads.map(({ record }) => record)).toEqual([write.record, write.record, write.record]);
    }

    // Five at once, and then one a second. The pool may grow by two.
    const seconds = (performance.now() - startMs) / 1_000;
    expect(server.relay.accepted - acceptedBefore).toBeLessThanOrEqual(5 + seconds + 2);
    await heal();
  });

  it("serves a role that has the grants of 0.3.0, and names the one that it lacks", async () => {
    const { folder, url } = await newServer();
    const grants = `create role app login; grant usage on schema simurgh to app;
      grant select, insert, update, delete on all tables in schema simurgh to app;`;
    await psql(url, readStored("0.3.0", "postgres-install.sql") + grants + installSql());

    const node = await startNotesNode(postgresStore({ url: urlOf(folder, "postgres", "app") }));
    const user = await startUser(node.port);
    await Promise.all([user.write("first"), user.say("first")]);
    expect(node.countLines("insert on simurgh.store_runs")).toBeGreaterThan(0);
  });

  it("shares the connections that a role may have", async () => {
    const { folder, url } = await newServer();
    await psql(url, "create role app login connection limit 1; create schema simurgh authorization app");
    const rooms = await openRooms(
      postgresStore({ url: urlOf(folder, "postgres", "app"), createTables: true }),
    );

    const lists = await Promise.all(Array.from({ length: 20 }, () => rooms.due(0, 1, 10)));
    expect(lists.flat()).toEqual([]);
  });

  it("gives up its connections after a reconnect of the engine only if a query has waited for a second", async () => {
    const { url } = await newDatabase();
    const dropped = new AbortController();
    onTestFinished(() => dropped.abort());

    const access = { url, client: undefined };
    const clock = new FakeClock();
    const reasons: string[] = [];
    const pool = new Pool(new Dialer(access, "store"), {
      clock,
      logger: silentLogger,
      dropped: dropped.signal,
      onDead: (reason) => void reasons.push(reason),
    });
    await pool.query("select 1");
    clock.pass(5_000);

    const waiting = pool.query("select 1");
    clock.pass(999);
    reportFinding(access, "back");
    expect(reasons).toEqual([]);

    clock.pass(1);
    reportFinding(access, "back");
    expect(reasons).toEqual(["the database answers only on new connections"]);
    await waiting;
  });

  it("reports a full database if it has no connection to share", async () => {
    const { folder, url } = await newServer();
    await psql(url, "create role app login connection limit 0");
    const dropped = new AbortController();
    onTestFinished(() => dropped.abort());

    const access = { url: urlOf(folder, "postgres", "app"), client: undefined };
    const pool = new Pool(new Dialer(access, "store"), {
      ...systemParts,
      dropped: dropped.signal,
      onDead() {},
    });

    await expect(pool.query("select 1")).rejects.toThrow("too many connections");
  });

  // The server counts a closed connection until its process has ended, so it could refuse a second one.
  it("installs its tables over the connection that has found them missing", async () => {
    const { store, relay } = await faultyPostgres.start();

    await openRooms(store);
    expect(relay.accepted).toBe(1);
  });

  it("is installed by a role that owns the schema, but may not create one", async () => {
    const { folder, url } = await newServer();
    await psql(url, "create role app login; create schema simurgh authorization app");
    const ownUrl = urlOf(folder, "postgres", "app");

    await psql(ownUrl, installSql());
    expect(await (await openRooms(postgresStore({ url: ownUrl }))).write(writeAfter())).toBe(true);
  });

  it("compiles no statement with JIT after ANALYZE", async () => {
    const { client } = await newDatabase();
    const plans: string[] = [];
    client.on("notice", ({ message = "" }) => void plans.push(message));
    await client.query(`select simurgh.current_epoch(); analyze; load 'auto_explain';
      set auto_explain.log_min_duration = 0; set auto_explain.log_nested_statements = on; set auto_explain.log_level = notice`);

    await client.query("select simurgh.append_messages(60000, 120000, 100, '{a}', '{1}', '{x}', '{x}')");
    expect(plans.join()).toContain("store_epoch");
    expect(plans.join()).not.toContain("JIT");
  });

  it.each([
    [false, 1],
    [true, 0],
  ])(
    "works with the functions of 0.3.0, and updates them if createTables is %s",
    async (createTables, warnings) => {
      const { url } = await newDatabase(readStored("0.3.0", "postgres-install.sql"));
      const node = await startNotesNode(postgresStore({ url, createTables }));
      const user = await startUser(node.port);

      await Promise.all([user.write("first"), user.say("first")]);
      expect(Math.min(node.countLines("functions of the store are outdated"), 1)).toBe(warnings);
    },
  );

  it.each(['"URL"', "'URL'", " URL", "URL \r", '" URL" '])("takes the address %j", async (pattern) => {
    const { url } = await newDatabase();
    const rooms = await openRooms(postgresStore({ url: pattern.replace("URL", url), prefix: newPrefix() }));
    expect(await rooms.write(writeAfter())).toBe(true);
  });

  it("refuses an address that is not a URL, without repeating it", async () => {
    const failure = await openRooms(postgresStore({ url: "host=127.0.0.1 password=secret" })).catch(String);

    expect(failure).toContain("is not a URL");
    expect(failure).not.toContain("secret");
  });

  it("closes a connection that is still opening", async () => {
    const port = await freePort();
    await newServer(["listen_addresses=127.0.0.1", `port=${port}`]);
    const relay = await Relay.start(`127.0.0.1:${port}`);
    const store = postgresStore({
      url: `postgresql://postgres@${relay.address}/postgres`,
      createTables: true,
    });
    const rooms = await store.rooms({ ...systemParts, logMs: 1_000 });

    relay.silence();
    const requests = Promise.allSettled([1, 2, 3, 4].map((untilMs) => rooms.due(0, untilMs, 10)));
    await until(() => relay.connections === 2, "the pool opens another connection");
    await rooms.close();

    // Long before the attempts time out.
    await until(() => relay.connections === 0, "all connections are closed", 5_000);
    expect((await requests).map(({ status }) => status)).toEqual(Array(4).fill("rejected"));
  });

  it.skipIf(openssl.missing)("advises a way to name a private authority that a URL can take", async () => {
    const authority = new Authority(openssl.path);
    const folder = mkdtempSync(join(tmpdir(), "simurgh-tls-"));
    onTestFinished(() => {
      authority.dispose();
      rmSync(folder, { recursive: true });
    });

    const files = { ...authority.issue("DNS:localhost"), ca: authority.ca };
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(folder, name), text, { mode: 0o600 });
    for (const name of ["", "cert", "key"])
      if (postgresUser) chownSync(join(folder, name), postgresUser.uid, postgresUser.gid);

    const port = await freePort();
    const tls = ["ssl=on", `ssl_cert_file=${folder}/cert`, `ssl_key_file=${folder}/key`];
    await newServer(["listen_addresses=127.0.0.1", `port=${port}`, ...tls]);
    const open = (query: string) =>
      openRooms(
        postgresStore({
          url: `postgresql://postgres@localhost:${port}/postgres${query}`,
          createTables: true,
        }),
      );

    const [advice = ""] =
      /\?sslmode=\S+FILE/.exec(String(await open("?sslmode=verify-full").catch(String))) ?? [];
    expect(advice).not.toBe("");
    expect(await (await open(advice.replace("FILE", join(folder, "ca")))).write(writeAfter())).toBe(true);

    vi.stubEnv("PGSSLMODE", "no-verify");
    onTestFinished(() => void vi.unstubAllEnvs());
    await expect(open("?sslmode=require")).rejects.toThrow("change the URL's sslmode to no-verify");
    await expect(open("?sslmode=no-verify")).resolves.toBeDefined();
  });
});
