/** Runs `deploy/rolling-deploy.sh` on real containers, while clients chat and load the page. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { startRequests } from "../support/deployment/chat-requests.js";
import { ask, freePort } from "../support/http.js";
import { fixture, type Program, startProgram } from "../support/program.js";
import { until } from "../support/wait.js";

const TABS = 30;
/** HAProxy keeps the address of a removed node for 10 s, so the load continues for longer than that. */
const OBSOLETE_MS = 12_000;

const port = await freePort();
const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
const changes = join(folder, "changes.json");
const project = `simurgh-test-${process.pid}`;
const options = ["--project-name", project, "--file", "deploy/docker-compose.yml", "--file", changes];
const env = {
  PORT: `127.0.0.1:${port}`,
  SIMURGH_SECRET: "the secret of all nodes",
  POSTGRES_PASSWORD: "the password of the store",
};

/** Overrides settings of the service `node`. The test has its own image, and leaves that of the demo alone. */
function changeNodes(settings: object) {
  writeFileSync(changes, JSON.stringify({ services: { node: { image: "simurgh-test", ...settings } } }));
}

async function docker(...args: string[]) {
  const program = startProgram("docker", args, env);
  expect((await program.ended).code, program.stderr).toBe(0);
  return program.stdout;
}

const compose = (...args: string[]) => docker("compose", ...options, ...args);
const nodes = async () => (await compose("ps", "--all", "--quiet", "node")).trim().split("\n").toSorted();

/** Runs the script under load, and expects that no client notices. */
async function deployUnderLoad(
  variables: NodeJS.ProcessEnv = {},
  during?: (script: Program) => Promise<void>,
) {
  const tabs = startProgram(process.execPath, [
    fixture("chat-tabs.mjs"),
    `ws://127.0.0.1:${port}/socket`,
    String(TABS),
  ]);
  onTestFinished(() => void tabs.child.kill("SIGKILL"));
  await tabs.line("joined ");

  const requests = startRequests(port);
  onTestFinished(async () => void (await requests.stop()));

  const script = startProgram("deploy/rolling-deploy.sh", options, { ...env, ...variables });
  await during?.(script);
  await script.ended;
  const outcomes = await requests.stop(OBSOLETE_MS);

  tabs.child.kill("SIGTERM");
  expect(await tabs.line("result ")).toBe("result every tab has every message, once and in the same order");
  expect(outcomes).toEqual({ 200: expect.any(Number) });
  console.log(`${outcomes[200]} requests; messages ${await tabs.line("sent ")}`);

  return { code: (await script.ended).code, stderr: script.stderr };
}

beforeAll(async () => {
  changeNodes({});
  await compose("up", "--build", "--wait");
  const isServed = () =>
    ask(port, "/").then(
      ({ status }) => status === 200,
      () => false,
    );
  await until(isServed, "HAProxy has found a node", 30_000);
});

afterAll(async () => {
  await compose("down", "--volumes");
  rmSync(folder, { recursive: true });
});

it.each(["second", "third"])("replaces all nodes with the %s release", async (release) => {
  const old = await nodes();
  changeNodes({ environment: { RELEASE: release } });

  const { code, stderr } = await deployUnderLoad();

  expect(code, stderr).toBe(0);
  const running = await nodes();
  expect(running).toHaveLength(3);
  for (const node of running) {
    expect(old).not.toContain(node);
    expect(await docker("exec", node, "printenv", "RELEASE")).toBe(`${release}\n`);
  }
});

it.each([
  ["crash", { command: ["./missing.js"] }, "a new node has crashed"],
  [
    "never get ready",
    { environment: { DATABASE_URL: "postgresql://store:1/none" } },
    "isn't ready after 15 s",
  ],
])("keeps the old nodes if the new ones %s", async (_, settings, reason) => {
  const old = await nodes();
  changeNodes(settings);

  const result = await deployUnderLoad({ READY_TIMEOUT: "15" });

  expect(result).toEqual({ code: 1, stderr: expect.stringContaining(reason) });
  expect(await nodes()).toEqual(old);
});

