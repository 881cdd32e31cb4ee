import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { SignalValues } from "../../src/cluster/node-report.js";
import { RELEASE } from "../../src/cluster/releases.js";
import { readStatus } from "../../src/cluster/status-message.js";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { listMetrics } from "../../src/endpoint/endpoint-metrics.js";
import { socket } from "../../src/index.js";
import { metricsText } from "../../src/metrics/text.js";
import { MemoryLogger, startNodeOn, turn } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";
import { deferred } from "../support/wait.js";

const sockets = { "/socket": socket() };

/** Nodes `n1`, `n2` … with a shared network and clock. */
async function startFleet(size: number) {
  const clock = new FakeClock();
  const lan = new FakeCluster(clock, { latencyMs: 0 });
  const busy = new Map<string, number>();
  const logger = new MemoryLogger();
  const nodes: EndpointCore[] = [];
  for (let at = 1; at <= size; at++) {
    const name = `n${at}@test`;
    const node = new EndpointCore({
      name,
      host: undefined,
      sockets,
      adapter: lan.createAdapter(),
      drain: { noticeMs: 0, clientsPerSecond: 40, timeoutMs: 3_600_000 },
      fleet: { processLoad: { eventLoop: () => busy.get(name) ?? 0, rssBytes: () => 1_000_000 } },
      signerFor: undefined,
      clock,
      random: { fraction: () => 0, bytes: (length) => new Uint8Array(length) },
      logger,
    });
    await node.start();
    nodes.push(node);
  }
  const [first, second] = nodes;
  if (first === undefined || second === undefined) throw new Error("a fleet has two nodes at least");
  return { lan, clock, busy, logger, nodes, first, second };
}

const names = (node: EndpointCore) => node.statuses?.all().map(({ name }) => name);
const valuesOf = (node: EndpointCore, name: string): SignalValues | undefined =>
  node.statuses?.all().find((one) => one.name === name)?.values;

describe("a node that starts", () => {
  it("publishes its status only when it can receive the answers", async () => {
    const adapter = new FakeAdapter();
    const subscription = deferred();
    adapter.announcing = (topic) => (topic === "phx_fleet:status" ? subscription.promise : undefined);
    const fleet = { processLoad: { eventLoop: () => 0, rssBytes: () => 0 } };

    const started = startNodeOn(adapter, socket(), { fleet });
    await turn();
    expect(adapter.published).toEqual([]);

    subscription.resolve();
    await started;
    expect(adapter.published).toMatchObject([{ topic: "phx_fleet:status" }]);
  });
});

describe("the nodes of a fleet", () => {
  it("receive each other's status within a second", async () => {
    const { clock, nodes } = await startFleet(3);
    await clock.advance(1_000, turn);
    for (const node of nodes) expect(names(node)).toEqual(["n1@test", "n2@test", "n3@test"]);
  });

  it("report their connections and load", async () => {
    const { clock, busy, first } = await startFleet(2);
    busy.set("n2@test", 0.5);
    await clock.advance(1_000, turn);
    expect(valuesOf(first, "n2@test")).toMatchObject({
      connections: 0,
      queuedBytes: 0,
      eventLoop: 0.5,
      rssBytes: 1_000_000,
    });
  });

  it("export metrics of the whole fleet on each node", async () => {
    const { clock, busy, nodes } = await startFleet(3);
    for (const name of ["n1@test", "n2@test", "n3@test"]) busy.set(name, 0.9);
    await clock.advance(25_000, turn);
    for (const node of nodes) {
      expect(metricsText(listMetrics(node))).toContain("\nsimurgh_fleet_nodes 3\n");
      expect(metricsText(listMetrics(node))).toContain("\nsimurgh_fleet_nodes_wanted 5\n");
    }
  });

  it("measure the latency to each other", async () => {
    const { clock, first } = await startFleet(2);
    await clock.advance(3_000, turn);
    expect(valuesOf(first, "n1@test")?.publishLagMs, "the fake network has no delay").toBe(0);
  });

  it("report the start and the end of a drain immediately", async () => {
    const { first, second } = await startFleet(2);
    const stage = () => first.statuses?.all().find(({ name }) => name === "n2@test")?.stage;
    void second.drain();
    expect(stage()).toBe("draining");
    second.cancelDrain();
    expect(stage()).toBe("ready");
  });

  it("remove a node that has left or sends no status", async () => {
    const { lan, clock, first } = await startFleet(3);
    await clock.advance(1_000, turn);
    lan.crash("n2@test");
    expect(names(first)).toEqual(["n1@test", "n3@test"]);
    lan.cutOff(["n3@test"], false);
    await clock.advance(9_000, turn);
    expect(names(first)).toEqual(["n1@test", "n3@test"]);
    expect(first.statuses?.takingClients()).toEqual([]);
    await clock.advance(3_000, turn);
    expect(names(first)).toEqual(["n1@test"]);
  });

  it("ignore and log invalid messages", async () => {
    const { first, logger } = await startFleet(2);
    first.pubsub.broadcast("phx_fleet:status", "status", Buffer.from("nonsense"));
    first.pubsub.broadcast("phx_fleet:status", "status", {});
    expect(logger.at("warn")).toEqual(Array(2).fill("invalid status message ignored"));
  });
});

