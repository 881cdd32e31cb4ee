import { installSql } from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { urlAt } from "../../support/postgres/postgres-broker.js";
import { startCluster } from "../../support/postgres/postgres-cluster.js";
import { play, startPostgresNode } from "../../support/postgres/postgres-node.js";
import { requireServer } from "../../support/servers.js";
import { startPolling } from "../../support/transports/poll-client.js";
import { until } from "../../support/wait.js";

const pgbouncer = requireServer("pgbouncer");

describe.skipIf(requireServer("pg_ctlcluster").missing || pgbouncer.missing)(
  "two nodes with only PostgreSQL",
  () => {
    it.each(["four connections each", "PgBouncer"])(
      "have all features of a cluster with %s",
      async (setUp) => {
        const { server, admin } = await startCluster(["fsync=on", "synchronous_commit=on"]);
        await admin.query(installSql());

        async function urlFor(role: string): Promise<string> {
          if (setUp === "PgBouncer") {
            const { port, end } = await startPgBouncer(pgbouncer, server);
            onTestFinished(end);
            return urlAt(port);
          }

          await admin.query(`create role ${role} login connection limit 4 in role postgres`);
          return urlAt(server.port, role);
        }
        const [first, second] = [
          await startPostgresNode(await urlFor("first")),
          await startPostgresNode(await urlFor("second")),
        ];
        const [ada, bob] = [await play(first, "ada"), await play(second, "bob")];
        const present = async () => String(Object(await ada.game.push("who", {})).users);

        await Promise.all([ada, bob, ada, bob].map(({ game }) => game.push("count", {})));
        await until(() => [ada, bob].every(({ game }) => Object(game.state).count === 4), "one room");
        await until(async () => (await present()) === "ada,bob", "one presence list");

        await ada.game.push("say", { text: "from a client" });
        await admin.query(`select simurgh.broadcast('game:1', 'said', '{"text": "from a transaction"}')`);
        await until(() => ada.heard.length + bob.heard.length === 4, "the broadcasts");
        const late = await play(second, "bob");
        await until(() => late.heard.length === 2, "the history");
        expect(late.heard).toEqual(["from a client", "from a transaction"]);

        const poller = await startPolling(first.port);
        await poller.post(["1", "1", "lobby", "phx_join", {}], second.port);
        expect(await poller.messages(second.port)).toEqual([
          ["1", "1", "lobby", "phx_reply", { status: "ok", response: { pid: first.pid } }],
        ]);

        await ada.game.push("ban", { user: "bob" });
        await until(async () => (await present()) === "ada", "the other node has closed the connections");
      },
    );
  },
);
