import { describe, expect, it, onTestFinished } from "vitest";
import { mesh } from "../../src/adapters/mesh/mesh.js";
import type { Network } from "../../src/cluster/network.js";
import { createEndpoint } from "../../src/index.js";
import { silentLogger } from "../../src/system/logger.js";
import { brokerNode } from "../support/brokers/broker-node.js";
import { MemoryNetwork } from "../support/engines/memory-network.js";
import { type MeshNode, startCluster, startNode } from "../support/engines/mesh-node.js";
import { testSecret } from "../support/engines/pubsub-engines.js";
import { ask, freePort } from "../support/http.js";
import { until } from "../support/wait.js";

const timing = { backoffBaseMs: 2, backoffMaxMs: 20, dialTimeoutMs: 200 };
const healthy = (node: MeshNode) => node.mesh.healthy;

describe("a mesh node without links", () => {
  it.each([
    ["has the name of another node", "b", {}],
    ["has another secret", "c", { secret: "another secret, also long enough" }],
  ])("is not healthy while it %s", async (_why, name, options) => {
    const [a, b] = await startCluster(["a", "b"], { timing });
    if (a === undefined || b === undefined) throw new Error("two were started");
    const late = await startNode(name, { timing, peers: [a.address, b.address], ...options });
    await until(() => !healthy(late), "the node is not healthy");
    expect([a, b].map(healthy)).toEqual([true, true]);
  });

  it("is not healthy until it is linked to one of its peers", async () => {
    const port = await freePort();
    const node = await startNode("a", { timing, peers: [`127.0.0.1:${port}`] });
    await until(() => !healthy(node), "the node is not healthy");
    await startNode("b", { timing, listen: { host: "127.0.0.1", port } });
    await until(() => healthy(node), "the node is healthy");
  });

  it("is healthy when no peer has answered for aloneAfterMs, until one refuses it", async () => {
    const port = await freePort();
    const alone = { ...timing, aloneAfterMs: 300 };
    const node = await startNode("a", { timing: alone, peers: [`127.0.0.1:${port}`] });
    expect(healthy(node)).toBe(false);
    await until(() => healthy(node), "the node is healthy");
    await until(() => node.warnings().length > 0, "this is logged");
    expect(node.warnings()[0]?.message).toMatch("this node serves clients alone");
    const secret = "another secret, also long enough";
    const other = await startNode("b", { timing, secret, listen: { host: "127.0.0.1", port } });
    await until(() => !healthy(node), "the node is refused");
    await other.mesh.stop();
    await until(() => healthy(node), "the node is alone again");
  });

  it("is healthy without peers, and after the other nodes have stopped or crashed", async () => {
    const [a, b, c] = await startCluster(["a", "b", "c"], { timing });
    if (a === undefined) throw new Error("three were started");
    expect(healthy(await startNode("alone"))).toBe(true);
    await Promise.all([b?.mesh.stop(), c?.mesh.stop()]);
    await until(() => a.mesh.nodes().length === 0, "the node has no links");
    const failed = a.stat("dials_failed");
    a.mesh.connect(`b@127.0.0.1:${await freePort()}`);
    await until(() => a.stat("dials_failed") > failed + 2, "the node has dialled b");
    expect(healthy(a)).toBe(true);
  });

  it("is healthy after the other nodes have left and their hosts do not respond", async () => {
    const memory = new MemoryNetwork();
    const network: Network = {
      listen: (address, onLink) => memory.listen(address, onLink),
      dial: (...dial) => memory.dial(...dial).catch(() => Promise.reject(new Error("timeout"))),
    };
    const left = { network, timing: { ...timing, redialAfterLeaveMs: 10 } };
    const [b, c, a] = await startCluster(["b", "c", "a"], left);
    await Promise.all([b?.mesh.stop(), c?.mesh.stop()]);
    await until(() => (a?.stat("dials_failed") ?? 0) > 6, "both nodes were dialled again");
    expect(a?.mesh.healthy).toBe(true);
  });
});

describe("a broker engine", () => {
  it("is not healthy if the broker denies its announcements; a denied topic has no effect", async () => {
    const { engine, driver, advance } = await brokerNode().started();
    driver.last.refuse("publish simurgh.t.simurgh.n");
    expect(engine.healthy).toBe(true);
    driver.last.refuse("publish simurgh.n");
    expect(engine.healthy).toBe(false);
    driver.last.lose("restarted with other permissions");
    await advance(100);
    expect(engine.healthy).toBe(true);
  });
});

describe("an endpoint without links", () => {
  it("is not ready, but responds with `x-simurgh-serving: yes` until it drains", async () => {
    const pubsub = mesh({ secret: testSecret, peers: [`127.0.0.1:${await freePort()}`], timing });
    const endpoint = createEndpoint({ sockets: {}, pubsub, name: "n1@test", logger: silentLogger });
    onTestFinished(() => endpoint.stop());
    const { port, healthPort = 0 } = await endpoint.listen({ host: "127.0.0.1", port: 0, healthPort: 0 });
    /** The responses of both ports to /ready. */
    const ready = async () => {
      const answers = await Promise.all([port, healthPort].map((at) => ask(at, "/ready")));
      return answers.map(({ status, headers }) => `${status} ${headers["x-simurgh-serving"]}`).join();
    };
    await until(
      async () => (await ready()) === "503 yes,503 yes",
      "both ports report that the node is not ready, but accepts clients",
    );
    void endpoint.drain();
    await until(
      async () => (await ready()) === "503 no,503 no",
      "both ports report that the node does not accept clients",
    );
  });
});
