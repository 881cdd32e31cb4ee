import { phoenixToken } from "simurgh";
import { installSql } from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/client-node.js";
import { startPgBouncer } from "../support/pgbouncer.js";
import { startPolling } from "../support/poll-client.js";
import { urlAt } from "../support/postgres-broker.js";
import { startCluster } from "../support/postgres-cluster.js";
import { fixture, simurgh } from "../support/program.js";
import { requireServer } from "../support/servers.js";
import { until } from "../support/wait.js";

const pgbouncer = requireServer("pgbouncer");
const secret = "the secret of both nodes, which is long enough for tokens";

async function startNode(url: string) {
  const args = ["node", fixture("postgres-only-app.mjs"), "--engine", "postgres", "--store", "postgres"];
  const node = simurgh(args, { DATABASE_URL: url, SIMURGH_SECRET: secret });
  onTestFinished(() => void node.child.kill("SIGKILL"));

  const port = await until(() => Number(/listens at .*:(\d+)/.exec(node.stdout)?.[1]), "the node listens");
  return { pid: node.pid, port };
}

async function play({ port }: { port: number }, user: string) {
  // With a new token, a revoked user could return before anybody has seen them leave.
  const token = phoenixToken({ secret, salt: "user" }).sign(user);
  const client = connect(`ws://127.0.0.1:${port}/players`, { token: () => token });
  onTestFinished(() => client.disconnect());

  const game = client.channel("game:1");
  const heard: unknown[] = [];
  game.on("said", (payload) => void heard.push(Object(payload).text));
  await game.join({ since: "-10" });
  return { game, heard };
}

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
          await startNode(await urlFor("first")),
          await startNode(await urlFor("second")),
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