it("keeps the old nodes if it's interrupted twice while the new ones settle", async () => {
  const old = await nodes();
  changeNodes({});

  const { stderr } = await deployUnderLoad({}, async (script) => {
    await until(() => script.stdout.includes("the new nodes are ready"), "the new nodes are ready", 300_000);
    script.child.kill("SIGTERM");
    await until(() => script.stderr.includes("rolling back"), "the rollback begins", 30_000);
    script.child.kill("SIGTERM");
  });

  expect(stderr).toContain("the old nodes are still running");
  expect(await nodes()).toEqual(old);
});

it("finishes the rollback however often Ctrl-C is pressed", async () => {
  const old = await nodes();
  // A terminal sends Ctrl-C to the whole process group.
  const script = startProgram("setsid", ["deploy/rolling-deploy.sh", ...options], env);
  await until(() => script.stdout.includes("starting new node 3"), "two new nodes are ready", 300_000);

  const pressing = setInterval(() => process.kill(-script.pid, "SIGINT"), 100);
  script.child.once("exit", () => clearInterval(pressing));
  await script.ended;

  expect(script.stderr).toContain("the old nodes are still running");
  expect(await nodes()).toEqual(old);
});

it("leaves the nodes alone if another deploy has replaced them during its build", async () => {
  const slow = startProgram("deploy/rolling-deploy.sh", options, env);
  await slow.line("replacing");
  slow.child.kill("SIGSTOP");
  onTestFinished(() => void slow.child.kill("SIGKILL"));
  const other = startProgram("deploy/rolling-deploy.sh", options, env);
  expect((await other.ended).code, other.stderr).toBe(0);
  const deployed = await nodes();

  slow.child.kill("SIGCONT");

  expect((await slow.ended).code).toBe(1);
  expect(await nodes()).toEqual(deployed);
  expect(slow.stderr).toContain("is another deploy running?");
});

it("changes the secret in three deploys", async () => {
  const [oldSecret, newSecret] = [env.SIMURGH_SECRET, "the new secret of all nodes"];

  for (const variables of [
    { SIMURGH_SECRET: oldSecret, SIMURGH_ACCEPTED_SECRETS: newSecret },
    { SIMURGH_SECRET: newSecret, SIMURGH_ACCEPTED_SECRETS: oldSecret },
    { SIMURGH_SECRET: newSecret },
  ]) {
    const { code, stderr } = await deployUnderLoad(variables);
    expect(code, stderr).toBe(0);
  }
  env.SIMURGH_SECRET = newSecret;

  for (const node of await nodes()) {
    expect(await docker("exec", node, "printenv", "SIMURGH_SECRET")).toBe(`${newSecret}\n`);
  }
});

it("leaves a one-off container alone, such as that of a backup", async () => {
  let backup: Promise<string> | undefined;

  const { code, stderr } = await deployUnderLoad({}, async (script) => {
    await until(() => script.stdout.includes("starting new node 1"), "the deploy has begun", 300_000);
    const program = 'setTimeout(() => console.log("done"), 25_000)';
    backup = compose("run", "--rm", "--no-deps", "-T", "--entrypoint", "node", "node", "--eval", program);
  });

  expect(code, stderr).toBe(0);
  expect(await backup).toContain("done");
});

it("fails, and keeps the old containers, if a new node dies during the drain", async () => {
  const old = await nodes();
  const script = startProgram("deploy/rolling-deploy.sh", options, env);
  await until(() => script.stdout.includes("the new nodes are ready"), "the new nodes are ready", 300_000);
  const [newNode = ""] = (await nodes()).filter((node) => !old.includes(node));

  await script.line("draining");
  await docker("kill", newNode);

  expect((await script.ended).code).toBe(1);
  expect(script.stderr).toContain("docker start");
  expect(await nodes()).toEqual(expect.arrayContaining(old));
});
