import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { show } from "./figures.js";
import { type Row, row, tableOf } from "./fleet/goals.js";
import { MeasuredFleet, type Result } from "./overload/measured-fleet.js";
import { plotGoodput, type Series } from "./overload/plot.js";
import { workloads } from "./overload/workloads.js";
import { figure, table } from "./stats.js";

const balancers = ["haproxy", "embedded"];
/** Share of the best goodput that must remain under the highest load. */
const shareMin = 0.8;
const recoveryMsMax = 10_000;

const chat = fileURLToPath(
  new URL("./examples/chat/dist/server.js", import.meta.resolve("simurgh/package.json")),
);

interface Size {
  readonly clients: number;
  /** The duration of each load. */
  readonly seconds: number;
  /** Number of loads to find the capacity. Each one is twice the previous one. */
  readonly searchMax: number;
  /** The measured loads, as multiples of the capacity. */
  readonly multiples: readonly number[];
}

const full: Size = { clients: 2_000, seconds: 6, searchMax: 10, multiples: [0.5, 1, 2, 4] };
const short: Size = { clients: 300, seconds: 2, searchMax: 2, multiples: [4] };

/**
 * Loads a fleet with half to four times its capacity. Arguments: load balancers, workloads, a number of clients, a
 * file for the chart.
 */
export async function benchOverload(words: readonly string[]): Promise<void> {
  const names = [...balancers, ...Object.keys(workloads)];
  const unknown = words.filter((word) => !names.includes(word) && !/^\d+$|\.svg$/.test(word));
  if (unknown.length > 0)
    throw new Error(`unknown argument ${unknown.join(", ")}; expected: ${names.join(", ")}`);
  const chosen = (all: readonly string[]) => {
    const named = all.filter((one) => words.includes(one));
    return named.length > 0 ? named : all;
  };
  const clients = Number(words.find((word) => /^\d+$/.test(word)) ?? full.clients);
  const folder = mkdtempSync(join(tmpdir(), "simurgh-overload-"));
  console.log(`${clients} clients, ${full.seconds} s for each load; files: ${folder}\n`);
  const all: Series[] = [];
  for (const balancer of chosen(balancers)) {
    const size = { ...full, clients };
    all.push(...(await overload(balancer, chosen(Object.keys(workloads)), size, folder)));
  }
  const svg = words.find((word) => word.endsWith(".svg")) ?? join(folder, "overload.svg");
  writeFileSync(svg, plotGoodput(all));
  writeFileSync(join(folder, "overload.json"), `${JSON.stringify(all, undefined, 1)}\n`);
  show(
    `${clients} clients; the requested loads are up to ${full.multiples.at(-1)} times what the fleet can handle.`,
  );
  show(summaryOf(all));
  console.log(`chart: ${svg}`);
  if (all.flatMap(goalsOf).some(({ kept }) => !kept)) process.exitCode = 1;
}

/** A short version for `check`: 300 clients, one load balancer. Resolves with the number of missed goals. */
export async function missedUnderOverload(): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-overload-"));
  const all = await overload("auto", Object.keys(workloads), short, folder);
  return all.flatMap(goalsOf).filter(({ kept }) => !kept).length;
}

/** Runs all workloads on one fleet. */
async function overload(
  balancer: string,
  names: readonly string[],
  { clients, seconds, searchMax, multiples }: Size,
  folder: string,
): Promise<Series[]> {
  const args = ["--nodes", "3", "--balancer", balancer];
  const fleet = await MeasuredFleet.start(args, folder, balancer, chat);
  const all: Series[] = [];
  try {
    for (const name of names) {
      const workload = workloads[name];
      if (workload === undefined) continue;
      const run = (perSecond: number) =>
        fleet.run(workload, perSecond, clients, seconds * workload.durationFactor);
      const capacity = await capacityOf(run, workload.from, searchMax);
      const results: (Result & { multiple: number })[] = [];
      for (const multiple of multiples) results.push({ multiple, ...(await run(capacity * multiple)) });
      const best = Math.max(capacity, ...results.map(({ goodput }) => goodput));
      const series = { balancer, workload: name, best, results };
      all.push(series);
      console.log(`${balancer}, ${name}: ${workload.what}; maximum ${figure(best)} per second`);
      console.log(`${resultTable(series)}\n\n${tableOf(goalsOf(series))}\n`);
    }
  } finally {
    await fleet.stop();
  }
  return all;
}

/** Doubles the load until the goodput falls. Resolves with the best goodput. */
async function capacityOf(
  run: (perSecond: number) => Promise<Result>,
  from: number,
  searchMax: number,
): Promise<number> {
  let best = 0;
  for (let n = 0; n < searchMax; n++) {
    const { offered, goodput } = await run(from * 2 ** n);
    best = Math.max(best, goodput);
    if (goodput < offered * shareMin) break;
  }
  if (best === 0) throw new Error("the fleet completed no operations under the first load");
  return best;
}

/** One row for each workload, with the results under the highest load. */
function summaryOf(all: readonly Series[]): string {
  const rows = all.map(({ balancer, workload, best, results }) => {
    const last = results.at(-1);
    const recoveryMs = Math.max(...results.map((one) => one.recoveryMs));
    const share = `${Math.round(((last?.goodput ?? 0) / best) * 100)} %`;
    return [`${balancer}, ${workload}`, figure(best), share, `${figure(recoveryMs / 1_000)} s`];
  });
  return table(["", "maximum per second", `at x${full.multiples.at(-1)}`, "normal latency after"], rows);
}

function resultTable({ results, best }: Series): string {
  const millis = (ms: number) => `${figure(ms)} ms`;
  const count = (value: number) => value.toLocaleString("en-US");
  const rows = results.map((one) => [
    `x${one.multiple}`,
    figure(one.offered),
    figure(one.goodput),
    `${Math.round((one.goodput / best) * 100)} %`,
    millis(one.p50Ms),
    millis(one.p99Ms),
    count(one.disconnects),
    count(one.lost),
    millis(one.healthMsMax),
    `${figure(one.recoveryMs / 1_000)} s`,
  ]);
  const head = ["load", "offered/s", "goodput/s", "of max", "p50", "p99", "disconnects", "lost"];
  return table([...head, "/health, max", "recovery"], rows);
}

/** The goals. */
function goalsOf({ results, best }: Series): Row[] {
  const last = results.at(-1);
  const share = (last?.goodput ?? 0) / best;
  const disconnects = results.reduce((sum, one) => sum + one.disconnects, 0);
  const recoveryMs = Math.max(...results.map((one) => one.recoveryMs));
  const goodput = {
    what: `goodput at x${last?.multiple}, share of the maximum`,
    measured: `${Math.round(share * 100)} %`,
    aim: `>= ${shareMin * 100} %`,
    kept: share >= shareMin,
  };
  const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`;
  return [
    goodput,
    row("connections closed by the fleet", disconnects, 0),
    row("time until normal latency", recoveryMs, recoveryMsMax, seconds),
  ];
}
