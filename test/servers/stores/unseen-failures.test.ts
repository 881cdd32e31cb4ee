/** A server in its own process confirms nothing that its store has not taken, and visitors cannot fill its memory store. */

import { execFileSync } from "node:child_process";
import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client-node.js";
import { startRedis } from "../../support/brokers/brokers.js";
import { fixture, startProgram } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const redisServer = requireServer("redis-server");

async function startServer(env: NodeJS.ProcessEnv = {}) {
  const program = startProgram(process.execPath, [fixture("webhook-server.mjs")], env);
  onTestFinished(() => void program.child.kill("SIGKILL"));
  const address = `127.0.0.1:${(await program.line("port ")).slice("port ".length)}`;

  async function post(path: string): Promise<string> {
    const response = await fetch(`http://${address}${path}`, { method: "POST" });
    return `${response.status} ${await response.text()}`.trim();
  }

  function openClient() {
    const client = connect(`ws://${address}/socket`);
    onTestFinished(() => client.disconnect());
    return client;
  }
  return { program, post, openClient };
}

describe.skipIf(redisServer.missing)("while the store takes no writes", () => {
  async function setUp() {
    const redis = await startRedis(redisServer);
    onTestFinished(() => redis.end());
    const server = await startServer({ REDIS_URL: `redis://127.0.0.1:${redis.port}` });
    expect([await server.post("/call"), await server.post("/broadcast")]).toEqual(["200", "200"]);

    const limitMemory = (bytes: number) =>
      execFileSync("redis-cli", ["-p", String(redis.port), "config", "set", "maxmemory", String(bytes)]);
    return { ...server, redis, limitMemory };
  }

  it("an awaited call fails, and the push of an ignored one is retried", async () => {
    const { post, openClient, redis, program } = await setUp();
    const account = openClient().channel("account:1");
    await account.join();

    redis.freeze();
    const pushed = account.push("credit_unawaited", {});
    expect(await post("/call")).toBe("503 room_unavailable");
    await until(() => program.stderr.includes("nobody awaits it"), "the push's call has failed");

    redis.thaw();
    await pushed;
    // The webhook's call may have committed too.
    expect([2, 3]).toContain(Object(account.state).cents);
    expect(program.stderr).not.toContain("crashed");
  });

  it("an awaited broadcast fails, and unawaited failures are logged", async () => {
    const { post, limitMemory, program } = await setUp();
    limitMemory(1);

    expect(await post("/broadcast")).toBe("503 history_refused");
    expect(await post("/unawaited")).toBe("200");
    await until(() => program.stderr.includes("nobody awaits it"), "the call is logged");
    expect(program.stderr).toContain("broadcast not kept");

    limitMemory(0);
    expect(await post("/broadcast")).toBe("200");
  });
});

it("visitors leave space in the memory store, and changed rooms stay", async () => {
  const { post, openClient } = await startServer();
  await post("/call");

  // The store holds about 17 of these rooms.
  for (let page = 100; page < 130; page++) {
    const client = openClient();
    await client.channel(`account:${page}`).join();
    client.disconnect();
  }

  const account = openClient().channel("account:1");
  await account.join();
  expect(await account.push("credit", {})).toEqual({ cents: 2 });
});
