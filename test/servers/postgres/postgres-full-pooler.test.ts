import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { installSql, postgresEngine, postgresStore } from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import type { RoomStore } from "../../../src/rooms/store.js";
import { MemoryLogger } from "../../support/channels/node.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { psql } from "../../support/postgres/postgres.js";
import { startLockedPostgres, urlAt } from "../../support/postgres/postgres-broker.js";
import { startCluster } from "../../support/postgres/postgres-cluster.js";
import { requireServer } from "../../support/servers.js";
import { pushBoth, startNotesNode, startUser } from "../../support/stores/notes-app.js";
import { openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const pgbouncer = requireServer("pgbouncer");

type Server = Awaited<ReturnType<typeof startCluster>>["server"];

async function bouncerWith(server: Server, mode: "transaction" | "session", setting: string) {
  const { port, end } = await startPgBouncer(pgbouncer, server, mode, [setting]);
  onTestFinished(end);
  return port;
}

/** Refuses further clients with an internal error, as Supavisor does. */
async function startRefusingProxy(server: Server, clientsMax: number): Promise<number> {
  const fields = Buffer.from("SFATAL\0VFATAL\0CXX000\0MMax client connections reached\0\0");
  const refusal = Buffer.concat([Buffer.from([69, 0, 0, 0, fields.length + 4]), fields]);
  let clients = 0;

  const proxy = createServer((near) => {
    near.on("error", () => near.destroy());
    if (clients >= clientsMax) return void near.once("data", () => near.end(refusal));

    const far = connect(server.port, "127.0.0.1").on("error", () => near.destroy());
    clients++;
    near.on("close", () => {
      clients--;
      far.destroy();
    });
    near.pipe(far).pipe(near);
  }).listen(0, "127.0.0.1");

  onTestFinished(() => void proxy.close());
  await once(proxy, "listening");
  return (proxy.address() as AddressInfo).port;
}

/** Each resolves with the port of a pooler that allows this many connections. */
const poolers = {
  "PgBouncer with max_client_conn": (server, max) =>
    bouncerWith(server, "transaction", `max_client_conn = ${max}`),
  "PgBouncer in session mode": (server, max) => bouncerWith(server, "session", `default_pool_size = ${max}`),
  "a pooler that refuses with XX000": startRefusingProxy,
} satisfies Record<string, (server: Server, max: number) => Promise<number>>;

/** Enough requests at once for all connections of a pool. Rejects if one of them fails. */
async function keepBusy(rooms: RoomStore, rounds = 20): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    const write = rooms.write(writeAfter(undefined, { room: `room:${Math.random()}` }));
    await Promise.all([write, ...Array.from({ length: 10 }, () => rooms.due(0, 1, 10))]);
  }
}

describe.skipIf(requireServer("pg_ctlcluster").missing || pgbouncer.missing)(
  "a node that gets no further connection",
  () => {
    describe.each(Object.entries(poolers))("from %s", (_, startPooler) => {
      async function start(connectionsMax: number) {
        const { server, admin, select } = await startCluster();
        await admin.query(installSql());
        return { url: urlAt(await startPooler(server, connectionsMax)), select };
      }

      it("fails no request of its store", async () => {
        const { url } = await start(1);

        await expect(keepBusy(await openRooms(postgresStore({ url })))).resolves.toBeUndefined();
      });

      it("serves rooms and history over three connections", async () => {
        const { url } = await start(3);
        const node = await startNotesNode(postgresStore({ url }), { pubsub: postgresEngine({ url }) });
        const users = await Promise.all(Array.from({ length: 10 }, () => startUser(node.port)));

        await Promise.all(users.map((user, n) => pushBoth(user, `${n} a`, `${n} b`, `${n} c`)));
        expect(node.endpoint.stats().rooms?.store_errors_total).toBe(0);
        expect(node.logger.at("error")).toEqual([]);
      });

      it("takes a connection from a busy pool for a part that has none", async () => {
        const { url } = await start(3);
        const [busy, opened] = [await openRooms(postgresStore({ url })), new AbortController()];
        await keepBusy(busy);

        const load = (async () => {
          while (!opened.signal.aborted) await keepBusy(busy, 1);
        })();
        const open = () => openRooms(postgresStore({ url }));
        await until(open, "the second store is open", 8_000).finally(() => opened.abort());
        await expect(load).resolves.toBeUndefined();
      });
    });

    it("still gets notifications after a reconnect, although it cannot try them", async () => {
      const { server, admin, startNode } = await startCluster();
      const url = urlAt(await bouncerWith(server, "session", "default_pool_size = 2"));
      const node = await startNode({ url });
      await openRooms(postgresStore({ url, createTables: true }));

      await admin.query(
        "select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'simurgh engine %' and query like 'call%'",
      );
      await until(() => node.happened.includes("engine_up"), "a new link");
      expect(JSON.stringify(node.lines)).not.toContain("polls for messages");
    });

    it("goes on after a change of the password, and says so once", async () => {
      const server = await startLockedPostgres();
      onTestFinished(() => server.end());
      const url = urlAt(server.port, "ada:lovelace");
      const logger = new MemoryLogger();
      const rooms = await postgresStore({ url, createTables: true }).rooms({
        ...systemParts,
        logger,
        logMs: 1_000,
      });
      onTestFinished(() => rooms.close());

      await psql(url, "alter role ada password 'byron'");
      await keepBusy(rooms);
      await until(() => logger.at("warn").length > 0, "the warning");
      await keepBusy(rooms);

      expect(logger.lines.filter(({ level }) => level === "warn")).toMatchObject([
        { fields: { reason: expect.stringContaining("password authentication failed") } },
      ]);
    });
  },
);
