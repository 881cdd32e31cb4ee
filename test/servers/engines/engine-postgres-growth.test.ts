import type pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import type { EngineNode } from "../../support/engines/engine-node.js";
import { pgDump } from "../../support/postgres/postgres.js";
import { urlAt } from "../../support/postgres/postgres-broker.js";
import { allSent, atRest, send, startCluster, TOPIC } from "../../support/postgres/postgres-cluster.js";
import { fixture, simurgh } from "../../support/program.js";
import { joinRoom } from "../../support/rooms/room-client.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const MIB = 1_048_576;
const tablesMib = `(pg_total_relation_size('simurgh.engine_a') + pg_total_relation_size('simurgh.engine_b')) / ${MIB}`;
const queueUsage = "pg_notification_queue_usage()";

const notifyMegabytes = (channel: string, megabytes: number) =>
  `select pg_notify('${channel}', rpad(n::text, 7900)) from generate_series(1, ${megabytes * 128}) n`;

async function sendMebibytes(node: EngineNode, count: number): Promise<void> {
  for (let sent = 0; sent < count; sent += 4) {
    node.adapter.publish("room:unheard", new Uint8Array(4 * MIB));
    await allSent(node);
  }
}

/** Changes the rows between two batches. */
function updateRows(admin: pg.Client, change: string): Promise<unknown> {
  return admin.query(`select pg_advisory_xact_lock('simurgh.engine_a'::regclass::oid::int, 0);
    update simurgh.engine_a set ${change}; update simurgh.engine_b set ${change}`);
}

const passHalfAMinute = (admin: pg.Client) =>
  updateRows(admin, "table_since = table_since - interval '30 s'");

