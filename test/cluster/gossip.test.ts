import { Socket } from "node:dgram";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  encodePacket,
  type GossipMessage,
  type GossipOptions,
  gossip,
} from "../../src/cluster/discovery/gossip.js";
import type { DiscoveredNode, DiscoveryHost } from "../../src/cluster/discovery/strategy.js";
import { freeUdpPort, gossipTap } from "../support/discovery/udp.js";
import { keepingLogger, type LogLine } from "../support/engines/mesh-node.js";
import { systemParts, testSecret } from "../support/engines/pubsub-engines.js";
import { FakeClock } from "../support/fake-clock.js";
import { until } from "../support/wait.js";

const timing = { periodMs: 40, expiryMs: 60_000 };
const otherSecret = "the secret of another cluster";

/** Starts gossip on loopback. It is stopped with the test. */
async function startGossip(name: string, options: GossipOptions, host: Partial<DiscoveryHost> = {}) {
  const strategy = gossip({ timing, ...options });
  const lines: LogLine[] = [];
  let found: readonly DiscoveredNode[] = [];
  onTestFinished(() => strategy.stop());
  await strategy.start({
    ...systemParts,
    logger: keepingLogger(lines),
    nodeName: name,
    address: { host: "127.0.0.1", port: 7000 + Number(name.slice(1)) },
    secrets: [testSecret],
    update: (nodes) => {
      found = nodes;
    },
    failed: () => {},
    ...host,
  });
  const names = () => found.map((node) => node.name).toSorted();
  return {
    strategy,
    lines,
    names,
    stat: (key: string) => strategy.stats()[key] ?? Number.NaN,
    untilFinds: (...expected: string[]) =>
      until(() => JSON.stringify(names()) === JSON.stringify(expected), `${name} finds ${expected.join()}`),
  };
}

const refusals = (lines: readonly LogLine[]) =>
  lines.filter(({ message }) => message === "gossip packet refused").map(({ fields }) => fields.reason);

const packetOf = (secret: string, incarnation: string, values: Partial<GossipMessage> = {}) =>
  encodePacket(secret, {
    incarnation,
    name: "n9",
    host: "127.0.0.1",
    port: 7_100,
    leaving: false,
    ...values,
  });

