import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import * as current from "../../../src/index.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { freePort } from "../../support/http.js";
import { createDatabase, pgDump } from "../../support/postgres/postgres.js";
import { fixture, main, runSimurgh, startProgram } from "../../support/program.js";
import { lastRelease, loadRelease } from "../../support/releases/releases.js";
import { releaseVariants } from "../../support/rounds.js";
import { until } from "../../support/wait.js";

let folder = "";

beforeEach(() => {
  const made = mkdtempSync(join(tmpdir(), "simurgh-setups-"));
  folder = made;
  onTestFinished(() => rmSync(made, { recursive: true, force: true }));
});

function run(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const program = startProgram(process.execPath, args, env, folder);
  const output = () => program.stdout + program.stderr;
  const kill = async () => {
    program.child.kill("SIGKILL");
    await program.ended;
    return output();
  };

  onTestFinished(async () => void (await kill()));
  return { program, output, kill };
}

async function startNode(env: NodeJS.ProcessEnv, app = "task-app.mjs") {
  const node = run([main, "node", fixture(app), "--host", "127.0.0.1", "--port", "0"], env);
  const url = (await node.program.line("n1@127.0.0.1 listens")).split(" ").at(-1);

  return {
    ...node,
    begin: async (room: number) => expect(await (await fetch(`${url}/${room}`)).text()).toBe("ok"),
    tasks: () => node.output().split("task of").length - 1,
  };
}

const logOfStart = async (env: NodeJS.ProcessEnv, app?: string) => (await startNode(env, app)).kill();

async function onPostgres() {
  const database = await createDatabase();
  onTestFinished(() => database.end());
  return { SIMURGH_STORE: "postgres", DATABASE_URL: database.url };
}

describe("a start warns", () => {
  it("about the folder of an earlier store, if that has rooms", async () => {
    const postgres = await onPostgres();
    const earlier = await startNode({ SIMURGH_STORE: "files" });
    expect(await logOfStart(postgres)).not.toContain("folder");

    await earlier.begin(1);
    expect(await logOfStart(postgres)).toMatch(/a folder has rooms.*import rooms.jsonl --store postgres/);
  });
});

describe("simurgh up", () => {
  async function startUp() {
    const fleet = await startFleet(["--nodes", "1", "--balancer", "embedded"], "task-app.mjs", undefined, {
      SIMURGH_STORE_FOLDER: folder,
    });
    onTestFinished(() => fleet.end());
    await fleet.up.line("ready");
    return fleet;
  }

  it("refuses a deploy with another store, and says how to move the rooms", async () => {
    const { port } = await startUp();
    const deploy = (store: string) =>
      runSimurgh(["deploy", "--port", String(port)], { SIMURGH_STORE: store });

    expect(await deploy("postgres")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("rooms export --store files"),
    });
    expect(await deploy("Files")).toMatchObject({ code: 0 });
  });

  it("is the same cluster after a crash, although it makes a new secret", async () => {
    const crashed = await startUp();
    for (const pid of crashed.processes().reverse()) process.kill(pid, "SIGKILL");

    const { up, port } = await startUp();
    await fetch(`http://127.0.0.1:${port}/1`);
    await until(() => up.stdout.includes("task of"), "the task has run");
    expect(up.stdout + up.stderr).not.toContain("another cluster");
  });
});

it.each([
  ["a new secret", "the secret of production", "the new secret of production"],
  ...releaseVariants(["a secret that the first lacks", "", "the secret of production"]),
] as const)(
  "a later cluster on PostgreSQL with %s runs no task until the first stops",
  async (_name, ofFirst, ofLater) => {
    const postgres = await onPostgres();
    const first = await startNode({ ...postgres, SIMURGH_SECRET: ofFirst });
    const later = await startNode({
      ...postgres,
      SIMURGH_SECRET: ofLater,
      SIMURGH_ACCEPTED_SECRETS: ofFirst,
    });

    for (let room = 0; room < 60; room++) await first.begin(room);
    await until(() => first.tasks() + later.tasks() >= 60, "all tasks have run");
    expect(later.tasks()).toBe(0);

    first.program.child.kill("SIGTERM");
    await first.program.ended;
    await later.begin(60);
    await until(() => later.tasks() > 0, "the later cluster has taken over");
  },
);

it("a cluster runs its tasks at once in a backup that was made while it ran", async () => {
  const env = { SIMURGH_STORE: "files", SIMURGH_SECRET: "the secret of production" };
  await (await startNode({ ...env, SIMURGH_STORE_FOLDER: "first" })).kill();
  cpSync(join(folder, "first"), join(folder, "restored"), { recursive: true });

  const node = await startNode({ ...env, SIMURGH_STORE_FOLDER: "restored" });
  await node.begin(1);
  await until(() => node.tasks() > 0, "the task has run");
  expect(node.output()).not.toContain("another cluster");
});

it("simurgh restored fails for a mistyped schema, and does not create it", async () => {
  const postgres = await onPostgres();

  const result = await runSimurgh(["restored", "--schema", "mistyped"], postgres);

  expect(result).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining("simurgh postgres") });
  expect(await pgDump(postgres.DATABASE_URL)).not.toContain("mistyped");
});

it("a node of the last release goes on serving rooms beside a younger node with another store", async () => {
  const start = async (
    { channel, createEndpoint, mesh, socket }: typeof current,
    port: number,
    peers: string[],
  ) => {
    const room = channel()
      .state(() => ({}))
      .join(() => {})
      .action("ping", () => {});
    const pubsub = mesh({ secret: "the secret of the cluster", listen: { host: "127.0.0.1", port }, peers });
    const endpoint = createEndpoint({
      sockets: { "/socket": socket().channel("room:*", room) },
      pubsub,
      logger: false,
    });

    onTestFinished(() => endpoint.stop());
    const { healthPort } = await endpoint.listen({ host: "127.0.0.1", port: 0, healthPort: 0 });
    const serves = () =>
      endpoint
        .room("room:1")
        .call("ping")
        .then(
          ({ status }) => status === "ok",
          () => false,
        );
    return { serves, readiness: async () => (await fetch(`http://127.0.0.1:${healthPort}/ready`)).status };
  };

  const port = await freePort();
  const older = await start(await loadRelease(lastRelease), port, []);
  const younger = await start(current, 0, [`127.0.0.1:${port}`]);

  await until(async () => !(await younger.serves()), "the nodes have met");
  await until(async () => (await younger.readiness()) === 503, "the younger node is not ready");
  await until(older.serves, "the older node serves rooms");
});
