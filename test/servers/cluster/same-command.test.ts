import { describe, expect, onTestFinished, test } from "vitest";
import { startRedis } from "../../support/brokers/brokers.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, runSimurgh, simurgh } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const redis = requireServer("redis-server");

function startNode(app: string, args: readonly string[], env: NodeJS.ProcessEnv) {
  const node = simurgh(["node", fixture(app), ...args], env);
  onTestFinished(() => void node.child.kill("SIGKILL"));
  return node;
}

const parseLines = (output: string): unknown[] =>
  output.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line)]));

describe.skipIf(redis.missing)("two nodes with a broker, the same command and no secret", () => {
  /** Starts them one after the other. Resolves when they know each other. */
  async function startTwo(tokens: string, moreEnv: NodeJS.ProcessEnv = {}) {
    const broker = await startRedis(redis);
    onTestFinished(() => broker.end());
    const env = { REDIS_URL: `redis://127.0.0.1:${broker.port}`, TEST_TOKENS: tokens, ...moreEnv };

    const startOne = async () => {
      const port = await freePort();
      const program = startNode("token-app.mjs", ["--engine", "redis"], { ...env, PORT: `${port}` });
      await program.line("n");

      const isReady = async () => (await ask(port, "/ready")).status === 200;
      const knowsOther = async () => JSON.parse((await ask(port, "/health")).body).nodes.length === 1;
      return { program, isReady, knowsOther };
    };

    const older = await startOne();
    const newer = await startOne();
    const wasNewerReady = await newer.isReady();
    await until(older.knowsOther, "the older node knows the newer one");
    await until(newer.knowsOther, "the newer node knows the older one");
    return { older, newer, wasNewerReady };
  }

  test("have their own names, and are ready if no token depends on the secret", async () => {
    const { older, newer, wasNewerReady } = await startTwo("own secret");

    expect([wasNewerReady, await older.isReady(), await newer.isReady()]).toEqual([true, true, true]);
    expect(older.program.stderr).toMatch(/WARN.*SIMURGH_SECRET/);
    const namesOther = /redis node up node=n\w+@.* otherNodes=1|listening .* otherNodes=1/;
    for (const { program } of [older, newer])
      await until(() => namesOther.test(program.stderr), "the node says that it has found the other one");
  });

  test.each([
    ["phoenixToken", {}],
    ["jwt", {}],
    ["long poll", { SIMURGH_IDLE_PERIOD: "90" }],
  ])("are ready one at a time with %s", async (tokens, env) => {
    const { older, newer, wasNewerReady } = await startTwo(tokens, env);

    for (const { program } of [older, newer])
      await until(() => /ERROR.*SIMURGH_SECRET/.test(program.stderr), "the node names the variable");
    await until(older.isReady, "the older node is ready");
    expect([wasNewerReady, await newer.isReady()]).toEqual([false, false]);

    older.program.child.kill("SIGTERM");
    await until(newer.isReady, "the newer node takes over");
  });
});

describe("with --log-format json", () => {
  test("a node prints only JSON, and listens at the host that the application passes to listen", async () => {
    const port = await freePort();
    const env = { TEST_LISTEN: JSON.stringify({ host: "localhost", port }) };

    const node = startNode("listen-app.mjs", ["--log-format", "json"], env);
    await until(() => node.stdout.endsWith("\n"), "the node has printed a line", 40_000);

    expect(parseLines(node.stdout)).toMatchObject([
      { message: `n1@127.0.0.1 listens at http://localhost:${port}` },
    ]);
  });

  test("a fatal error is JSON", async () => {
    const { code, stderr } = await runSimurgh(["node", "missing.js", "--log-format=json"]);

    expect([code, parseLines(stderr)]).toMatchObject([1, [{ level: "error" }]]);
  });

  test("up prints only JSON, and marks the lines of its nodes", async () => {
    const { up, end } = await startFleet(["--nodes", "1", "--balancer", "embedded", "--log-format", "json"]);
    onTestFinished(end);

    await until(() => up.stdout.includes('"ready http://'), "the fleet is ready", 40_000);
    await end();

    const line = { source: "n1@127.0.0.1", level: "info", message: "room made" };
    expect(parseLines(up.stdout + up.stderr)).toContainEqual(expect.objectContaining(line));
  });
});

test("an invalid argument is repeated without its password", async () => {
  const { stderr } = await runSimurgh(["node", "--engine", "redis://:hun/ter@127.0.0.1"]);

  expect(stderr).toContain("'redis://127.0.0.1' is invalid");
});
