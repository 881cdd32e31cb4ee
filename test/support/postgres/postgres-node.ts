/** A process with everything that crosses nodes, on PostgreSQL alone, and its user. */

import { phoenixToken } from "simurgh";
import { onTestFinished } from "vitest";
import { connect } from "../../../src/client-node.js";
import { fixture, simurgh } from "../program.js";
import { until } from "../wait.js";

const secret = "the secret of both nodes, which is long enough for tokens";

export async function startPostgresNode(url: string) {
  const args = ["node", fixture("postgres-only-app.mjs"), "--engine", "postgres", "--store", "postgres"];
  const node = simurgh(args, { DATABASE_URL: url, SIMURGH_SECRET: secret });
  onTestFinished(() => void node.child.kill("SIGKILL"));

  const port = await until(() => Number(/listens at .*:(\d+)/.exec(node.stdout)?.[1]), "the node listens");
  return { pid: node.pid, port, output: () => node.stdout + node.stderr };
}

export async function play({ port }: { port: number }, user: string) {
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
