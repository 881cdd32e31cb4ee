import type pg from "pg";
import { broadcast } from "simurgh/postgres";
import { redis } from "simurgh/redis";
import { beforeAll, describe, expect, it } from "vitest";
import { startRedis } from "../../support/brokers/brokers.js";
import { useOutboxNodes } from "../../support/postgres/outbox-nodes.js";
import { type PostgresServer, startPostgres } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const redisServer = requireServer("redis-server");

const send = (client: pg.Client, n: number, event = "new_msg") => broadcast(client, "room:1", event, { n });
const write = "update counters set n = n + 1";

describe.skipIf(requireServer("pg_ctlcluster").missing || redisServer.missing)(
  "the order of the outbox",
  () => {
    const { ends, newDatabase, newSession, startNode } = useOutboxNodes();
    let server: PostgresServer;
    beforeAll(async () => {
      const own = await startPostgres(["max_prepared_transactions=2"]);
      server = own;
      return own.end;
    });

    /** Two sessions of a database with one row that both can write. */
    async function twoWriters() {
      const { url, client: first } = await newDatabase(server);
      await first.query("create table counters (n int); insert into counters values (0)");
      return { url, first, second: await newSession(url) };
    }

    it("holds between kept and other events of a topic, on each node", async () => {
      const { url, client } = await newDatabase(server);
      const broker = await startRedis(redisServer);
      ends.push(() => broker.end());
      const start = (name: string) =>
        startNode(url, { name, pubsub: redis({ url: `redis://127.0.0.1:${broker.port}` }) });
      const nodes = [await start("a"), await start("b")];
      const numbers = Array.from({ length: 40 }, (_, n) => n);

      await client.query("begin");
      for (const n of numbers) await send(client, n, n % 2 === 0 ? "new_msg" : "typing");
      await client.query("commit");

      for (const node of nodes) {
        await until(() => node.received.length === numbers.length, "all messages");
        expect(node.numbers()).toEqual(numbers);
      }
    });

    it("does not make history replay or count the other events", async () => {
      const { url, client } = await newDatabase(server);
      const { endpoint, received } = await startNode(url);
      const { position } = await endpoint.history("room:1");
      for (const n of [0, 1, 2, 3, 4, 5]) await send(client, n, n % 2 === 0 ? "new_msg" : "typing");
      await until(() => received.length === 6, "all messages");

      const replayed = async (since: string) =>
        (await endpoint.history("room:1", since)).messages.map(({ payload }) => payload);
      expect(await replayed(position)).toEqual([{ n: 0 }, { n: 2 }, { n: 4 }]);
      expect(await replayed("-2")).toEqual([{ n: 2 }, { n: 4 }]);
      expect(await replayed("-9")).toEqual([{ n: 0 }, { n: 2 }, { n: 4 }]);
    });

    it("holds if a commit takes many seconds, while other messages pass it", async () => {
      const { url, first, second } = await twoWriters();
      const node = await startNode(url);
      await first.query(`begin; ${write}`);
      await send(first, 1);
      await first.query("prepare transaction 'slow'");

      for (let passed = 0; passed < 80; passed++) {
        await broadcast(first, "room:2", "new_msg", {});
        await first.query("select pg_sleep(0.1)");
      }
      const waiting = second.query(`${write}; select simurgh.broadcast('room:1', 'new_msg', '{"n": 2}')`);
      await first.query("commit prepared 'slow'");
      await waiting;

      await until(() => node.received.length === 2, "both messages");
      expect(node.numbers()).toEqual([1, 2]);
    });

    it.each([
      "set constraints all immediate",
      "set local session_replication_role = replica",
      "savepoint inner_work",
    ])("is that of the commits after `%s`", async (statement) => {
      const { url, first, second } = await twoWriters();
      await second.query(`begin; ${statement}`);
      await send(second, 2);

      await first.query(`begin; ${statement}; ${write}`);
      await send(first, 1);
      await first.query("commit");
      await second.query(`${write}; commit`);

      const node = await startNode(url);
      await until(() => node.received.length === 2, "both messages");
      expect(node.numbers()).toEqual([1, 2]);
      expect(node.lines.join()).not.toContain("sent late");
    });

    it.each(["read committed", "repeatable read", "serializable"])(
      "leaves out what was rolled back to a savepoint, with the default isolation %s",
      async (level) => {
        const { url, client } = await newDatabase(server);
        await client.query(
          `alter database ${client.database} set default_transaction_isolation = '${level}'`,
        );
        const [node, writer] = [await startNode(url), await newSession(url)];

        await writer.query("begin");
        await send(writer, 1);
        await writer.query("savepoint undone");
        await send(writer, 99);
        await writer.query("set constraints all immediate; rollback to undone");
        await send(writer, 2);
        await writer.query("commit");

        await until(() => node.numbers().includes(2), "the last message");
        expect(node.numbers()).toEqual([1, 2]);
      },
    );

    it.each(["initially immediate", "initially deferred"])(
      "holds for broadcasts of a trigger that is %s",
      async (timing) => {
        const { url, client } = await newDatabase(server);
        const node = await startNode(url);
        await client.query(`create table messages (n int);
      create function announce() returns trigger language plpgsql as $$
      begin
        perform simurgh.broadcast('room:1', 'new_msg', to_jsonb(new));
        return null;
      end $$;
      create constraint trigger announce after insert on messages deferrable ${timing} for each row execute function announce()`);

        await client.query("insert into messages values (1), (2), (3)");

        await until(() => node.received.length === 3, "all messages");
        expect(node.numbers()).toEqual([1, 2, 3]);
        expect(node.lines.join()).not.toContain("sent late");
      },
    );

    it("is given up with a warning for rows that were written without the trigger", async () => {
      const { url, client } = await newDatabase(server);
      const node = await startNode(url);

      await client.query("alter table simurgh.outbox disable trigger all");
      for (const n of [1, 2]) await send(client, n);

      await until(() => node.received.length === 2, "both messages");
      expect(node.numbers()).toEqual([1, 2]);
      await node.untilLogged("sent late");
    });
  },
);