/** Resolves with how many notifications the nodes send during `work`. */
async function countNotifications(admin: pg.Client, work: () => Promise<void>): Promise<number> {
  let count = 0;
  admin.on("notification", () => count++);

  await admin.query("listen simurgh_engine");
  await work();
  await admin.query("select");
  await admin.query("unlisten simurgh_engine");
  return count;
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("what the postgres engine costs its database", () => {
  it("one notification for a burst, and none while batches follow each other closely", async () => {
    const { admin, startNode } = await startCluster();
    const a = await startNode(atRest);
    const burst = async () => {
      for (let count = 0; count < 5_000; count++) a.say(TOPIC, "hello");
      await allSent(a);
    };

    await updateRows(admin, "busy_until = at");
    expect(await countNotifications(admin, burst)).toBe(1);

    await updateRows(admin, "at = now() + interval '1 hour', busy_until = now() + interval '1 hour'");
    expect(await countNotifications(admin, burst)).toBe(0);
    const { rows } = await admin.query(
      "select (busy_until - at)::text as polls from simurgh.engine_a order by n desc limit 1",
    );
    expect(rows).toEqual([{ polls: "00:00:00.02" }]);
  });

  it("no further notification or ping for a backlog that takes many reads", async () => {
    const { admin, startNode } = await startCluster();
    const [a, b] = [await startNode(atRest), await startNode(atRest)];
    await send(a, b, "before");

    await admin.query(`select pg_advisory_xact_lock('simurgh.engine_a'::regclass::oid::int, 0);
      insert into simurgh.engine_a (n, at, busy_until, table_since, table_bytes, cluster, sender, data)
      select n + step, at - interval '1 s', at, table_since, table_bytes, 'another cluster', sender, ''
      from (select * from simurgh.engine_a order by n desc limit 1) newest, generate_series(1, 40000) step`);
    await send(a, b, "after");

    expect(b.texts(TOPIC)).toEqual(["before", "after"]);
  });

  it("tables of a limited size, and no WAL for their content, also beside a long transaction", async () => {
    const { startNode, openSession, select } = await startCluster();
    const a = await startNode();
    await openSession("begin isolation level repeatable read; select txid_current()");
    const walMib = () => select(`(pg_current_wal_insert_lsn() - '0/0') / ${MIB}`);

    const before = await walMib();
    await sendMebibytes(a, 220);
    expect(await select(tablesMib)).toBeLessThan(145);
    expect((await walMib()) - before).toBeLessThan(1);
  });

  it("larger tables and a warning while they are locked as by pg_dump, but no message", async () => {
    const { startNode, openSession, select } = await startCluster();
    const a = await startNode();
    const dump = await openSession(
      "begin; lock table simurgh.engine_a, simurgh.engine_b in access share mode",
    );

    await sendMebibytes(a, 132);
    expect(JSON.stringify(a.lines)).toContain("end the transaction that has read simurgh.engine_*");
    expect(a.stat("links_lost")).toBe(0);

    await dump.query("commit");
    await sendMebibytes(a, 72);
    expect(await select(tablesMib)).toBeLessThan(100);
  });

  it("keeps no message for more than a minute", async () => {
    const { server, admin, startNode } = await startCluster();
    const [a, b] = [await startNode(), await startNode()];
    const isKept = async () =>
      (await pgDump(urlAt(server.port))).includes(Buffer.from("private").toString("hex"));
    await send(a, b, "private");
    expect(await isKept()).toBe(true);

    await passHalfAMinute(admin);
    await until(
      async () => (await admin.query("select from simurgh.engine_b")).rowCount,
      "the other table takes over",
    );
    await send(a, b, "between");
    await passHalfAMinute(admin);

    await until(async () => !(await isKept()), "the message is gone");
    await send(a, b, "after");
    expect([a.stat("links_lost"), b.stat("links_lost")]).toEqual([0, 0]);
  });

  it("no notifications while a listener of the application holds up their queue", async () => {
    const { admin, startNode, openSession, select } = await startCluster();
    const [a, b] = [await startNode(atRest), await startNode(atRest)];
    const stuck = await openSession("listen jobs");
    await stuck.query("begin");
    await admin.query(notifyMegabytes("jobs", 10));
    await send(a, b, "first");

    const sendSlowly = async () => {
      for (let count = 0; count < 5; count++) {
        await select("select 1 from pg_sleep(0.05)");
        await send(a, b, `message ${count}`);
      }
    };
    expect(await countNotifications(admin, sendSlowly)).toBe(0);
  });

  it("no place in the queue or the tables for a frozen node, which goes on when it thaws", async () => {
    const { server, admin, select } = await startCluster();

    async function startProcess(name: string) {
      const args = ["node", fixture("room-app.mjs"), "--engine", "postgres", "--name", name, "--port", "0"];
      const node = simurgh(args, { DATABASE_URL: urlAt(server.port) });
      onTestFinished(() => void node.child.kill("SIGKILL"));
      return {
        node,
        client: await joinRoom(Number((await node.line(`${name} listens at `)).split(":").at(-1))),
      };
    }
    const [frozen, other] = [await startProcess("frozen@test"), await startProcess("other@test")];

    // As many bytes as the notifications of some hours, so that the buffers of the connection are full.
    frozen.node.child.kill("SIGSTOP");
    await admin.query(notifyMegabytes("simurgh_engine", 50));
    await until(
      () => select("select count(*) = 1 from pg_stat_activity where wait_event = 'ClientWrite'"),
      "its session is stuck",
    );
    expect(await select(queueUsage)).toBeGreaterThan(0);

    await until(
      () =>
        select(
          "select count(*) from pg_stat_activity where wait_event = 'ClientWrite' and query_start < now() - interval '10 s'",
        ),
      "it counts as frozen",
      30_000,
    );
    await passHalfAMinute(admin);
    await until(async () => (await select(queueUsage)) === 0, "the queue is empty");

    frozen.node.child.kill("SIGCONT");
    await until(
      () => (frozen.node.stdout + frozen.node.stderr).includes("postgres reconnected"),
      "a new link",
    );
    other.client.shout("hello");
    await until(() => frozen.client.received.includes("hello"), "its client hears the others");
    expect(other.node.stdout + other.node.stderr).not.toContain("connection lost");
  }, 90_000);
});
