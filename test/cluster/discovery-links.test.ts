import { describe, expect, onTestFinished, test } from "vitest";
import type { DiscoveryUnderTest } from "../support/contract/discovery-env.js";
import { dnsUnderTest } from "../support/discovery/discovery-fixtures.js";
import { type MeshNode, startNode } from "../support/engines/mesh-node.js";
import { freePort } from "../support/http.js";
import { until } from "../support/wait.js";

const quick = { backoffBaseMs: 5, backoffMaxMs: 50, redialAfterLeaveMs: 100 };

async function createFixture(under: DiscoveryUnderTest) {
  const fixture = await under.createFixture();
  onTestFinished(() => fixture.dispose());
  return fixture;
}

/** The state of the first peer. */
const stateOf = ({ mesh }: MeshNode) => mesh.peers()[0]?.state;

const untilMore = (node: MeshNode, counter: string, by: number) => {
  const before = node.stat(counter);
  return until(() => node.stat(counter) >= before + by, `${by} more ${counter}`, 20_000);
};

/** Starts a node that finds another one, and waits until they are linked. */
async function startLinked(under: DiscoveryUnderTest) {
  const fixture = await createFixture(under);
  const port = await freePort();
  const startB = () => startNode("b", { listen: { port }, timing: quick });
  const b = await startB();
  await fixture.setNodes([b.address]);
  const a = await startNode("a", { discover: [fixture.strategy], timing: quick });
  await until(() => a.mesh.nodes().includes("b"), "the nodes are linked");
  return { fixture, a, b, address: b.address, startB };
}

function linkCases(under: DiscoveryUnderTest): void {
  test("keeps its links when lookups fail or return no nodes", async () => {
    const { fixture, a } = await startLinked(under);
    await fixture.fail();
    await untilMore(a, "discovery_failures", 5);
    expect(stateOf(a)).toBe("linked");
    await fixture.setNodes([]);
    await untilMore(a, "discovery_updates", 20);
    expect(stateOf(a)).toBe("linked");
    expect([a.mesh.nodes(), a.stat("links_lost")]).toEqual([["b"], 0]);
    const warnings = a.warnings().map(({ message }) => message);
    expect(warnings.filter((message) => message.startsWith("discovery fails"))).toHaveLength(1);
  });

  test("is not healthy until a lookup has succeeded", async () => {
    const fixture = await createFixture(under);
    await fixture.fail();
    const { mesh, ...node } = await startNode("a", { discover: [fixture.strategy], timing: quick });
    await until(() => node.stat("discovery_failures") > 0, "a lookup has failed");
    expect(mesh.healthy).toBe(false);
    await fixture.setNodes([]);
    await until(() => mesh.healthy, "a lookup has succeeded");
  });

  test("dials a node that left after redialAfterLeaveMs, until lookups omit its address", async () => {
    const { fixture, a, b, startB, address } = await startLinked(under);
    await b.mesh.stop();
    await untilMore(a, "dials_failed", 3);
    await fixture.setNodes([]);
    await until(() => a.mesh.peers().length === 0, "the peer is removed");
    const restarted = await startB();
    await fixture.setNodes([address]);
    await until(
      () => a.mesh.nodes().includes("b") && restarted.mesh.nodes().includes("a"),
      "the nodes are linked again",
    );
  });
}

describe("a mesh node with DNS discovery", () => linkCases(dnsUnderTest("services")));
