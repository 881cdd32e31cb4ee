import { describe, expect, it, onTestFinished } from "vitest";
import { mesh } from "../../src/adapters/mesh/mesh.js";
import type { DiscoveryHost, DiscoveryStrategy } from "../../src/cluster/discovery/strategy.js";
import { MemoryLogger, turn } from "../support/channels/node.js";
import { MemoryNetwork } from "../support/engines/memory-network.js";
import { systemParts, testSecret } from "../support/engines/pubsub-engines.js";
import { FakeClock } from "../support/fake-clock.js";

const at = (port: number) => ({ address: { host: "127.0.0.1", port } });

/** Nodes in virtual time, whose strategies answer when the test calls their hosts. */
function createCluster() {
  const clock = new FakeClock();
  const network = new MemoryNetwork();

  const pass = async (ms: number) => {
    for (let step = 0; step < 50; step++) await clock.advance(ms / 50, turn);
  };

  const start = (port: number, strategies: number) => {
    const hosts: DiscoveryHost[] = [];
    const strategy = (): DiscoveryStrategy => ({
      kind: "manual",
      start: async (host) => void hosts.push(host),
      stop: async () => {},
      stats: () => ({}),
    });
    const discover = Array.from({ length: strategies }, strategy);
    const adapter = mesh({ secret: testSecret, network, listen: { port }, discover });
    onTestFinished(async () => void (await Promise.all([adapter.stop(), pass(2_000)])));

    const logger = new MemoryLogger();
    let linked: readonly string[] | undefined;
    const host = { ...systemParts, nodeName: `n${port}`, clock, logger, deliver() {}, changed() {} };
    void adapter.start(host).then(() => {
      linked = adapter.nodes().toSorted();
    });
    return { adapter, hosts, logger, linkedAtStart: () => linked };
  };

  return { pass, start };
}

describe("the start of a mesh node with discovery", () => {
  it("waits for each strategy, and for the links to the nodes that they found", async () => {
    const { pass, start } = createCluster();
    start(1, 0);
    start(2, 0);
    const node = start(3, 2);

    await pass(1_600);
    node.hosts[0]?.update([at(1)]);
    await pass(3_000);
    node.hosts[1]?.update([at(2), at(3)]);
    await pass(100);

    expect(node.linkedAtStart()).toEqual(["n1", "n2"]);
  });

  it.each<[string, (host: DiscoveryHost) => void, boolean]>([
    ["an empty answer", (host) => host.update([]), true],
    ["its own address", (host) => host.update([at(1)]), true],
    ["a failed lookup", (host) => host.failed("no server"), false],
  ])("ends at once after %s", async (_answer, answer, isHealthy) => {
    const { pass, start } = createCluster();
    const node = start(1, 1);
    await pass(100);
    expect(node.linkedAtStart()).toBeUndefined();

    node.hosts.forEach(answer);
    await pass(100);
    expect([node.linkedAtStart(), node.adapter.healthy]).toEqual([[], isHealthy]);
  });

  it("ends with a warning after 10 s without an answer", async () => {
    const { pass, start } = createCluster();
    const node = start(1, 1);
    await pass(9_500);
    expect(node.linkedAtStart()).toBeUndefined();

    await pass(1_000);
    expect([node.linkedAtStart(), node.adapter.healthy]).toEqual([[], true]);
    expect(node.logger.at("warn")).toEqual(["starting before discovery has answered"]);
  });

  it("ends when the node is stopped", async () => {
    const { pass, start } = createCluster();
    const node = start(1, 1);
    await pass(100);

    await Promise.all([node.adapter.stop(), pass(100)]);
    expect(node.linkedAtStart()).toEqual([]);
  });
});
