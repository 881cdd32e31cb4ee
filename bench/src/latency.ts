import { show } from "./figures.js";
import { type BusyCase, BusyCluster, measureBusy } from "./latency/busy-handler.js";
import { type Node, phoenixNodes, type StartNodes, simurghNodes, withNode } from "./latency/nodes.js";
import { rateOfLatest, slowLinkAgeMs } from "./latency/slow-link.js";
import { Storm } from "./latency/storm.js";
import { figure, median, percentile, table } from "./stats.js";
import { OTHER_VERSION, OWN_VERSION, VERSIONS } from "./versions.js";

const LINK_S = 30;
const RATE_SLICES = 7;
const BUSY_ROUNDS = 6;
const STORM_CLIENTS = 10_000;
const STORM_ROUNDS = 6;

/** The program of the release in `bench/phoenix`. */
const { PHOENIX } = process.env;

const ownNodes = simurghNodes(OWN_VERSION);

const millis = (ms: number): string => `${figure(ms)} ms`;

const bothSlowLinks = (node: Node, seconds: number) =>
  Promise.all([slowLinkAgeMs(node, "room:feed", seconds), slowLinkAgeMs(node, "latest:feed", seconds)]);

async function showSlowLink(): Promise<void> {
  const [plainMs, latestMs] = await withNode(ownNodes, (node) => bothSlowLinks(node, LINK_S));
  const rate = await withNode(ownNodes, (node) =>
    withNode(simurghNodes(OTHER_VERSION ?? OWN_VERSION), (other) => rateOfLatest(node, other, RATE_SLICES)),
  );

  const baseline = OTHER_VERSION === undefined ? "an ordinary event" : "the other version";
  const head = ["slow link", `oldest message in ${LINK_S} s`, `rate for quick clients, to ${baseline}`];
  show(
    table(head, [
      ["ordinary event", millis(plainMs), "-"],
      ["latest", millis(latestMs), figure(rate)],
    ]),
  );
}

async function showBusyHandler(): Promise<void> {
  const own = await BusyCluster.start(ownNodes);
  const phoenix = PHOENIX === undefined ? undefined : await BusyCluster.start(phoenixNodes(PHOENIX));

  const cases: (BusyCase & { readonly name: string })[] = [
    { name: "simurgh, no computation", cluster: own, event: undefined },
    { name: "simurgh, in the handler", cluster: own, event: "compute" },
    { name: "simurgh, in a worker thread", cluster: own, event: "compute in worker" },
  ];
  if (phoenix !== undefined) {
    cases.push(
      { name: "Phoenix, no computation", cluster: phoenix, event: undefined },
      { name: "Phoenix, in the handler", cluster: phoenix, event: "compute" },
    );
  }

  const results = await measureBusy(cases, BUSY_ROUNDS).finally(() =>
    Promise.all([own.stop(), phoenix?.stop()]),
  );
  const rows = results.map(({ p50Ms, p99Ms }, at) => [cases[at]?.name ?? "", millis(p50Ms), millis(p99Ms)]);
  show(table(["busy handler", "p50 from publish to receipt", "p99"], rows));
}

type Leaving = Parameters<Storm["leave"]>[0];

/** Clients connect to a new node at once, and then leave it at once. */
function measureStorm(startNodes: StartNodes, count: number, leaving: Leaving) {
  return withNode(startNodes, async ({ process, port }) => {
    const cpuS = () => process.ask<number>({ ask: "cpu" });
    const storm = new Storm(port);

    try {
      const beforeS = await cpuS();
      const { inMs, waitsMs } = await storm.connect(count);
      if (inMs.length < count) throw new Error(`only ${inMs.length} of ${count} clients have joined`);
      const joinedS = await cpuS();
      const leaveWaitsMs = await storm.leave(leaving);

      return {
        leaving,
        stormMs: percentile(inMs, 1),
        stormCpuMs: (joinedS - beforeS) * 1_000,
        stormP99Ms: percentile(waitsMs, 0.99),
        leaveCpuMs: ((await cpuS()) - joinedS) * 1_000,
        leaveWaitMs: percentile(leaveWaitsMs, 1),
      };
    } finally {
      await storm.stop();
    }
  });
}

type StormFigures = Awaited<ReturnType<typeof measureStorm>>;

