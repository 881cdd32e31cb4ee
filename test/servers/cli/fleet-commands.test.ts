import { describe, expect, test } from "vitest";
import { requestFleet } from "../../../src/cli/control/client.js";
import type { NodeRow } from "../../../src/cli/control/messages.js";
import { rowsOf, useFleets } from "../../support/fleet/elastic-cases.js";
import { startFleet, useFleet } from "../../support/fleet/fleet.js";
import { fixture, runSimurgh, simurgh } from "../../support/program.js";
import { until } from "../../support/wait.js";

const [n1, n2, n3] = ["n1@127.0.0.1", "n2@127.0.0.1", "n3@127.0.0.1"];
const deploy = {
  command: "deploy",
  app: undefined,
  startMsMax: 30_000,
  settleMs: 0,
  limitMs: 30_000,
} as const;
const drain = (port: number, name = n2) =>
  requestFleet(port, { command: "drain", name, limitMs: 30_000, force: false });
const untilDraining = (port: number) =>
  until(
    async () => (await rowsOf(port)).some(({ stage }) => stage === "draining"),
    "a node is draining",
    40_000,
  );
const row = async (port: number, name = n2): Promise<NodeRow | undefined> =>
  (await rowsOf(port)).find((one) => one.name === name);

describe("commands for a fleet whose drains take long", () => {
  const { connectClients } = useFleets();
  const start = useFleet(["--balancer", "embedded"], "fleet-app.mjs", { TEST_NOTICE_MS: "60000" });

  test("drain --cancel keeps the node and its clients", async () => {
    const { port, up } = await start();
    const clients = await connectClients(port, 6);
    const cancelled = await runSimurgh(["drain", n2, "--cancel", "--port", String(port)]);
    expect(cancelled.code).toBe(1);
    expect(cancelled.stderr).toContain(`drain_failed: ${n2} is not draining`);
    const draining = simurgh(["drain", n2, "--port", String(port)]);
    await draining.line(`${n2} draining, connections left: 2`);
    expect(await row(port)).toMatchObject({ stage: "draining", connections: 2, ready: false });
    expect(await runSimurgh(["drain", n2, "--cancel", "--port", String(port)])).toMatchObject({
      code: 0,
      stdout: `${n2} drain cancelled\n`,
    });
    expect(await draining.ended).toMatchObject({ code: 1 });
    expect(draining.stderr).toContain(`the drain of ${n2} was cancelled`);
    await up.line(`${n2} drain cancelled`);
    expect(await row(port)).toMatchObject({ stage: "ready", connections: 2, ready: true });
    // The load balancer checks once a second whether the node is ready.
    await until(
      async () => (await connectClients(port, 1)) && (await row(port))?.connections === 3,
      "a new client is on the node",
    );
    expect(clients.members.every(({ joins }) => joins.length === 1)).toBe(true);
  });

  test("deploy keeps the old nodes and their clients if a new node does not start", async () => {
    const { port, up } = await start();
    const clients = await connectClients(port, 3);
    const nodes = async () => (await rowsOf(port)).map(({ name, pid, ready }) => ({ name, pid, ready }));
    const before = await nodes();
    const refused = async (app: string, why: string, more: readonly string[] = []) => {
      const args = ["deploy", fixture(app), "--port", String(port), ...more];
      const { code, stderr } = await runSimurgh(args);
      expect(code).toBe(1);
      expect(stderr).toContain("deploy_failed: ");
      expect(stderr).toContain(why);
      expect(stderr).toContain(`New nodes: none; old nodes: ${n1}, ${n2}, ${n3}`);
      expect(await nodes()).toEqual(before);
    };
    await refused("throws-app.mjs", "n4@127.0.0.1 did not start: app_load_failed");
    await until(() => up.stderr.includes("\ndeploy_failed: "), "the log has the reason");
    await refused("slow-app.mjs", "n5@127.0.0.1 did not start: not ready within 2 s", [
      "--ready-timeout",
      "2",
    ]);
    await refused("short-lived-app.mjs", "n6@127.0.0.1 died after its start: exit code 7");
    await refused("throws-after-listen-app.mjs", "n7@127.0.0.1 did not start: app_load_failed");
    const missing = await runSimurgh(["deploy", fixture("nowhere.mjs"), "--port", String(port)]);
    expect(missing).toMatchObject({ code: 1, stderr: expect.stringContaining("app_load_failed") });
    expect(clients.members.every(({ joins }) => joins.length === 1)).toBe(true);
  });

  test("deploy cancels the drain of the old node if the new one is killed", async () => {
    const { port } = await start();
    const clients = await connectClients(port, 3);
    const deployed = requestFleet(port, deploy).catch((error: unknown) => error);
    await untilDraining(port);
    await expect(drain(port)).rejects.toThrow("simurgh deploy is running");
    await expect(requestFleet(port, deploy)).rejects.toThrow("simurgh deploy is already running");
    const added = (await rowsOf(port)).at(-1);
    process.kill(added?.pid ?? 0, "SIGKILL");
    expect(await deployed).toMatchObject({
      code: "deploy_failed",
      message: expect.stringMatching(`${added?.name} died while n\\d@127.0.0.1 was draining: SIGKILL`),
    });
    const old = [n1, n2, n3].map((name) => ({ name, stage: "ready", ready: true }));
    expect(await rowsOf(port)).toMatchObject(old);
    expect(clients.members.every(({ joins }) => joins.length === 1)).toBe(true);
  });

  test("drain fails if the node is killed, and ends early after SIGTERM", async () => {
    const { port, up } = await start();
    const failure = drain(port).catch((error: unknown) => error);
    await untilDraining(port);
    process.kill((await row(port))?.pid ?? 0, "SIGKILL");
    expect(await failure).toMatchObject({
      code: "drain_failed",
      message: expect.stringContaining(`${n2} was removed, but not drained completely: died (SIGKILL)`),
    });
    expect(up.stdout).not.toContain(`${n2} died: SIGKILL; restarting`);
    const stopped = drain(port, n1);
    await until(async () => (await row(port, n1))?.stage === "draining", "the next node is draining", 40_000);
    process.kill((await row(port, n1))?.pid ?? 0, "SIGTERM");
    await stopped;
    expect((await rowsOf(port)).map(({ name }) => name)).toEqual([n3]);
  });

  test("SIGTERM stops the fleet during the drain of a deploy", async () => {
    const { port, up } = await start();
    const deployed = requestFleet(port, deploy).catch((error: unknown) => error);
    await untilDraining(port);
    up.child.kill("SIGTERM");
    expect(await up.ended).toEqual({ code: 0, signal: null });
    expect(await deployed).toBeInstanceOf(Error);
  });
});

