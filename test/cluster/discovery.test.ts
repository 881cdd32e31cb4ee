import { describe, expect, test } from "vitest";
import { Discovery } from "../../src/cluster/discovery/discovery.js";
import { formatHostPort } from "../../src/cluster/node-address.js";
import { MemoryLogger } from "../support/channels/node.js";
import { FakeDiscovery } from "../support/discovery/fake-discovery.js";
import { FakeClock } from "../support/fake-clock.js";

/** Starts discovery with a fake clock. */
async function startDiscovery(strategies: readonly FakeDiscovery[]) {
  const clock = new FakeClock();
  const logger = new MemoryLogger();
  const results: string[][] = [];
  const discovery = new Discovery(strategies, (nodes) => {
    results.push(nodes.map(({ address }) => formatHostPort(address)));
  });
  const random = { fraction: () => 0.5, bytes: (length: number) => new Uint8Array(length) };
  const address = { host: "10.0.0.9", port: 7000 };
  await discovery.start({ nodeName: "me@10.0.0.9", address, secrets: [], clock, random, logger });
  return { clock, logger, discovery, results };
}

const lookupMs = 20;
const [first, second] = ["10.0.0.1:7000", "10.0.0.2:7000"];

describe("discovery", () => {
  test("combines the results of all strategies", async () => {
    const [a, b] = [new FakeDiscovery(), new FakeDiscovery()];
    [a.found, b.found] = [[first], [second]];
    const { clock, results } = await startDiscovery([a, b]);
    expect(results.at(-1)).toEqual([first, second]);
    a.found = [];
    await clock.advance(lookupMs);
    expect(results.at(-1)).toEqual([second]);
  });

  test("keeps the nodes of a strategy that fails, and logs when it starts to fail and recovers", async () => {
    const [failing, other] = [new FakeDiscovery(), new FakeDiscovery()];
    [failing.found, other.found] = [[first], [second]];
    const { clock, logger, results, discovery } = await startDiscovery([failing, other]);
    failing.found = new Error("no answer");
    await clock.advance(1_000);
    expect(results.at(-1)).toEqual([first, second]);
    expect(logger.at("warn")).toHaveLength(1);
    expect(discovery.stats().discovery_failures).toBeGreaterThan(50);
    failing.found = [];
    await clock.advance(lookupMs);
    expect(results.at(-1)).toEqual([second]);
    expect(logger.at("info")).toEqual(["discovery recovered"]);
  });

  test("does not start if one of the strategies fails to start", async () => {
    const [good, bad] = [new FakeDiscovery(), new FakeDiscovery()];
    bad.start = () => Promise.reject(new Error("no port"));
    await expect(startDiscovery([good, bad])).rejects.toThrow("no port");
  });

  test("stops all strategies and timers", async () => {
    const found = new FakeDiscovery();
    const { clock, discovery } = await startDiscovery([found]);
    await discovery.stop();
    expect([found.host, clock.pending]).toEqual([undefined, 0]);
  });
});