function stormRow(name: string, runs: readonly StormFigures[]): string[] {
  const p99sMs = runs.map((run) => run.stormP99Ms);
  const leaveWaitMs = (how: Leaving) =>
    median(runs.filter((run) => run.leaving === how).map((run) => run.leaveWaitMs));

  return [
    name,
    millis(median(runs.map((run) => run.stormMs))),
    millis(median(runs.map((run) => run.stormCpuMs))),
    millis(median(p99sMs)),
    millis(Math.max(...p99sMs)),
    millis(leaveWaitMs("close frame")),
    millis(leaveWaitMs("kill")),
  ];
}

async function showStorm(): Promise<void> {
  const servers = VERSIONS.map((version) => ({ name: version.name, startNodes: simurghNodes(version) }));
  if (PHOENIX !== undefined) servers.push({ name: "Phoenix", startNodes: phoenixNodes(PHOENIX) });

  const runs = servers.map((): StormFigures[] => []);
  for (let round = 0; round < STORM_ROUNDS; round++) {
    const leaving = round % 2 === 0 ? "close frame" : "kill";
    for (const [at, { startNodes }] of servers.entries()) {
      runs[at]?.push(await measureStorm(startNodes, STORM_CLIENTS, leaving));
    }
  }

  const head = [
    `storm of ${figure(STORM_CLIENTS)} clients`,
    "all have joined",
    "CPU time",
    "p99 of replies",
    "in the worst round",
    "all close: slowest reply",
    "all are killed: slowest reply",
  ];
  const rows = servers.map(({ name }, at) => stormRow(name, runs[at] ?? []));
  show(table(head, rows));
}

const cases = { link: showSlowLink, handler: showBusyHandler, storm: showStorm };

/** How old messages are when they arrive. Without words: all cases. */
export async function benchLatency(words: readonly string[]): Promise<void> {
  for (const [name, run] of Object.entries(cases)) {
    if (words.length === 0 || words.includes(name)) await run();
  }
}

/** A ratio of two figures from one run, and the most that it may be. */
interface Gate {
  readonly what: string;
  readonly ratio: number;
  readonly most: number;
}

async function slowLinkGates(): Promise<Gate[]> {
  const [plainMs, latestMs] = await withNode(ownNodes, (node) => bothSlowLinks(node, 6));
  const rate = await withNode(ownNodes, (node) => rateOfLatest(node, node, 3));

  return [
    { what: "age on a slow link, latest to ordinary", ratio: latestMs / plainMs, most: 0.5 },
    { what: "CPU time of a delivery, latest to ordinary", ratio: 1 / rate, most: 1.25 },
  ];
}

async function busyHandlerGates(): Promise<Gate[]> {
  const cluster = await BusyCluster.start(ownNodes);
  const cases = ["compute in worker", "compute"].map((event) => ({ cluster, event }));
  const [inWorker, inHandler] = await measureBusy(cases, 2).finally(() => cluster.stop());

  const ratio = Number(inWorker?.p99Ms) / Number(inHandler?.p99Ms);
  return [{ what: "p99 with a busy handler, worker thread to handler", ratio, most: 0.5 }];
}

async function stormGates(): Promise<Gate[]> {
  const runs = [
    await measureStorm(ownNodes, STORM_CLIENTS, "close frame"),
    await measureStorm(ownNodes, STORM_CLIENTS, "kill"),
  ];

  // No gate for the joins: their slowest replies come from garbage collections, and on a fast machine hardly depend on the slices.
  return runs.map(({ leaving, leaveWaitMs, leaveCpuMs }) => ({
    what: `slowest reply while all leave (${leaving}), to its CPU time`,
    ratio: leaveWaitMs / leaveCpuMs,
    most: 0.3,
  }));
}

/** Short runs for `check`. Returns the number of ratios that are out of range. */
export async function missedLatencies(): Promise<number> {
  const gates = [...(await slowLinkGates()), ...(await busyHandlerGates()), ...(await stormGates())];
  const holds = ({ ratio, most }: Gate): boolean => ratio <= most;

  const rows = gates.map((gate) => [
    gate.what,
    figure(gate.ratio),
    `<= ${gate.most}`,
    holds(gate) ? "ok" : "MISSED",
  ]);
  console.log(table(["latency", "measured", "expected", ""], rows));
  return gates.filter((gate) => !holds(gate)).length;
}
