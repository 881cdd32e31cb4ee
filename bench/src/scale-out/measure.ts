import { setTimeout as pause } from "node:timers/promises";
import type { Cluster, Cost, Costs } from "./cluster.js";
import { Load } from "./load.js";
import type { Operation } from "./operations.js";

const SETTLE_MS = 500;
const IDLE_S = 2;

export interface Result {
  /** Per second, with silent clients. */
  readonly idle: Costs;
  /** Per operation, without the idle costs. */
  readonly rounds: readonly Costs[];
  readonly deliveredShare: number;
}

/** Measures one operation on each cluster. The clusters take turns, in alternating order. */
export async function measure(
  clusters: readonly Cluster[],
  operation: Operation,
  roundCount: number,
): Promise<Result[]> {
  const pairs = clusters.map((cluster) => ({ cluster, load: new Load(operation) }));

  try {
    for (const { cluster, load } of pairs) await load.connect(cluster.ports);
    for (const { load } of pairs) await load.warmUp();
    await pause(SETTLE_MS);

    const sides = await Promise.all(
      pairs.map(async ({ cluster, load }) => {
        const rounds: Costs[] = [];
        return { cluster, load, rounds, idle: await ratesOf(cluster, load, IDLE_S) };
      }),
    );

    for (let round = 0; round < roundCount; round++) {
      for (const { cluster, load, idle, rounds } of round % 2 === 0 ? sides : [...sides].reverse()) {
        const busy = await load.during(async () => {
          await pause(1_000 * operation.leadS);
          return ratesOf(cluster, load, operation.measureS);
        });
        await load.settle();
        rounds.push(costsOf((cost) => (busy[cost] - idle[cost]) / busy.operations));
      }
    }
    return sides.map(({ load, idle, rounds }) => ({ idle, rounds, deliveredShare: load.deliveredShare }));
  } finally {
    for (const { load } of pairs) load.close();
  }
}

/** The costs and the operations per second. */
async function ratesOf(
  cluster: Cluster,
  load: Load,
  seconds: number,
): Promise<Costs & { operations: number }> {
  const read = async () => ({ atMs: performance.now(), count: load.count, costs: await cluster.read() });
  const [before] = await Promise.all([read(), pause(1_000 * seconds)]);
  const after = await read();

  const elapsedS = (after.atMs - before.atMs) / 1_000;
  return {
    ...costsOf((cost) => (after.costs[cost] - before.costs[cost]) / elapsedS),
    operations: (after.count - before.count) / elapsedS,
  };
}

function costsOf(calculate: (cost: Cost) => number): Costs {
  return {
    cpuUs: calculate("cpuUs"),
    bytes: calculate("bytes"),
    serverCpuUs: calculate("serverCpuUs"),
    bystanderCpuUs: calculate("bystanderCpuUs"),
    bystanderBytes: calculate("bystanderBytes"),
  };
}
