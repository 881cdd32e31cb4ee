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
  const { OTHER } = process.env;
  const own = startsOf("simurgh", ROOT);
  const other =
    OTHER === undefined ? startsOf(LAST_RELEASE, buildRelease()) : startsOf("other version", resolve(OTHER));

  const withFlags = flags.map((flag) => ({ name: `simurgh, \`${flag}\``, args: [...flag.split(" "), APP] }));
  const floors = ["http", "net"].map((kind) => ({ name: `floor on \`node:${kind}\``, args: [FLOOR, kind] }));
  const further = [...withFlags, ...floors].map(contenderOf);

  const pairs = [
    [other.node, own.node],
    [other.fleet, own.fleet],
    [other.program, own.program],
  ];
  const contenders = [...pairs.flat(), ...further];

  try {
    for (let round = 0; round < ROUNDS; round++) await measureRound(contenders);
  } finally {
    await Promise.all(contenders.map(({ load }) => load.stop()));
  }

  show(
    `Node ${process.versions.node}; medians of ${ROUNDS} new processes each, which get ${SLICE_CLIENTS} clients in turn. ` +
      `joins: the first ${figure(FIRST_CLIENTS)} clients, per CPU second of all threads. ` +
      `bytes: resident memory for each of the first ${figure(IDLE_CLIENTS)} clients. total: the whole process with these clients. ` +
      "`simurgh up` has one node and the built-in load balancer, and both processes count. " +
      'The rows below "own program" are compared with it.',
  );
  const head = ["", "joins", "ratio", "bytes", "ratio", "total, MB"];
  show(table(head, [[own.node], [own.fleet], [own.program, ...further]].flatMap(rowsOf)));
  // The manual does not compare versions of Simurgh, so this table is only printed.
  console.log(table(head, pairs.flatMap(rowsOf)));
}

/** The ways to start the version in `folder`. */
function startsOf(version: string, folder: string): Record<"node" | "fleet" | "program", Contender> {
  const env = { SIMURGH_ENTRY: pathToFileURL(`${folder}/dist/index.js`).href };
  const command = (name: string, ...options: string[]): Contender =>
    contenderOf({
      name: `${version}, \`simurgh ${name}\``,
      args: [`${folder}/dist/cli/main.js`, name, APP, "--log-level", "error", ...options],
      env,
    });

  return {
    node: command("node"),
    fleet: command("up", "--nodes", "1", "--balancer", "embedded"),
    program: contenderOf({ name: `${version}, own program`, args: [APP], env }),
  };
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

/** Each is compared with the first. */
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
