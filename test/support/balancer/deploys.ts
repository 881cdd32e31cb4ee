/** Two nodes of `deploy-app.mjs` behind each kind of load balancer, with the default notice of a drain. */
import { expect, onTestFinished } from "vitest";
import { startFleet } from "../fleet/fleet.js";
import { testFolder } from "../fleet/secret-fleet.js";
import { runSimurgh } from "../program.js";
import { startLoad } from "./deploy-load.js";
import { type ProxyName, proxies } from "./proxies.js";
import { fullName, startSite } from "./proxy-site.js";

const app = "deploy-app.mjs";

export interface Deployment {
  readonly port: number;
  /** The names of the nodes before the first deploy. */
  readonly nodes: readonly string[];
  /** Replaces each node. */
  deploy(): Promise<void>;
}

/** Processes of `simurgh node`, which are restarted one after the other. */
export async function behindProxy(name: ProxyName, config = proxies[name].config): Promise<Deployment> {
  const nodes = ["n1", "n2"] as const;
  const site = await startSite(name, config, nodes, app);
  await site.expectServing(nodes);

  async function deploy(): Promise<void> {
    for (const node of nodes) {
      await site.stop(node, "SIGTERM");
      await site.start(node);
      await site.expectServing(nodes);
    }
  }

  return { port: site.port, nodes: nodes.map(fullName), deploy };
}

/** A fleet of `simurgh up`. */
export async function inFleet(balancer: "haproxy" | "embedded"): Promise<Deployment> {
  const env = { SIMURGH_STORE_FOLDER: testFolder() };
  const fleet = await startFleet(["--nodes", "2", "--balancer", balancer], app, undefined, env);
  onTestFinished(fleet.end);
  await fleet.up.line("ready ");

  async function deploy(): Promise<void> {
    const { code, stderr } = await runSimurgh(["deploy", "--port", `${fleet.port}`]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  }

  return { port: fleet.port, nodes: (await fleet.nodes()).map(({ name }) => name), deploy };
}

export async function expectLosslessDeploy({ port, nodes, deploy }: Deployment): Promise<void> {
  const load = await startLoad(port);
  await load.holdSlowPosts(nodes);

  await deploy();
  await load.expectNoLoss();
}
