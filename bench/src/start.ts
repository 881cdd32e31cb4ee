import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { show } from "./figures.js";
import { buildRelease, LAST_RELEASE, ROOT } from "./last-release.js";
import { ServerProcess } from "./servers/server-process.js";
import { figure, median, medianRatio, table } from "./stats.js";

const ROUNDS = 9;
/** A server still compiles for a moment after it has begun to listen. */
const IDLE_MS = 1_000;

/** The largest ratios to the last release. */
const MOST = { cpuMs: 1.2, idleMb: 1.08 };

const APP = fileURLToPath(new URL("./joins/app.js", import.meta.url));
const BARE_SERVER = 'require("node:net").createServer().listen(process.env.PORT, "127.0.0.1")';

/** A way to start a server, with its result of each round. */
interface Start {
  /** The arguments of Node. */
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cpuMs: number[];
  readonly idleMb: number[];
}

/** The same start with this version and with the release. */
interface Comparison {
  readonly name: string;
  readonly own: Start;
  readonly released: Start;
}

/** Measures the CPU time of new processes until they listen, and their memory without clients. */
export async function benchStart(): Promise<void> {
  const compared = comparisons();
  const bare = startOf(["-e", BARE_SERVER]);
  await measure([...startsOf(compared), bare]);

  const medians = ({ cpuMs, idleMb }: Start) => [figure(median(cpuMs)), figure(median(idleMb))];
  const rows = compared.flatMap(({ name, own, released }) => {
    const cpuRatio = medianRatio(own.cpuMs, released.cpuMs);
    const savedMb = median(released.idleMb) - median(own.idleMb);
    return [
      [`${name}, ${LAST_RELEASE}`, ...medians(released), "", ""],
      [name, ...medians(own), cpuRatio.toFixed(2), figure(savedMb)],
    ];
  });

  show(
    `Node ${process.versions.node}; medians of ${ROUNDS} new processes each, started in turn. ` +
      `CPU: of all threads, until the server listens. idle: resident memory ${IDLE_MS / 1_000} s later.`,
  );
  const head = ["", "CPU, ms", "idle, MB", "CPU, ratio", "MB less"];
  const ownRows = compared.map(({ name, own }) => [name, ...medians(own)]);
  show(table(head.slice(0, 3), [...ownRows, ["Node alone", ...medians(bare)]]));
  // The manual does not compare versions of Simurgh, so this table is only printed.
  console.log(table(head, rows));
}

/** Prints the ratios to the release. Returns how many are out of range. */
export async function missedStarts(): Promise<number> {
  const compared = comparisons();
  await measure(startsOf(compared));

  const results = compared.flatMap(({ name, own, released }) => [
    { title: `${name}, CPU time`, ratio: medianRatio(own.cpuMs, released.cpuMs), most: MOST.cpuMs },
    { title: `${name}, idle memory`, ratio: medianRatio(own.idleMb, released.idleMb), most: MOST.idleMb },
  ]);

  const rows = results.map(({ title, ratio, most }) => [
    title,
    figure(ratio),
    `<= ${most}`,
    ratio <= most ? "ok" : "MISSED",
  ]);
  console.log(table([`start, compared with ${LAST_RELEASE}`, "measured", "expected", ""], rows));
  return rows.filter((row) => row.includes("MISSED")).length;
}

function comparisons(): Comparison[] {
  const release = buildRelease();

  const envOf = (folder: string) => ({ SIMURGH_ENTRY: pathToFileURL(join(folder, "dist/index.js")).href });
  const program = (folder: string) => startOf([APP], envOf(folder));
  const command = (folder: string) =>
    startOf([join(folder, "dist/cli/main.js"), "node", APP, "--log-level", "error"], envOf(folder));

  return [
    { name: "own program", own: program(ROOT), released: program(release) },
    { name: "`simurgh node`", own: command(ROOT), released: command(release) },
  ];
}

function startOf(args: readonly string[], env: NodeJS.ProcessEnv = {}): Start {
  return { args, env, cpuMs: [], idleMb: [] };
}

function startsOf(compared: readonly Comparison[]): Start[] {
  return compared.flatMap(({ own, released }) => [own, released]);
}

async function measure(starts: readonly Start[]): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    for (const { args, env, cpuMs, idleMb } of round % 2 === 0 ? starts : starts.toReversed()) {
      const server = await ServerProcess.start([process.execPath, ...args], env);
      cpuMs.push(server.usage().cpuS * 1_000);

      await pause(IDLE_MS);
      idleMb.push(server.usage().rssBytes / 1e6);
      await server.stop();
    }
  }
}