describe("gossip", () => {
  test("finds all nodes with the same port, including nodes that start later", async () => {
    const port = await freeUdpPort();
    const names = ["n1", "n2", "n3", "n4", "n5"];
    const nodes = await Promise.all(names.map((name) => startGossip(name, { port })));
    await Promise.all(nodes.map((node, i) => node.untilFinds(...names.toSpliced(i, 1))));
    const sixth = await startGossip("n6", { port });
    await Promise.all([sixth.untilFinds(...names), nodes[0]?.untilFinds("n2", "n3", "n4", "n5", "n6")]);
    expect(nodes.flatMap(({ lines }) => refusals(lines))).toEqual([]);
  });

  test.each([0, 1])("reports %i other nodes after 250 ms, long before their next period", async (others) => {
    const options = { port: await freeUdpPort(), timing: { periodMs: 600_000 } };
    if (others > 0) {
      const running = await startGossip("n1", options);
      await until(() => running.stat("packets_out") > 0, "the first packet is sent");
    }

    const clock = new FakeClock();
    const counts: number[] = [];
    const node = await startGossip("n2", options, { clock, update: (nodes) => counts.push(nodes.length) });
    await until(() => node.stat("packets_in") >= others, "the running node has greeted");
    expect(counts).toEqual([]);

    clock.pass(250);
    expect(counts).toEqual([others]);
  });

  test("logs once that it finds no other node, with the likely reason", async () => {
    const { lines } = await startGossip("n1", { port: await freeUdpPort(), timing: { periodMs: 5 } });
    const alone = () => lines.filter(({ message }) => message === "gossip has found no other node");
    await until(() => alone().length > 0, "the warning is logged");
    expect(alone()[0]?.fields.fix).toContain("listens only on its own machine");
  });

  test("removes a node that stops", async () => {
    const port = await freeUdpPort();
    const node = await startGossip("n1", { port });
    const stopped = await startGossip("n2", { port });
    await node.untilFinds("n2");
    await stopped.strategy.stop();
    await node.untilFinds();
  });

  test("removes a silent node after expiryMs", async () => {
    const port = await freeUdpPort();
    const node = await startGossip("n1", { port, timing: { ...timing, expiryMs: 300 } });
    const tap = await gossipTap(port);
    await tap.send(packetOf(testSecret, "a"));
    await node.untilFinds("n9");
    await node.untilFinds();
  });

  test("separates clusters with different secrets, but not nodes that rotate their secrets", async () => {
    const port = await freeUdpPort();
    const [old, next] = ["the old secret of the cluster", "the next secret of the cluster"];
    const a = await startGossip("n1", { port }, { secrets: [old, next] });
    const b = await startGossip("n2", { port }, { secrets: [next, old] });
    const other = await startGossip("n3", { port }, { secrets: [otherSecret] });
    await Promise.all([a.untilFinds("n2"), b.untilFinds("n1")]);
    await until(
      () => a.stat("packets_refused") >= 3 && other.stat("packets_refused") >= 3,
      "both clusters have refused packets",
    );
    expect([a.names(), b.names(), other.names()]).toEqual([["n2"], ["n1"], []]);
    expect(refusals(a.lines)).toEqual(["it has another secret"]);
  });

  test("does not depend on the wall clock", async () => {
    const port = await freeUdpPort();
    const clock = { ...systemParts.clock, now: () => systemParts.clock.now() - 3_600_000 };
    const [a, b] = [await startGossip("n1", { port }), await startGossip("n2", { port }, { clock })];
    await Promise.all([a.untilFinds("n2"), b.untilFinds("n1")]);
  });

  test("starts without a network, and finds nodes when there is one", async () => {
    const join = vi.spyOn(Socket.prototype, "addMembership");
    onTestFinished(() => join.mockRestore());
    for (let call = 0; call < 4; call++)
      join.mockImplementationOnce(() => {
        throw new Error("addMembership ENODEV");
      });
    const port = await freeUdpPort();
    const [a, b] = [await startGossip("n1", { port }), await startGossip("n2", { port })];
    await Promise.all([a.untilFinds("n2"), b.untilFinds("n1")]);
  });

  test("does not start on an interface that does not exist", async () => {
    const port = await freeUdpPort();
    const start = startGossip("n1", { port }, { address: { host: "203.0.113.7", port: 7000 } });
    await expect(start).rejects.toMatchObject({ code: "discovery_start_failed" });
  });

  test.each<[string, GossipOptions]>([
    ["port", { port: 0 }],
    ["port", { port: 70_000 }],
    ["periodMs", { timing: { periodMs: 0 } }],
  ])("throws discovery_config_invalid for an invalid %s in %j", (name, options) => {
    expect(() => gossip(options)).toThrow(
      expect.objectContaining({ code: "discovery_config_invalid", message: expect.stringContaining(name) }),
    );
  });
});

describe("gossip refuses, counts and logs once", () => {
  const changed = packetOf(testSecret, "a");
  changed[40] = (changed[40] ?? 0) ^ 1;

  test.each<[string, Uint8Array]>([
    ["other data", Buffer.from("heartbeat::other")],
    ["an empty packet", Buffer.alloc(0)],
    ["a packet that is too large", Buffer.alloc(9_000)],
    ["another secret", packetOf(otherSecret, "a")],
    ["a changed packet", changed],
    ["an incomplete packet", packetOf(testSecret, "a").subarray(0, 60)],
  ])("%s", async (_what, packet) => {
    const port = await freeUdpPort();
    const node = await startGossip("n1", { port });
    const tap = await gossipTap(port);
    for (let i = 0; i < 5; i++) await tap.send(packet);
    await until(() => node.stat("packets_refused") === 5, "all packets are refused");
    expect(refusals(node.lines)).toEqual(["it has another secret"]);
    await startGossip("n2", { port });
    await node.untilFinds("n2");
  });
});
