import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { channel, socket } from "simurgh";
import { broadcast, postgres } from "simurgh/postgres";
import { afterEach, describe, expect, it } from "vitest";
import { useEndpoints } from "../../support/channels/endpoints.js";
import { useOfficialClients } from "../../support/chat/chat-client.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { Follower } from "../../support/history/follower.js";
import { ResumingClient } from "../../support/history/resuming-client.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import {
  copyServer,
  createDatabase,
  type PostgresServer,
  startPostgres,
  type TestDatabase,
  urlOf,
} from "../../support/postgres/postgres.js";
import { isRunning } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const room = channel<{ new_msg: { n: number } }>()
  .history("new_msg")
  .join(() => {});
const app = socket().channel("room:*", room);

const { missing } = requireServer("pg_ctlcluster");
/** All tests take about a minute: `SIMURGH_POSTGRES=long`. */
const isLong = process.env.SIMURGH_POSTGRES === "long";

const pgbouncer = requireServer("pgbouncer");

describe.skipIf(missing)("broadcasts from PostgreSQL during failures", () => {
  const start = useEndpoints();
  const connect = useOfficialClients();
  const ends: (() => unknown)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });

  const serve = async (url: string) => {
    const lines: unknown[] = [];
    const write = (message: string, fields?: object) => void lines.push({ message, ...fields });
    const logger = { debug: () => {}, info: write, warn: write, error: write };
    const { endpoint, port } = await start({
      sockets: { "/socket": app },
      outbox: postgres({ url }),
      logger,
    });
    const { received } = await new Follower(await connect(port)).join();
    return { endpoint, received, lines };
  };
  const startServer = async (more?: readonly string[]) => {
    const server = await startPostgres(more);
    ends.push(() => server.end());
    return server;
  };
  const send = ({ client }: Pick<TestDatabase, "client">, n: number) =>
    broadcast(client, "room:1", "new_msg", { n });

  it("loses nothing when PostgreSQL crashes", async () => {
    const crashes = isLong ? 5 : 1;
    const server = await startServer(["fsync=on", "synchronous_commit=on"]);
    const { client, url } = await createDatabase(server);
    const { received, lines } = await serve(url);
    await send({ client }, 0);
    await client.end();
    for (let n = 1; n <= crashes; n++) {
      const { default: pg } = await import("pg");
      const next = new pg.Client(url);
      next.on("error", () => {});
      await next.connect();
      await send({ client: next }, n);
      await server.stop("immediate");
      await server.start();
    }
    await until(() => received.length > crashes, "all messages");
    expect(received).toEqual(Array.from({ length: crashes + 1 }, (_, n) => n));
    await until(() => JSON.stringify(lines).includes("outbox relayed again"), "the log line");
  });

  if (!isLong) return;

  it("continues on the new primary server after a failover", async () => {
    const primary = await startServer([
      "wal_level=replica",
      "synchronous_standby_names=*",
      "synchronous_commit=on",
    ]);
    const address = join(mkdtempSync(join(tmpdir(), "simurgh-primary-")), "primary");
    ends.push(() => rmSync(join(address, ".."), { recursive: true }));
    const pointTo = ({ folder }: PostgresServer) => {
      rmSync(address, { force: true });
      symlinkSync(folder, address);
    };
    const standby = await copyServer(primary);
    ends.push(() => standby.end());
    const database = await createDatabase(primary);
    const name = new URL(database.url).pathname.slice(1);
    // The address leads to the standby first, as a stale DNS record can.
    pointTo(standby);
    const { received, lines } = await serve(urlOf(address, name));
    await send(database, 1);
    const isReported = () => JSON.stringify(lines).includes("connect to the primary server");
    await until(isReported, "the relay reports the standby");
    await primary.stop("immediate");
    await standby.promote();
    await until(() => received.length === 1, "the message that was replicated");
    const { default: pg } = await import("pg");
    const client = new pg.Client(urlOf(address, name));
    await client.connect();
    await client.query("set synchronous_commit = local");
    await send({ client }, 2);
    await until(() => received.length === 2, "a new message");
    await client.end();
    expect(received).toEqual([1, 2]);
  });

  it("sends an outbox of 100,000 messages in order, and counts them", async () => {
    const database = await createDatabase();
    ends.push(database.end);
    const text =
      "select count(simurgh.broadcast('room:1', 'new_msg', jsonb_build_object('n', n))) from generate_series(1, 100000) n";
    await database.client.query(text);
    const startMs = performance.now();
    const { endpoint, received } = await serve(database.url);
    await until(() => received.at(-1) === 100_000, "the last message", 120_000);
    console.log(`100,000 messages took ${Math.round(performance.now() - startMs)} ms`);
    const first = Number(received[0]);
    // The client joined while the messages were sent.
    expect(received).toEqual(Array.from({ length: 100_001 - first }, (_, at) => at + first));
    expect(endpoint.stats().connections).toBe(1);
  });

  it("continues within seconds when the node that relays is suspended", async () => {
    const database = await createDatabase();
    ends.push(database.end);
    const env = { DATABASE_URL: database.url };
    const fleet = await startFleet(
      ["--balancer", "embedded", "--nodes", "3"],
      "postgres-app.mjs",
      undefined,
      env,
    );
    ends.push(() => fleet.end());
    await fleet.up.line("ready ");
    const client = new ResumingClient("c", fleet.port);
    ends.push(() => client.end());
    await until(() => client.isJoined, "the client has joined");
    let n = 0;
    let isOver = false;
    const write = async () => {
      while (!isOver) {
        await broadcast(database.client, "room:1", "new_msg", { from: "w", n: ++n });
        await database.client.query("select pg_sleep(0.002)");
      }
    };
    const written = write();
    const pid = await until(async () => {
      const { rows } = await database.client.query(`select split_part(application_name, ' ', 2) as name
        from pg_locks join pg_stat_activity using (pid) where locktype = 'advisory' and datname = current_database()`);
      return (await fleet.nodes()).find(({ name }) => name === rows[0]?.name)?.pid;
    }, "a node relays");
    process.kill(pid, "SIGSTOP");
    // The fleet replaces it, or stops without it.
    ends.push(() => isRunning(pid) && process.kill(pid, "SIGKILL"));
    const count = n;
    await until(() => client.numbersOf("w").includes(count + 100), "messages without this node", 20_000);
    isOver = true;
    await written;
    await until(() => client.numbersOf("w").at(-1) === n, "the last message");
    expect(client.numbersOf("w")).toEqual(Array.from({ length: n }, (_, at) => at + 1));
  });

  it.skipIf(pgbouncer.missing)("works through PgBouncer in transaction mode", async () => {
    const server = await startServer();
    const database = await createDatabase(server);
    const { port, end } = await startPgBouncer(pgbouncer, server);
    ends.push(end);
    const url = `${database.url}&port=${port}`;
    const { default: pg } = await import("pg");
    const client = new pg.Client(url);
    await client.connect();
    const { received } = await serve(url);
    for (let n = 0; n < 50; n++) {
      await client.query("begin");
      await send({ client }, n);
      await client.query(n % 2 === 0 ? "commit" : "rollback");
    }
    await until(() => received.length === 25, "the committed messages");
    expect(received).toEqual(Array.from({ length: 25 }, (_, at) => 2 * at));
    await client.end();
    await database.client.end();
  });
});