describe("commands for a fleet", () => {
  const { start: startOther, connectClients, policyFile } = useFleets();
  const args = ["--balancer", "embedded", "--nodes", "2"];
  const start = useFleet(args, "fleet-app.mjs", { TEST_NOTICE_MS: "1500" });

  test("scale starts nodes, and drains those with the fewest clients", async () => {
    const { port } = await start();
    const clients = await connectClients(port, 6);
    const scale = (size: number) => runSimurgh(["scale", String(size), "--port", String(port)]);
    expect(await scale(4)).toMatchObject({ code: 0, stderr: "" });
    const stages = async () => (await rowsOf(port)).map(({ name, ready }) => [name.slice(0, 2), ready]);
    expect(await stages()).toEqual(["n1", "n2", "n3", "n4"].map((name) => [name, true]));
    const { code, stdout } = await scale(2);
    expect({ code, last: stdout.trim().split("\n").at(-1) }).toEqual({
      code: 0,
      last: "the fleet has 2 nodes",
    });
    expect(await stages()).toEqual([
      ["n1", true],
      ["n2", true],
    ]);
    expect(clients.members.every(({ joins }) => joins.length === 1)).toBe(true);
  });

  test("drain waits for a running drain, and rejects an unknown node, and the last one without --force", async () => {
    const { port, up } = await start();
    const run = (...args: string[]) => runSimurgh(["drain", ...args, "--port", String(port)]);
    const unknown = await run("n7@127.0.0.1");
    expect(unknown).toMatchObject({ code: 1, stdout: "" });
    expect(unknown.stderr).toContain(
      `fleet_node_unknown: the fleet has no node n7@127.0.0.1; its nodes: ${n1}, ${n2}`,
    );
    const both = Promise.all([drain(port), drain(port)]);
    await untilDraining(port);
    await expect(drain(port, n1)).rejects.toMatchObject({ code: "fleet_request_refused" });
    await expect(requestFleet(port, deploy)).rejects.toMatchObject({ code: "fleet_request_refused" });
    await both;
    const last = await run(n1);
    expect(last.code).toBe(1);
    expect(last.stderr).toContain(`fleet_request_refused: ${n1} is the last ready node`);
    expect(await rowsOf(port)).toMatchObject([{ name: n1, stage: "ready" }]);
    expect(await run(n1, "--force")).toMatchObject({ code: 0 });
    expect(await rowsOf(port)).toEqual([]);
    expect(up.child.exitCode).toBe(null);
  });

  test("up --policy rejects an invalid file", async () => {
    const args = ["--autoscale", "2..4", "--policy", await policyFile("{")];
    const fleet = await startFleet(["--balancer", "embedded", ...args], "fleet-app.mjs");
    expect(await fleet.up.ended).toMatchObject({ code: 1 });
    expect(fleet.up.stderr).toContain("scale_config_invalid: cannot read");
  });

  test("scale is rejected by a fleet with --autoscale", async () => {
    const { port } = await startOther(["--balancer", "embedded", "--autoscale", "1..2"]);
    const { code, stderr } = await runSimurgh(["scale", "2", "--port", String(port)]);
    expect(code).toBe(1);
    expect(stderr).toContain("fleet_request_refused: the fleet was started with --autoscale");
    expect(await rowsOf(port)).toHaveLength(1);
  });
});
