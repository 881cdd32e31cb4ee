import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { show } from "./figures.js";
import { buildRelease, LAST_RELEASE, ROOT } from "./last-release.js";
import { BenchProcess, pinned, type Usage } from "./process.js";
import { ServerProcess } from "./servers/server-process.js";
import { figure, median, table } from "./stats.js";

const SERVER_CORE = 0;
const LOAD_CORE = 1;
const FIRST_CLIENTS = 4_000;
const IDLE_CLIENTS = 10_000;
/** The servers take turns after this many clients, so that changes of the machine's speed affect all. */
const SLICE_CLIENTS = 500;
const ROUNDS = 5;
/** A server still compiles for a moment after it has begun to listen. */
const SETTLE_MS = 300;

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const APP = pathOf("./joins/app.js");
const FLOOR = pathOf("./joins/floor.js");

/** A way to start a server. */
interface Variant {
  readonly name: string;
  /** The arguments of Node. */
  readonly args: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

/** What one new process has needed. */
interface Result {
  readonly joinsPerCpuS: number;
  readonly clientBytes: number;
  readonly totalMb: number;
}

/** A variant with its clients, and its result of each round. */
interface Contender {
  readonly variant: Variant;
  readonly load: BenchProcess;
  readonly results: Result[];
}

/**
 * Measures the first clients of new processes, as after a deploy. The servers start as users start them, and no collection of garbage is
 * forced. `flags` are options of Node, each for one more variant of the program.
 */
export async function benchJoins(flags: readonly string[]): Promise<void> {
  const groups = variantGroups(flags).map((variants) => variants.map(contenderOf));
  const contenders = groups.flat();

  try {
    for (let round = 0; round < ROUNDS; round++) await measureRound(contenders);
  } finally {
    await Promise.all(contenders.map(({ load }) => load.stop()));
  }

  show(
    `Node ${process.versions.node}; medians of ${ROUNDS} new processes each, which get ${SLICE_CLIENTS} clients in turn. ` +
      `joins: the first ${figure(FIRST_CLIENTS)} clients, per CPU second of all threads. ` +
      `bytes: resident memory for each of the first ${figure(IDLE_CLIENTS)} clients. total: the whole process with these clients. ` +
      "`simurgh up` has one node and the built-in load balancer, and both processes count. A ratio is to the last release's row above.",
  );
  show(table(["", "joins", "ratio", "bytes", "ratio", "total, MB"], groups.flatMap(rowsOf)));
}

/** The first variant of each group is the one that the others are compared with. */
function variantGroups(flags: readonly string[]): Variant[][] {
  const { OTHER } = process.env;
  const other =
    OTHER === undefined
      ? { name: LAST_RELEASE, folder: buildRelease() }
      : { name: "other version", folder: resolve(OTHER) };
  const versions = [other, { name: "simurgh", folder: ROOT }];

  const envOf = (folder: string) => ({ SIMURGH_ENTRY: pathToFileURL(`${folder}/dist/index.js`).href });
  const commands = versions.map(({ name, folder }) => ({
    name: `${name}, \`simurgh node\``,
    args: [`${folder}/dist/cli/main.js`, "node", APP, "--log-level", "error"],
    env: envOf(folder),
  }));
  const fleets = versions.map(({ name, folder }) => ({
    name: `${name}, \`simurgh up\``,
    args: [
      `${folder}/dist/cli/main.js`,
      "up",
      APP,
      "--nodes",
      "1",
      "--balancer",
      "embedded",
      "--log-level",
      "error",
    ],
    env: envOf(folder),
  }));
  const programs = versions.map(({ name, folder }) => ({
    name: `${name}, own program`,
    args: [APP],
    env: envOf(folder),
  }));
  const withFlags = flags.map((flag) => ({ name: `simurgh, \`${flag}\``, args: [...flag.split(" "), APP] }));
  const floors = ["http", "net"].map((kind) => ({ name: `floor on \`node:${kind}\``, args: [FLOOR, kind] }));

  return [commands, fleets, [...programs, ...withFlags, ...floors]];
}

function contenderOf(variant: Variant): Contender {
  return { variant, load: new BenchProcess("./load/worker.js", LOAD_CORE), results: [] };
}

/** A contender during one round. */
interface Run extends Contender {
  readonly server: ServerProcess;
  /** The usage of the server by the number of its clients. */
  readonly usages: Map<number, Usage>;
}

async function measureRound(contenders: readonly Contender[]): Promise<void> {
  const runs: Run[] = [];
  for (const contender of contenders) {
    const { args, env = {} } = contender.variant;
    const server = await ServerProcess.start(pinned(SERVER_CORE, [process.execPath, ...args]), env);
    runs.push({ ...contender, server, usages: new Map() });
  }

  await pause(SETTLE_MS);
  for (const { server, usages } of runs) usages.set(0, server.usage());

  for (let clients = SLICE_CLIENTS; clients <= IDLE_CLIENTS; clients += SLICE_CLIENTS) {
    for (const { server, load, usages } of runs) {
      await load.ask({ ask: "connect", dialect: "simurgh", port: server.port, count: SLICE_CLIENTS });
      usages.set(clients, server.usage());
    }
    runs.reverse();
  }

  for (const { server, load, usages, results } of runs) {
    results.push(resultOf(usages));
    await server.stop();
    await load.ask({ ask: "close" });
  }
}

function resultOf(usages: ReadonlyMap<number, Usage>): Result {
  const cpuS = (clients: number) => usages.get(clients)?.cpuS ?? Number.NaN;
  const rssBytes = (clients: number) => usages.get(clients)?.rssBytes ?? Number.NaN;

  return {
    joinsPerCpuS: FIRST_CLIENTS / (cpuS(FIRST_CLIENTS) - cpuS(0)),
    clientBytes: (rssBytes(IDLE_CLIENTS) - rssBytes(0)) / IDLE_CLIENTS,
    totalMb: rssBytes(IDLE_CLIENTS) / 1e6,
  };
}

function rowsOf(group: readonly Contender[]): string[][] {
  const reference = group[0]?.results ?? [];

  return group.map(({ variant, results }) => {
    const value = (key: keyof Result) => figure(median(results.map((result) => result[key])));
    const ratio = (key: keyof Result) => {
      const ratios = results.map((result, round) => result[key] / (reference[round]?.[key] ?? Number.NaN));
      return median(ratios).toFixed(2);
    };

    const joins = [value("joinsPerCpuS"), ratio("joinsPerCpuS")];
    const bytes = [value("clientBytes"), ratio("clientBytes")];
    return [variant.name, ...joins, ...bytes, value("totalMb")];
  });
}
