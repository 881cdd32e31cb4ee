import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { describe, expect, test } from "vitest";
import type { ServerState } from "../../src/cli/balancer/balancer.js";
import { Pool } from "../../src/cli/balancer/embedded/pool.js";
import { type ProbeAnswer, type ProbeFailure, startTimeout } from "../../src/system/probe.js";
import { statusOf } from "../support/balancer/status.js";
import { turn } from "../support/channels/node.js";

/** A server with a process that counts its connections. */
function serverOf(name: string) {
  const process = { connections: 0, takeOver: async () => true, kill: () => {} };
  return { name, address: { host: "127.0.0.1", port: 1 }, weight: 100, process };
}

/** Sends new connections to the servers of a pool. */
function connect(pool: Pool, count: number): number[] {
  const processes = pool.members.map(
    ({ server }) => server.process as ReturnType<typeof serverOf>["process"],
  );
  for (let at = 0; at < count; at++) {
    const picked = pool.pick(new Set())?.server.process;
    for (const process of processes) if (process === picked) process.connections += 1;
  }
  return processes.map(({ connections }) => connections);
}

const poolOf = (count: number, slowStartMs = 0) => {
  const servers = Array.from({ length: count }, (_, index) => serverOf(`n${index + 1}`));
  const pool = new Pool(slowStartMs, () => {});
  for (const server of servers) pool.add(server).sinceMs = Number.NEGATIVE_INFINITY;
  const [first] = pool.members;
  assert(first !== undefined, "the pool has a server");
  return { pool, first };
};

const ready = { status: 200, headers: {} };
const notReady = { status: 503, headers: {} };
const results: Record<string, ProbeAnswer | ProbeFailure> = {
  r: ready,
  n: notReady,
  f: "failed",
  x: "refused",
};

describe("a server of the load balancer", () => {
  // r: ready, n: not ready, f: failed, x: connection refused
  test.each<[string, ServerState]>([
    ["", "up"],
    ["f", "up"],
    ["ff", "up"],
    ["fff", "down"],
    ["ffrff", "up"],
    ["x", "down"],
    ["n", "draining"],
    ["nr", "up"],
    ["nfff", "down"],
    ["nx", "down"],
    ["xf", "down"],
    ["xr", "up"],
    ["xrff", "up"],
    ["xrfff", "down"],
    ["xn", "draining"],
    ["xnr", "up"],
  ])("after the health checks %j is %s", (checks, state) => {
    const { pool, first } = poolOf(1);
    for (const check of checks) pool.report(first, results[check] ?? ready);
    expect(statusOf(first).state).toBe(state);
  });
});

describe("the server pool", () => {
  test("selects the server with the fewest connections in proportion to its weight", () => {
    const { pool, first } = poolOf(3);
    first.server = { ...first.server, weight: 200 };
    expect(connect(pool, 20)).toEqual([10, 5, 5]);
  });

  test("does not send every new connection to a new server", () => {
    const { pool } = poolOf(3, 3_600_000);
    connect(pool, 15);
    pool.add(serverOf("n4"));
    expect(connect(pool, 15)).toEqual([10, 10, 10, 0]);
  });

  test("sends a new server half of its share after half of the slow start", () => {
    const { pool } = poolOf(1, 3_600_000);
    pool.add(serverOf("n2")).sinceMs = performance.now() - 1_800_000;
    expect(connect(pool, 30)).toEqual([20, 10]);
  });

  test("selects no server that was tried, drains, is down or has the weight 0", () => {
    const { pool } = poolOf(4);
    const [one, two, three, four] = pool.members;
    assert(
      one !== undefined && two !== undefined && three !== undefined && four !== undefined,
      "the pool has four servers",
    );
    pool.report(two, "refused");
    pool.report(three, notReady);
    four.server = { ...four.server, weight: 0 };
    expect(pool.pick(new Set())).toBe(one);
    expect(pool.pick(new Set([one]))).toBeUndefined();
  });
});

describe("the timeout of a health check", () => {
  test("does not expire because the event loop was blocked", async () => {
    let isExpired = false;
    const expired = new Promise<void>((resolve) => {
      startTimeout(2, () => {
        isExpired = true;
        resolve();
      });
    });
    // Blocks the event loop for longer than the time limit.
    spawnSync(process.execPath, ["--version"]);
    await turn();
    await turn();
    expect(isExpired).toBe(false);
    await expired;
  });

  test("can be cancelled", async () => {
    const calls: string[] = [];
    startTimeout(4, () => calls.push("expired"))();
    await new Promise<void>((resolve) => {
      startTimeout(8, resolve);
    });
    expect(calls).toEqual([]);
  });
});
