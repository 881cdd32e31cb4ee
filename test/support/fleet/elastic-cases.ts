import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { requestFleet } from "../../../src/cli/control/client.js";
import type { NodeRow } from "../../../src/cli/control/messages.js";
import { ask } from "../http.js";
import { runSimurgh } from "../program.js";
import { until } from "../wait.js";
import { type Fleet, startFleet, useFleet } from "./fleet.js";
import { connectClients, type FleetClients, sendRequests } from "./fleet-clients.js";

/** Returns the rows of `simurgh nodes` for the fleet on a port. */
export async function rowsOf(port: number): Promise<NodeRow[]> {
  // The fleet runs the same code.
  return (await requestFleet(port, { command: "nodes" })) as NodeRow[];
}

/** The load balancer learns that a node is ready only with its next health check. */
async function untilInRotation(port: number, count: number): Promise<void> {
  const nodes = new Set<string>();

  await until(async () => {
    const { status, body } = await ask(port);
    if (status === 200) nodes.add(body);
    return nodes.size === count;
  }, "the load balancer sends requests to all nodes");
}

/** A policy for nodes with at most ten clients, which changes the fleet quickly. */
export const fastPolicy = {
  signals: { connections: { capacity: 10, target: 0.8 } },
  scaleInDelayMs: 1_000,
};

/** Starts fleets and clients, and stops them after the test. Call it within `describe`. */
export function useFleets() {
  const toFree: (() => unknown)[] = [];
  afterEach(async () => {
    for (const free of toFree.splice(0).reverse()) await free();
  });
  return {
    start: async (args: readonly string[], env?: NodeJS.ProcessEnv): Promise<Fleet> => {
      const fleet = await startFleet(args, "fleet-app.mjs", undefined, env);
      toFree.push(() => fleet.end());
      await fleet.up.line("ready ");
      return fleet;
    },
    connectClients: async (port: number, count: number): Promise<FleetClients> => {
      const clients = await connectClients(port, count);
      toFree.push(() => clients.leave());
      return clients;
    },
    policyFile: async (policy: unknown): Promise<string> => {
      const folder = await mkdtemp(join(tmpdir(), "simurgh-policy-"));
      toFree.push(() => rm(folder, { recursive: true }));
      const path = join(folder, "policy.json");
      await writeFile(path, typeof policy === "string" ? policy : JSON.stringify(policy));
      return path;
    },
  };
}

/** Tests of changes of a fleet, for each load balancer. Call it within `describe`. */
export function elasticCases(balancer: "embedded" | "haproxy"): void {
  const { start, connectClients, policyFile } = useFleets();
  const shared = useFleet(["--balancer", balancer], "fleet-app.mjs", { TEST_NOTICE_MS: "1500" });
  const names = async (port: number) => (await rowsOf(port)).map(({ name }) => name);

  test("moves each client of a drained node to another node once, and no request fails", async () => {
    const { port, up } = await shared();
    await untilInRotation(port, 3);
    const clients = await connectClients(port, 30);
    const moved = clients.on("n2@127.0.0.1");
    expect(moved).not.toHaveLength(0);
    const listener = clients.on("n1@127.0.0.1")[0];
    let worked = "";
    listener?.channel.on("worked", ({ node }) => {
      worked = node;
    });
    const requests = sendRequests(port);
    const drain = runSimurgh(["drain", "n2@127.0.0.1", "--port", String(port)]);
    await up.line("n2@127.0.0.1 draining");
    // This handler ends after its client was disconnected.
    moved[0]?.channel.push("work", { ms: 2_000 });
    const { code, stdout } = await drain;
    expect({ code, last: stdout.trim().split("\n").at(-1) }).toEqual({
      code: 0,
      last: "n2@127.0.0.1 removed",
    });
    await clients.untilBack(["n2@127.0.0.1"]);
    expect((await requests.end()).bad).toEqual([]);
    expect(worked).toBe("n2@127.0.0.1");
    for (const member of clients.members) {
      const hasMoved = moved.includes(member);
      expect(member).toMatchObject({ closes: hasMoved ? [1012] : [], refusals: 0 });
      expect(member.joins).toHaveLength(hasMoved ? 2 : 1);
    }
    expect(await names(port)).toEqual(["n1@127.0.0.1", "n3@127.0.0.1"]);
  });

  test("replaces all nodes during a deploy; each client reconnects once, and no request fails", async () => {
    const { port, up } = await shared();
    const clients = await connectClients(port, 20);
    // Adds a node without clients. No client may move to it, because it is replaced, too.
    await runSimurgh(["scale", String((await rowsOf(port)).length + 1), "--port", String(port)]);
    const before = await rowsOf(port);
    const requests = sendRequests(port);
    const { code, stdout, stderr } = await runSimurgh(["deploy", "--port", String(port)]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    await clients.untilBack(before.map(({ name }) => name));
    expect((await requests.end()).bad).toEqual([]);
    const after = await rowsOf(port);
    expect(after).toMatchObject(before.map(() => ({ stage: "ready", ready: true })));
    expect(stdout).toContain(`deploy complete: ${after.map(({ name }) => name).join(", ")} run `);
    const isOld = ({ name, pid }: NodeRow) => before.some((one) => one.name === name || one.pid === pid);
    expect(after.filter(isOld)).toEqual([]);
    for (const member of clients.members) expect(member).toMatchObject({ closes: [1012], refusals: 0 });
    expect(up.stderr).not.toContain("WARN  haproxy");
  });

  test("reconnects each client of a killed node once, and no request fails", async () => {
    const { port } = await shared();
    const clients = await connectClients(port, 60);
    const { name = "", pid } = (await rowsOf(port)).at(-1) ?? {};
    const moved = clients.on(name);
    expect(moved.length).toBeGreaterThan(0);
    const requests = sendRequests(port);
    process.kill(pid ?? Number.NaN, "SIGKILL");
    await until(() => moved.every(({ joins }) => joins.length === 2), "all clients have reconnected", 20_000);
    expect((await requests.end()).bad).toEqual([]);
    expect(clients.members.map(({ refusals }) => refusals)).toEqual(clients.members.map(() => 0));
    expect(clients.members.filter(({ closes }) => closes.length > 0)).toEqual(moved);
  });

  test("adds and removes nodes by the load, and all clients stay or reconnect", async () => {
    const policy = await policyFile(fastPolicy);
    const args = ["--balancer", balancer, "--autoscale", "2..4", "--policy", policy];
    const { port, up } = await start(args);
    const few = await connectClients(port, 6);
    expect(await names(port)).toEqual(["n1@127.0.0.1", "n2@127.0.0.1"]);
    const many = await connectClients(port, 24);
    await until(
      async () => (await rowsOf(port)).filter(({ ready }) => ready).length === 4,
      "four nodes are ready",
      40_000,
    );
    await many.leave();
    const isSmall = async () => (await rowsOf(port)).length === 2;
    await until(isSmall, "the fleet has two nodes", 60_000);
    await few.untilBack();
    for (const { closes, refusals } of few.members) {
      expect(refusals).toBe(0);
      expect(closes.every((closed) => closed === 1012)).toBe(true);
    }
    expect(up.stdout).toMatch(/autoscale 3 -> 2 nodes \(usage: connections \d+ %/);
  });
}
