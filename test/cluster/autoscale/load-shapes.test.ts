import { describe, expect, it, onTestFinished, vi } from "vitest";
import { startAutoscaler } from "../../../src/cli/fleet/autoscaler.js";
import type { ScalableFleet } from "../../../src/cli/fleet/scale.js";
import { type SignalName, signalNames } from "../../../src/cluster/node-report.js";
import { listMetrics } from "../../../src/endpoint/endpoint-metrics.js";
import { metricsText } from "../../../src/metrics/text.js";
import { socket } from "../../../src/sockets/socket-definition.js";
import { systemClock } from "../../../src/system/clock.js";
import { startNodeOn, turn } from "../../support/channels/node.js";
import { FakeAdapter } from "../../support/engines/fake-adapter.js";
import { FakeClock } from "../../support/fake-clock.js";
import { node, policyOf } from "./support.js";

/** The share of its capacity that a node reports. Undefined: it is blocked, and reports nothing. */
type Shape = (at: { second: number; index: number; size: number }) => number | undefined;

/** Runs the autoscaler of `up` for five minutes, with a target of 0.6. Returns the size of the fleet after each second. */
async function sizesFor(signal: SignalName, firstSize: number, shape: Shape): Promise<number[]> {
  const clock = new FakeClock();
  vi.spyOn(systemClock, "every").mockImplementation((periodMs, run) => clock.every(periodMs, run));
  vi.spyOn(systemClock, "monotonic").mockImplementation(() => clock.monotonic());
  onTestFinished(() => void vi.restoreAllMocks());

  let started = 0;
  const createNode = () => ({
    last: node(`n${started++}`),
    report() {
      return this.last;
    },
    row: async () => ({ connections: 0 }),
  });
  const nodes = Array.from({ length: firstSize }, createNode);
  const addNode = () => {
    nodes.push(createNode());
    return { node: nodes.at(-1), started: Promise.resolve() };
  };
  // Real nodes are processes. These have only what the autoscaler uses.
  const fleet = { nodes, addNode, drain: async () => nodes.pop() } as unknown as ScalableFleet;
  const policy = policyOf({ signals: { [signal]: { capacity: 1, target: 0.6 } }, scaleInDelayMs: 60_000 });
  startAutoscaler({ fleet, policy, drainMsMax: 0, isPaused: () => false, out() {}, err() {} });

  const sizes: number[] = [];
  for (let second = 0; second < 300; second++) {
    for (const [index, one] of nodes.entries()) {
      const value = shape({ second, index, size: nodes.length });
      if (value === undefined) continue;
      one.last = { ...one.last, measuredAtMs: clock.monotonic(), values: { [signal]: value } };
    }
    await clock.advance(1_000, turn);
    sizes.push(nodes.length);
  }
  return sizes;
}

const changesOf = (sizes: number[]) => sizes.filter((size, second) => size !== sizes[second - 1]);

describe.each(signalNames.filter((name) => name !== "connections"))("short spikes of %s", (signal) => {
  const peak = signal === "eventLoop" ? 1 : 100;

  it.each<[string, Shape]>([
    ["on all nodes at once", ({ second }) => (second % 30 < 2 ? peak : 0)],
    ["on one node after the other", ({ second, index }) => ((second + 5 * index) % 30 < 5 ? peak : 0)],
    ["every five seconds", ({ second }) => (second % 5 === 0 ? peak : 0)],
    ["on top of steady load", ({ second, size }) => (second % 30 < 5 ? peak : 0.55 / size)],
  ])("%s neither add nor keep nodes", async (_name, shape) => {
    expect(changesOf(await sizesFor(signal, 6, shape))).toEqual([6, 5, 4, 3, 2, 1]);
  });
});

describe.each(signalNames)("sustained load of %s", (signal) => {
  const delayMaxS = signal === "connections" ? 0 : 20;

  it.each([
    [0.67, 0],
    [0.67, 60],
    [1, 60],
  ])("at %f from second %i adds one node in time, until it ends", async (load, fromS) => {
    const shape: Shape = ({ second, size }) => (second >= fromS && second < 150 ? load / size : 0);
    const sizes = await sizesFor(signal, 1, shape);

    expect(sizes[fromS + delayMaxS]).toBe(2);
    expect(changesOf([1, ...sizes])).toEqual([1, 2, 1]);
  });

  it("adds one node after the other on a ramp", async () => {
    const sizes = await sizesFor(signal, 1, ({ second, size }) => Math.min(2.3, second / 100) / size);
    expect(changesOf(sizes)).toEqual([1, 2, 3, 4]);
  });

  it("adds a node despite short dips", async () => {
    const sizes = await sizesFor(signal, 1, ({ second, size }) => (second % 10 === 9 ? 0 : 0.9 / size));
    expect(changesOf([1, ...sizes])).toEqual([1, 2]);
  });
});

describe("the autoscaler", () => {
  it("adds a node if the event loop is blocked most of the time, and so reports rarely", async () => {
    const sizes = await sizesFor("eventLoop", 1, ({ second }) => [1, 0, 0][second % 10]);
    expect(sizes[29]).toBe(2);
  });

  it("ignores the lag that all nodes report while one peer after the other is blocked", async () => {
    const sizes = await sizesFor("publishLagMs", 6, ({ second, size }) => (second % 30 < 2 * size ? 100 : 0));
    expect(changesOf(sizes)).toEqual([6, 5, 4, 3, 2, 1]);
  });
});

it("simurgh_fleet_nodes_wanted ignores a spike, and follows sustained load without being read", async () => {
  let busy = 0;
  const fleet = { processLoad: { eventLoop: () => busy, rssBytes: () => 0 } };
  const { core, clock } = await startNodeOn(new FakeAdapter(), socket(), { fleet });
  onTestFinished(() => core.stop());
  clock.pass(30_000);

  busy = 1;
  clock.pass(3_000);
  expect(metricsText(listMetrics(core))).toContain("\nsimurgh_fleet_nodes_wanted 1\n");

  clock.pass(17_000);
  expect(metricsText(listMetrics(core))).toContain("\nsimurgh_fleet_nodes_wanted 2\n");
});
