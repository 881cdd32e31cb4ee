import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { DASHBOARD_PATH } from "../../../src/dashboard/dashboard.js";
import { meshSteps, NEW, OLD, startSecretFleet, testFolder } from "../../support/fleet/secret-fleet.js";
import { fixture } from "../../support/program.js";
import { until } from "../../support/wait.js";

const oneNode = ["--nodes", "1"];
const [accept, swap, finish] = meshSteps;

async function opensDashboard(port: number, token: string): Promise<boolean> {
  const protocols = ["phoenix", `base64url.bearer.phx.${Buffer.from(token).toString("base64url")}`];
  const socket = new WebSocket(`ws://127.0.0.1:${port}${DASHBOARD_PATH}/websocket?vsn=2.0.0`, protocols);

  try {
    await once(socket, "open");
    socket.close();
    return true;
  } catch (error) {
    expect(String(error)).toContain("403");
    return false;
  }
}

describe("a deploy is refused", () => {
  it("with the steps, if its secret would split the mesh", async () => {
    const { refusal } = await startSecretFleet(oneNode, { SIMURGH_SECRET: OLD });

    expect(await refusal({ SIMURGH_SECRET: NEW })).toContain("Change the secret in three deploys");
    // The running nodes do not accept the new secret yet.
    expect(await refusal(swap)).toContain("would split the mesh");
    expect(await refusal({ SIMURGH_SECRET: "" })).toContain("SIMURGH_SECRET is empty");
    expect(await refusal({ SIMURGH_ACCEPTED_SECRETS: `["${NEW}` })).toContain("is not JSON");
    expect(await refusal({ SIMURGH_ACCEPTED_SECRETS: "short" })).toContain("at least 16 bytes");
  });

  it("for each variable that needs a restart, but not for the values of the start", async () => {
    const overruled = { SIMURGH_PREFIX: "overruled", SIMURGH_MEMORY_MB: "900", SIMURGH_SECRET: "" };
    const { refusal, deploy } = await startSecretFleet([...oneNode, "--prefix", "chosen"], overruled);

    const fixes = [
      ["SIMURGH_SECRET", NEW, "this fleet's secret is random"],
      ["SIMURGH_ENGINE", "redis", "restart simurgh up"],
      ["SIMURGH_PREFIX", "other", "restart simurgh up"],
      ["SIMURGH_STORE", `postgresql://ada:${OLD}@localhost`, "set it to files"],
      ["SIMURGH_STORE_FOLDER", testFolder(), "stop simurgh up, move"],
      ["SIMURGH_MEMORY_MB", "2000", "restart simurgh up"],
      ["HEALTH_PORT", "4001", "restart simurgh up"],
      ["SIMURGH_IDLE_PERIOD", "60", "simurgh node"],
      ["SIMURGH_BALANCER", "mine", "simurgh node"],
    ] as const;
    const message = await refusal(Object.fromEntries(fixes.map(([name, value]) => [name, value])));
    for (const [name, , fix] of fixes) expect(message).toMatch(new RegExp(`${name} differs.*${fix}`));

    await deploy(overruled);
    await deploy({ SIMURGH_PREFIX: "chosen", SIMURGH_ENGINE: "Mesh", SIMURGH_STORE: "" });
  });

  it("if it skips a step that has stopped half-way", async () => {
    const { refusal, deploy, tryDeploy, secrets } = await startSecretFleet(["--nodes", "2"], {
      SIMURGH_SECRET: OLD,
    });
    const app = join(testFolder(), "second-node-fails.mjs");
    writeFileSync(
      app,
      `import app from ${JSON.stringify(pathToFileURL(fixture("secret-app.mjs")))};
       export default (node) => node.name.startsWith("n4@") ? process.exit(1) : app(node);`,
    );

    expect((await tryDeploy(accept, app)).stderr).toContain("New nodes: n3@127.0.0.1; old nodes: n");
    expect(await refusal(swap)).toContain("would split the mesh");

    await deploy(accept);
    expect(await refusal(finish)).toContain("would split the mesh");
    await deploy(swap);
    expect(await secrets()).toEqual([NEW, NEW]);
  });
});

describe("a deploy applies", () => {
  it("a secret also to nodes that are added or restarted, and can go back to the first one", async () => {
    const { deploy, refusal, run, nodes, secrets } = await startSecretFleet(oneNode, { SIMURGH_SECRET: OLD });
    for (const step of meshSteps) await deploy(step);
    await deploy({});

    const [node] = await nodes();
    if (!node?.pid) throw new Error("the fleet has no node");
    process.kill(node.pid, "SIGKILL");
    await run(["scale", "2"]);
    expect(await until(secrets, "both nodes answer")).toEqual([NEW, NEW]);

    expect(await refusal({ SIMURGH_SECRET: OLD })).toContain("does not have an earlier one");
    await deploy({ SIMURGH_ACCEPTED_SECRETS: JSON.stringify([OLD]) });
    expect(await deploy(accept)).toContain("goes back to an earlier value");
    expect(await secrets()).toEqual([OLD, OLD]);
  });

  it("a token of the dashboard", async () => {
    const { port, deploy } = await startSecretFleet(oneNode, { SIMURGH_DASHBOARD_TOKEN: OLD });
    const opens = (token: string) => opensDashboard(port, token);
    expect([await opens(OLD), await opens(NEW)]).toEqual([true, false]);

    await deploy({ SIMURGH_DASHBOARD_TOKEN: NEW });
    await deploy({});
    expect([await opens(OLD), await opens(NEW)]).toEqual([false, true]);
  });
});
