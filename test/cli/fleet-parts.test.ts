import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { startAutoscaler } from "../../src/cli/fleet/autoscaler.js";
import { type Fleet, serversOf } from "../../src/cli/fleet/fleet.js";
import type { FleetNode } from "../../src/cli/fleet/fleet-node.js";
import { requestHandler } from "../../src/cli/fleet/request-handler.js";
import { policyDefaults } from "../../src/cluster/autoscale/policy.js";
import type { NodeStage } from "../../src/cluster/node-report.js";
import { noProcess } from "../support/balancer/backend.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());
/** Advances the clock. */
const advance = (ms = 0) => vi.advanceTimersByTimeAsync(ms);

test("the fleet refuses an unknown command, such as one of a newer version", async () => {
  // For an unknown command, the handler reads only `isUp`. The types do not contain the command.
  const handler = requestHandler({ isUp: true } as Fleet, false, () => {});
  const handled = handler.handle({ command: "dance" } as never, () => {});
  await expect(handled).rejects.toMatchObject({ code: "fleet_request_refused" });
});

/** A node that has been ready. */
const node = (name: string, port: number, stage: NodeStage = "ready") =>
  ({
    name,
    stage,
    listening: { address: { host: "127.0.0.1", port }, healthPort: undefined },
    clients: noProcess,
  }) as const;

describe("the servers of the load balancer", () => {
  test("get few new connections while another server is preferred", () => {
    const preferred = node("c", 3);
    const servers = serversOf([node("a", 1, "draining"), node("b", 2), preferred], preferred);
    expect(servers.map(({ weight }) => weight)).toEqual([0, 1, 100]);
  });

  test("get no new connections while they restart, unless no node is ready", () => {
    const weights = (...nodes: Parameters<typeof serversOf>[0]) =>
      serversOf(nodes, undefined).map(({ weight }) => weight);
    expect(weights(node("a", 1, "starting"), node("b", 2))).toEqual([0, 100]);
    expect(weights(node("a", 1, "starting"), node("b", 2, "draining"))).toEqual([100, 0]);
  });
});

describe("the autoscaler of a fleet", () => {
  const policy = {
    ...policyDefaults,
    signals: { connections: { capacity: 10, target: 1 } },
    maxNodes: 2,
    scaleInDelayMs: 0,
  };

  /** A fleet without processes. Each node has `connections` clients. */
  const run = (names: readonly string[], connections: number) => {
    const stages = new Map(names.map((name) => [name, "ready" as NodeStage]));
    const errors: Error[] = [];
    const lines: string[] = [];
    const log = (line: string) => void lines.push(line);
    const fleet = {
      get nodes() {
        return [...stages].map(([name, stage]) => {
          const report = () => ({ name, stage, measuredAtMs: performance.now(), values: { connections } });
          // The autoscaler uses only these properties.
          return { name, stage, report, row: async () => ({ connections }) } as unknown as FleetNode;
        });
      },
      addNode: () => {
        const [error] = errors.splice(0, 1);
        if (error !== undefined) throw error;
        const name = `n${stages.size + 1}`;
        stages.set(name, "starting");
        return { node: { name } as FleetNode, started: Promise.resolve() };
      },
      drain: ({ name }: FleetNode): Promise<void> => {
        stages.set(name, "draining");
        return new Promise(() => {});
      },
    };
    const paused = { isPaused: false };
    const isPaused = () => paused.isPaused;
    const stop = startAutoscaler({ fleet, policy, drainMsMax: 1_000, isPaused, out: log, err: log });
    return { stop, paused, stages, errors, lines };
  };

  test("decides once a second, and logs the reason", async () => {
    const { stop, stages, lines } = run(["n1"], 35);
    await advance(3_000);
    expect([...stages]).toEqual([
      ["n1", "ready"],
      ["n2", "starting"],
    ]);
    expect(lines).toEqual(["autoscale 1 -> 2 nodes (usage: connections 350 %)"]);
    stop();
    await advance(120_000);
    expect(stages.size).toBe(2);
  });

  test("drains one node at a time", async () => {
    const { stop, stages, lines } = run(["n9", "n10", "n11"], 1);
    await advance(120_000);
    expect([...stages.values()]).toEqual(["draining", "ready", "ready"]);
    expect(lines).toEqual([expect.stringContaining("autoscale 3 -> 2 nodes")]);
    stop();
  });

  test("logs an error once, and tries again", async () => {
    const { stop, stages, errors, lines } = run(["n1"], 35);
    errors.push(new Error("no memory"), new Error("no memory"));
    await advance(3_000);
    expect(stages.size).toBe(2);
    expect(lines.filter((line) => line.includes("failed"))).toEqual(["autoscale failed: no memory"]);
    stop();
  });

  test("makes no decisions while it is paused", async () => {
    const { stop, paused, stages } = run(["n1"], 35);
    paused.isPaused = true;
    await advance(5_000);
    expect(stages.size).toBe(1);
    paused.isPaused = false;
    await advance(1_000);
    expect(stages.size).toBe(2);
    stop();
  });
});
