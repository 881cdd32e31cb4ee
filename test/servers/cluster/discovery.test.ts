import { randomBytes } from "node:crypto";
import { describe, expect, onTestFinished, test } from "vitest";
import { freeUdpPort } from "../../support/discovery/udp.js";
import { fixture, type Program, simurgh } from "../../support/program.js";
import { until } from "../../support/wait.js";

const secret = randomBytes(32).toString("base64");

/** Starts `simurgh node`, and kills it after the test. */
function startNode(args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
  const program = simurgh(["node", fixture("room-app.mjs"), ...args], { SIMURGH_SECRET: secret, ...env });
  onTestFinished(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });
  return program;
}

/** The names of the nodes that a node is linked to, according to its log. */
function linked({ stderr }: Program): ReadonlySet<string> {
  const names = new Set<string>();
  for (const [, what, name = ""] of stderr.matchAll(/mesh node (up|left|lost|down)\S* node=(\S+)/g)) {
    if (what === "up") names.add(name);
    else names.delete(name);
  }
  return names;
}

describe("simurgh node --discover", () => {
  test("a stopped node is removed, and a new node with its name is found", async () => {
    const udp = await freeUdpPort();
    const gossip = ["--discover", `gossip:${udp}`];
    const first = startNode([...gossip, "--name", "n1@127.0.0.1"]);
    const second = startNode([...gossip, "--name", "n2@127.0.0.1"]);
    await until(() => linked(first).has("n2@127.0.0.1"), "the nodes are linked");
    second.child.kill("SIGTERM");
    expect(await second.ended).toEqual({ code: 0, signal: null });
    await until(() => linked(first).size === 0, "the stopped node is removed");
    const third = startNode([...gossip, "--name", "n2@127.0.0.1"]);
    await until(
      () => linked(first).has("n2@127.0.0.1") && linked(third).size === 1,
      "the new node is linked",
    );
  });

  test("--discover kubernetes fails outside of a pod", async () => {
    const node = startNode(["--discover", "kubernetes:chat:7000"], { KUBERNETES_SERVICE_HOST: "" });
    expect((await node.ended).code).toBe(1);
    expect(node.stderr).toContain("discovery_start_failed: not in a Kubernetes pod");
  });
});