describe("a peer's release", () => {
  it("follows the version of the package", () => {
    const { version } = JSON.parse(readFileSync("package.json", "utf8"));
    expect(version).toMatch(new RegExp(`^0\\.${RELEASE}\\.`));
  });

  it("is in each status", async () => {
    const { first, second } = await startFleet(2);
    const releases: unknown[] = [];
    first.pubsub.subscribe("phx_fleet:status", {
      receive: ({ payload }) => releases.push(readStatus(payload)?.release),
    });

    second.statuses?.publish();
    expect(releases).toEqual([RELEASE]);
  });

  it.each([
    [RELEASE - 2, 1],
    [RELEASE - 1, 0],
    [RELEASE + 1, 0],
    [RELEASE + 2, 1],
    [undefined, 1],
  ])("of %s is reported %d times", async (release, times) => {
    const { lan, first, second, logger } = await startFleet(2);
    const status = { name: "other", stage: "ready", values: {}, connectsTotal: 0, sentAtMs: 0, echoes: {} };
    lan.crash(second.name);

    for (const _period of [1, 2])
      first.pubsub.broadcast("phx_fleet:status", "status", { ...status, release });
    expect(logger.at("error")).toEqual(
      Array(times).fill(expect.stringContaining("more than one release away")),
    );
  });
});

describe("readStatus", () => {
  const good = { name: "a", stage: "ready", values: {}, connectsTotal: 0, sentAtMs: 0, echoes: {} };
  it.each([
    ["a value that is not an object", []],
    ["an unknown stage", { ...good, stage: "dead" }],
    ["a negative count", { ...good, connectsTotal: -1 }],
    ["a name that is not a string", { ...good, name: 7 }],
    ["a status without values", { ...good, values: null }],
  ])("rejects %s", (_what, payload) => {
    expect(readStatus(payload)).toBeUndefined();
  });

  it("ignores invalid values", () => {
    const values = { connections: "9", eventLoop: 0.5, secret: 1 };
    expect(readStatus({ ...good, values })?.values).toEqual({ eventLoop: 0.5 });
  });
});

describe("the rate of a drain", () => {
  /** Drains the node `n2` for some seconds. Returns the number of closed connections for each second. */
  async function drainRates(
    fleet: Awaited<ReturnType<typeof startFleet>>,
    onClose: () => void,
    seconds: number,
  ) {
    const { clock, second } = fleet;
    let open = 4_000;
    const mount = second.mounts[0];
    if (mount === undefined) throw new Error("the node has a socket");
    const close = () => {
      open -= 1;
      onClose();
    };
    const session = () => ({ queuedBytes: 0, ended: false, close });
    // Simulates many connections. A drain only closes them.
    Object.defineProperty(mount, "connections", { get: () => Array.from({ length: open }, session) });
    await clock.advance(1_000, turn);
    void second.drain();
    const rates: number[] = [];
    for (let passed = 0; passed < seconds; passed++) {
      const before = open;
      await clock.advance(1_000, turn);
      rates.push(before - open);
    }
    return rates;
  }

  it("depends on the load of the other nodes", async () => {
    const fleet = await startFleet(2);
    const { clock, busy, first } = fleet;
    clock.after(4_000, () => busy.set("n1@test", 0.99));
    const reconnect = () => {
      first.counters.connects_total += 1;
    };
    const rates = await drainRates(fleet, reconnect, 6);
    expect(rates[2]).toBeGreaterThan(3 * (rates[0] ?? 0));
    expect(rates[5]).toBeLessThan(rates[3] ?? 0);
  });

  it("starts low if another node is busy already", async () => {
    const fleet = await startFleet(2);
    fleet.busy.set("n1@test", 0.99);

    const [usual = 0] = await drainRates(await startFleet(2), () => {}, 1);
    const [careful = 0] = await drainRates(fleet, () => {}, 1);
    expect(careful).toBeLessThan(usual / 3);
  });

  it("falls if the closed clients do not reconnect to the other nodes", async () => {
    const fleet = await startFleet(2);
    fleet.first.counters.connects_total = 1_000_000;
    const rates = await drainRates(fleet, () => {}, 5);
    expect(rates[4]).toBeLessThan(rates[0] ?? 0);
  });

  it("is shared by all nodes that drain at the same time", async () => {
    const fleet = await startFleet(3);
    void fleet.nodes[2]?.drain();
    const [alone = 0] = await drainRates(await startFleet(3), () => {}, 1);
    const [shared = 0] = await drainRates(fleet, () => {}, 1);
    expect(shared / alone).toBeCloseTo(0.5, 1);
  });
});
