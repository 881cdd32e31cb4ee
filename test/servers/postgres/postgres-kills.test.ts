import pg from "pg";
import { broadcast } from "simurgh/postgres";
import { afterEach, describe, expect, test } from "vitest";
import { startNats, startRedis } from "../../support/brokers/brokers.js";
import { type Fleet, startFleet } from "../../support/fleet/fleet.js";
import { ResumingClient } from "../../support/history/resuming-client.js";
import { createDatabase, type TestDatabase } from "../../support/postgres/postgres.js";
import { Prng } from "../../support/prng.js";
import { seed } from "../../support/seed.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const brokers = { redis: requireServer("redis-server"), nats: requireServer("nats-server") };
const isMissing = [requireServer("pg_ctlcluster"), ...Object.values(brokers)].some(({ missing }) => missing);

/** For each engine. `SIMURGH_POSTGRES=long` takes ten minutes. */
const isLong = process.env.SIMURGH_POSTGRES === "long";
const [kills, nodes] = isLong ? [20, 3] : [1, 2];
const engines = ["mesh", "redis", ...(isLong ? ["nats"] : [])];
const names = ["a", "b", "c", "d", "e"];

/** The node that relays a batch at this moment. */
const relaying = `select split_part(application_name, ' ', 2) as name
  from pg_locks join pg_stat_activity using (pid)
  where locktype = 'advisory' and granted and datname = current_database()`;

describe.skipIf(isMissing)("broadcasts from PostgreSQL while nodes are killed", () => {
  const ends: (() => unknown)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });

  const random = new Prng(seed, "transactions");

  /** Commits or rolls back until `isOver`. The number of a message is the version of a row that its transaction wrote. */
  async function write({ url }: TestDatabase, isOver: () => boolean): Promise<void> {
    const client = new pg.Client(url);
    await client.connect();
    while (!isOver()) {
      await client.query("begin");
      const from = random.pick(names) ?? "a";
      const text = "update versions set n = n + 1 where name = $1 returning n";
      const { rows } = await client.query(text, [from]);
      await broadcast(client, "room:1", "new_msg", { from, n: rows[0].n });
      await client.query(random.chance(0.5) ? "commit" : "rollback");
      await client.query("select pg_sleep(random() / 100)");
    }
    await client.end();
  }

  /** Kills the node that relays, when all nodes are ready. */
  async function killRelay(fleet: Fleet, { client }: TestDatabase): Promise<void> {
    const pids = await until(async () => {
      const rows = await fleet.nodes();
      return (
        rows.length === nodes &&
        rows.every(({ ready }) => ready) &&
        new Map(rows.map(({ name, pid }) => [name, pid]))
      );
    }, "all nodes are ready");
    const pid = await until(async () => {
      const { rows } = await client.query(relaying);
      return pids.get(rows[0]?.name);
    }, "a node relays");
    process.kill(pid, "SIGKILL");
  }

  test.each(engines)(
    "loses, doubles and reorders no message with the engine %s",
    async (engine) => {
      const database = await createDatabase();
      ends.push(database.end);
      await database.client.query("create table versions (name text primary key, n int not null default 0)");
      await database.client.query("insert into versions (name) select unnest($1::text[])", [names]);
      const env: NodeJS.ProcessEnv = { DATABASE_URL: database.url };
      if (engine === "redis") {
        const broker = await startRedis(brokers.redis);
        ends.push(() => broker.end());
        env.REDIS_URL = `redis://127.0.0.1:${broker.port}`;
      } else if (engine === "nats") {
        const broker = await startNats(brokers.nats);
        ends.push(() => broker.end());
        env.NATS_URL = `nats://127.0.0.1:${broker.port}`;
      }
      const args = ["--balancer", "embedded", "--nodes", String(nodes), "--engine", engine];
      const fleet = await startFleet(args, "postgres-app.mjs", undefined, env);
      ends.push(() => fleet.end());
      await fleet.up.line("ready ");
      const clients = ["1", "2", "3"].map((name) => new ResumingClient(name, fleet.port));
      ends.push(() => clients.map((client) => client.end()));
      await until(() => clients.every(({ isJoined }) => isJoined), "all clients have joined");

      let isOver = false;
      const writers = Promise.all(Array.from({ length: 10 }, () => write(database, () => isOver)));
      ends.push(() => {
        isOver = true;
        return writers;
      });
      for (let killed = 0; killed < kills; killed++) await killRelay(fleet, database);
      isOver = true;
      await writers;

      const { rows } = await database.client.query("select name, n from versions");
      const versions = new Map<string, number>(rows.map(({ name, n }) => [name, n]));
      const hasLast = (client: ResumingClient) =>
        names.every((name) => client.numbersOf(name).at(-1) === versions.get(name));
      await until(() => clients.every(hasLast), "the last messages").catch(() => {});
      if (isLong) console.log(`${engine}: each client received ${clients[0]?.received.length} messages`);
      for (const client of clients) {
        expect(client.received).not.toContain("told");
        for (const [name, n] of versions)
          expect(client.numbersOf(name)).toEqual(Array.from({ length: n }, (_, at) => at + 1));
      }
    },
    60_000 + 30_000 * kills,
  );
});
