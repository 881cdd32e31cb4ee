/** Nothing starts with a secret that others could guess, and what ran with one can move to a longer one. */
import { once } from "node:events";
import { createServer } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client-node.js";
import { NEW, OLD, startSecretFleet, testFolder } from "../../support/fleet/secret-fleet.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, main, type Program, runSimurgh, startProgram } from "../../support/program.js";
import { lastRelease, loadRelease, moduleOf } from "../../support/releases/releases.js";
import { type RunningServer, storesWithServers } from "../../support/stores/store-servers.js";
import { until } from "../../support/wait.js";

const SHORT = "fifteen-bytes-1";
const REFUSAL = /SIMURGH_SECRET is shorter than 16 bytes.*forge tokens.*openssl rand/;
const app = fixture("secret-app.mjs");

function start(args: readonly string[], env: NodeJS.ProcessEnv): Program {
  const program = startProgram(process.execPath, args, { SIMURGH_STORE_FOLDER: testFolder(), ...env });
  onTestFinished(async () => {
    program.child.kill("SIGTERM");
    await program.ended;
  });
  return program;
}

/** A program that listened before it checked the secret would complain about this port. It also stands in for the brokers. */
async function takenPort(): Promise<string> {
  const port = await freePort();
  const server = createServer((client) => client.destroy()).listen(port, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return String(port);
}

async function expectRefusal(program: Program): Promise<void> {
  await until(() => program.child.exitCode !== null, "the program exits");

  expect((await program.ended).code).toBe(1);
  expect(program.stderr).toMatch(REFUSAL);
  expect(program.stdout + program.stderr).not.toContain(SHORT);
}

describe("a short secret stops", () => {
  it.each([
    ["node", SHORT],
    ["node", "1"],
    ["node", " "],
    ["node", "ü".repeat(7)],
    ["node --host 127.0.0.1 --store files", SHORT],
    ["node --mesh-port 0", SHORT],
    ["node --engine postgres", SHORT],
    ["node --engine redis", SHORT],
    ["node --engine nats", SHORT],
    ["dev", SHORT],
    ["up --balancer embedded", SHORT],
    ["up --balancer embedded --engine redis", SHORT],
  ])("simurgh %s, with %j", async (command, secret) => {
    const port = await takenPort();
    const program = start([main, ...command.split(" "), app, "--port", port], {
      SIMURGH_SECRET: secret,
      DATABASE_URL: `postgresql://127.0.0.1:${port}`,
      REDIS_URL: `redis://127.0.0.1:${port}`,
      NATS_URL: `nats://127.0.0.1:${port}`,
    });

    await expectRefusal(program);
    expect(program.stdout).toBe("");
  });

  it("a program without the command", async () => {
    const env = { SIMURGH_SECRET: SHORT, FOLDER: testFolder(), PORT: await takenPort() };

    await expectRefusal(start([fixture("short-secret-app.mjs")], env));
  });

  it("a deploy, and the old nodes keep serving", async () => {
    const fleet = await startSecretFleet(["--nodes", "1"], { SIMURGH_SECRET: OLD });

    expect(await fleet.refusal({ SIMURGH_SECRET: SHORT })).toMatch(REFUSAL);
    expect(await fleet.refusal({ SIMURGH_SECRET: SHORT, SIMURGH_ACCEPTED_SECRETS: OLD })).toMatch(REFUSAL);
    expect(await fleet.refusal({ SIMURGH_ACCEPTED_SECRETS: SHORT })).toContain("at least 16 bytes");
    expect((await ask(fleet.port)).body).toBe(OLD);

    const listed = await runSimurgh(["nodes", "--port", String(fleet.port)], { SIMURGH_SECRET: SHORT });
    expect(listed.code).toBe(0);
  });
});

it.each(["", "ü".repeat(8)])("a node starts with the secret %j", async (secret) => {
  const node = start([main, "node", app, "--port", "0", "--drain-notice", "0.01"], {
    SIMURGH_SECRET: secret,
  });

  await node.line("n1@127.0.0.1 listens");
});

describe("in the last release", () => {
  it("no engine took a short secret", async () => {
    const { mesh, nats, postgresEngine, redis } = await loadRelease(lastRelease);
    const secret = SHORT;

    expect(() => mesh({ secret })).toThrow("16 bytes");
    expect(() => nats({ servers: "127.0.0.1", secret })).toThrow("16 bytes");
    expect(() => redis({ url: "redis://127.0.0.1", secret })).toThrow("16 bytes");
    expect(() => postgresEngine({ url: "postgresql://127.0.0.1", secret })).toThrow("16 bytes");
  });

  async function join(port: number, topic: string) {
    const client = connect(`ws://127.0.0.1:${port}/socket`);
    onTestFinished(() => client.disconnect());

    const channel = client.channel(topic);
    await channel.join();
    return channel;
  }

  // So a short secret ran only on a lone node, or beside an engine that the program had created without it.
  it.each<{ name: string; start?: () => Promise<RunningServer> }>([
    { name: "none" },
    { name: "mesh" },
    ...storesWithServers,
  ])("a short secret ran beside the engine $name, and one rolling restart replaces it", async (engine) => {
    const server = await engine.start?.();
    onTestFinished(() => server?.end());

    const program = fixture("short-secret-app.mjs");
    const shared = { ENGINE: engine.name, ADDRESS: `127.0.0.1:${server?.port}`, FOLDER: testFolder() };
    const meshPort = await freePort();

    async function startNode(args: readonly string[], env: NodeJS.ProcessEnv) {
      const port = await freePort();
      const node = start(args, { ...shared, PORT: String(port), ...env });
      await until(async () => (await ask(port, "/ready")).status === 200, "the node is ready");
      return { node, port, game: await join(port, "game") };
    }

    const old = await startNode([program], {
      NAME: "old",
      MESH_PORT: String(meshPort),
      RELEASE: moduleOf(lastRelease),
      SIMURGH_SECRET: SHORT,
    });
    await old.game.push("begin", {});
    expect(await old.game.push("score", {})).toEqual({ points: 1 });

    const next = await startNode([main, "node", program, "--drain-notice", "0.01"], {
      NAME: "new",
      PEER: `127.0.0.1:${meshPort}`,
      SIMURGH_SECRET: NEW,
    });
    expect(await next.game.push("score", {})).toEqual({ points: 2 });
    expect(await old.game.push("score", {})).toEqual({ points: 3 });

    old.node.child.kill("SIGTERM");
    await old.node.ended;
    expect(await next.game.push("score", {})).toEqual({ points: 4 });

    const ticks = () => Number(Object(next.game.state).ticks);
    const before = ticks();
    await until(() => ticks() > before + 2, "the timer fires on the new node");
  });
});
