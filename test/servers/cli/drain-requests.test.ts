import { describe, expect, it, onTestFinished } from "vitest";
import { startRedis } from "../../support/brokers/brokers.js";
import { ask, freePort } from "../../support/http.js";
import { lasting } from "../../support/lasting.js";
import { fixture, runSimurgh, simurgh } from "../../support/program.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const app = fixture("requests-app.mjs");
const redisServer = requireServer("redis-server");

async function start(command: "node" | "up", args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const port = await freePort();
  const program = simurgh([command, app, "--port", String(port), ...args], env);
  onTestFinished(async () => {
    program.child.kill(command === "up" ? "SIGTERM" : "SIGKILL");
    await program.ended;
  });
  await until(async () => (await ask(port, "/ready")).status === 200, "the node is ready", 30_000);

  return {
    port,
    program,
    log: () => program.stdout + program.stderr,
    /** Resolves when the node has the request. */
    async request(path: string) {
      const body = fetch(`http://127.0.0.1:${port}${path}`).then((response) => response.text());
      body.catch(() => {});
      await program.line(`request ${path}`);
      return { body };
    },
  };
}

describe("simurgh node after a signal", () => {
  it("answers a slow request, and cuts an endless one at --drain-timeout", async () => {
    const { program, request, log } = await start("node", ["--drain-timeout", "11"]);
    const [slow, events] = [await request("/slow"), await request("/events")];

    program.child.kill("SIGTERM");
    expect(await slow.body).toBe("done");
    await expect(events.body).rejects.toThrow();

    expect(await program.ended).toMatchObject({ code: 0 });
    expect(log().match(/WARN.*/g)).toEqual([
      expect.stringMatching(/drain ended .*requestsCut=1 .*oldest=\/events/),
    ]);
  });

  it.each(["own", ...releaseVariants("wrapped")])(
    "answers a slow request if the application's shutdown is %s",
    async (how) => {
      const { program, request } = await start("node", [], { TEST_SHUTDOWN: how });
      const { body } = await request("/slow");

      program.child.kill("SIGTERM");
      expect(await body).toBe("done");
      expect(await program.ended).toMatchObject({ code: 0 });
    },
  );

  it("stops waiting for requests at a second signal", async () => {
    const { port, program, request, log } = await start("node", ["--drain-timeout", "600"]);
    await request("/events");

    program.child.kill("SIGTERM");
    await until(() => ask(port, "/ready").then(() => false, Boolean), "the node no longer listens");
    program.child.kill("SIGTERM");
    await until(() => /drain ended .*requestsCut=1/.test(log()), "the request is cut", 20_000);
    expect(await program.ended).toMatchObject({ code: 0 });
  });

  it("takes requests for --drain-notice, whatever the code says", async () => {
    const { port, program, log } = await start("node", ["--drain-notice", "25s"], { TEST_NOTICE_MS: "0" });

    program.child.kill("SIGTERM");
    await until(() => log().includes("draining"), "the drain");
    await lasting(2_500);
    expect(await ask(port, "/ready")).toMatchObject({ status: 503 });
    expect(await ask(port, "/fast")).toMatchObject({ status: 200 });
  });
});

it("refuses a notice that takes all of the drain's time", async () => {
  const { code, stderr } = await runSimurgh(["node", app, "--drain-notice", "30"]);

  expect(code).not.toBe(0);
  expect(stderr).toContain("--drain-timeout includes --drain-notice, so it must be above 30 s");
});

describe.skipIf(redisServer.missing)("/ready while the engine is down", () => {
  it.each([
    ["node", ["--ready-needs-engine", "false"], {}, 200],
    ["node", [], { SIMURGH_READY_NEEDS_ENGINE: "FALSE" }, 200],
    ["node", [], {}, 503],
    ["up", ["--ready-needs-engine", "false", "--nodes", "1", "--balancer", "embedded"], {}, 200],
  ] as const)("of simurgh %s %j with %j is %i", async (command, args, env, status) => {
    const redis = await startRedis(redisServer);
    onTestFinished(() => redis.end());
    const settings = { ...env, REDIS_URL: `redis://127.0.0.1:${redis.port}` };
    const { port } = await start(command, ["--engine", "redis", ...args], settings);

    await redis.end();
    await until(async () => JSON.parse((await ask(port, "/health")).body).engine_up === false, "the outage");
    expect((await ask(port, "/ready")).status).toBe(status);
  });
});
