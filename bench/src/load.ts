import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { LoadReport } from "phoenix-load";
import { show } from "./figures.js";
import { loadTool } from "./fleet/load.js";
import { BenchProcess } from "./process.js";
import { figure, median, table } from "./stats.js";
import { Capture, type Segment } from "./wire/capture.js";

const SERVER_CORE = 0;
const LOAD_CORE = 1;
const ROUNDS = 3;
const STATS = ["p50", "p90", "p99"] as const;

/** The compared loads: size of the rooms, and messages a second. */
const CASES = [
  { name: "topics of 10, 100/s", connections: 200, room: 10, rate: 100 },
  { name: "one topic of 50, 50/s", connections: 50, room: 50, rate: 50 },
  { name: "one topic of 200, 20/s", connections: 200, room: 200, rate: 20 },
  { name: "one topic of 1,000, 10/s", connections: 1_000, room: 1_000, rate: 10 },
] as const;
type Case = (typeof CASES)[number];

/**
 * Share of the deliveries that may be missing in the capture, because tcpdump drops packets without a core.
 */
const missedMax = 0.05;

interface Round {
  /** Latencies of the load tool and of the packets in microseconds, for each of {@link STATS}. */
  readonly tool: readonly number[];
  readonly wire: readonly number[];
  readonly sendLagUs: number;
  /** CPU time of the load tool for 1,000 frames. */
  readonly cpuMs: number;
}

const run = promisify(execFile);

/** Runs the load tool against a server on the other core. */
async function load({ connections, room, rate }: Case, port: number, json: string): Promise<LoadReport> {
  const flags = {
    url: `ws://127.0.0.1:${port}/socket`,
    connections,
    topic: "room:{n}",
    "clients-per-topic": room,
    rate,
    duration: "5s",
    workers: 1,
    json,
  };
  const args = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, String(value)]);
  await run("taskset", ["-c", `${LOAD_CORE}`, process.execPath, loadTool, "--keep-awake", ...args]);
  // The load tool has just written it.
  return JSON.parse(await readFile(json, "utf8")) as LoadReport;
}

const stamp = /~sl\w+:\d+:\d+:\d+:/g;

/** From the packet with a push to the first packet with its delivery to each client, sorted. */
function transitsOf(segments: readonly Segment[], port: number): number[] {
  const pushed = new Map<string, number>();
  const delivered = new Map<string, number>();
  for (const { atUs, toPort, text } of segments) {
    for (const [id] of text.matchAll(stamp)) {
      const delivery = `${id}${toPort}`;
      // TCP can send a packet twice.
      if (toPort === port && !pushed.has(id)) pushed.set(id, atUs);
      else if (toPort !== port && !delivered.has(delivery))
        delivered.set(delivery, atUs - (pushed.get(id) ?? Number.NaN));
    }
  }
  return [...delivered.values()].sort((a, b) => a - b);
}

async function measure(one: Case, json: string): Promise<Round> {
  const server = new BenchProcess("./servers/simurgh.js", SERVER_CORE);
  try {
    const port = await server.ask<number>({ ask: "port" });
    const capture = await Capture.start(port, SERVER_CORE);
    const report = await load(one, port, json);
    const transits = transitsOf(await capture.stop(), port);
    const { counters, latencies } = report.totals;
    if (transits.length < counters.delivered * (1 - missedMax))
      throw new Error(
        `${transits.length} deliveries were captured, but phoenix-load received ${counters.delivered}`,
      );
    const at = (part: number) => transits[Math.ceil(transits.length * part) - 1] ?? Number.NaN;
    const seconds = (report.measuredToS ?? 0) - (report.measuredFromS ?? 0);
    const cpu = median(
      report.timeline.filter(({ counters: { delivered = 0 } }) => delivered > 0).map(({ cpuMax }) => cpuMax),
    );
    return {
      tool: STATS.map((stat) => (latencies.transit?.[stat] ?? Number.NaN) * 1e3),
      wire: [at(0.5), at(0.9), at(0.99)],
      sendLagUs: (latencies.sendLag?.p50 ?? Number.NaN) * 1e3,
      cpuMs: (cpu * seconds * 1e6) / counters.delivered,
    };
  } finally {
    await server.stop();
  }
}

/** Compares the latencies of the load tool with a packet capture. */
export async function benchLoad(): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "simurgh-load-"));
  const rows: string[][] = [];
  try {
    for (const one of CASES) {
      const rounds: Round[] = [];
      for (let n = 0; n < ROUNDS; n++) rounds.push(await measure(one, join(folder, "report.json")));
      const middle = (pick: (round: Round) => number | undefined) =>
        median(rounds.map((round) => pick(round) ?? Number.NaN));
      rows.push([
        one.name,
        ...STATS.flatMap((_, i) => [
          figure(middle(({ wire }) => wire[i])),
          `x${middle(({ tool, wire }) => (tool[i] ?? 0) / (wire[i] ?? 0)).toFixed(3)}`,
        ]),
        figure(middle(({ sendLagUs }) => sendLagUs)),
        figure(middle(({ cpuMs }) => cpuMs)),
      ]);
    }
  } finally {
    await rm(folder, { recursive: true });
  }
  show(`Microseconds, medians of ${ROUNDS} rounds:`);
  show(table(["", ...STATS.flatMap((stat) => [stat, "tool"]), "send lag", "CPU ms/1,000 frames"], rows));
}
