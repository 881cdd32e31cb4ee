import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { show } from "./figures.js";
import { eventsWith, type FleetEvent } from "./fleet/events.js";
import { Fleet } from "./fleet/fleet.js";
import { checkAll, type Row, tableOf, whats } from "./fleet/goals.js";
import { runLoad } from "./fleet/load.js";
import { Watch } from "./fleet/watch.js";
import { table } from "./stats.js";

const BALANCERS = ["haproxy", "embedded"];
const CONNECTIONS = 8_000;
const KILLS = 20;
/** The interval at which each client publishes, and the size of the rooms. */
const THINK_TIME_S = 60;
const ROOM = 20;

/** The folder of another version, built: each event is then measured with both, one after the other. */
const { OTHER: other } = process.env;
const VERSIONS = other === undefined ? [""] : ["", "other"];

interface Run {
  readonly balancer: string;
  readonly event: string;
  readonly version: string;
  readonly rows: readonly Row[];
}

/**
 * Measures the effect of fleet changes on clients. Arguments: load balancers, events, a number of clients, and a number
 * of kills for the event `history`.
 */
export async function benchFleet(words: readonly string[]): Promise<void> {
  const [connections = CONNECTIONS, kills = KILLS] = words.filter((word) => /^\d+$/.test(word)).map(Number);
  const events = eventsWith(kills);
  const unknown = words.filter(
    (word) => !BALANCERS.includes(word) && !(word in events) && !/^\d+$/.test(word),
  );
  if (unknown.length > 0) {
    throw new Error(
      `unknown argument ${unknown.join(", ")}; expected: ${[...BALANCERS, ...Object.keys(events)].join(", ")}`,
    );
  }
  const chosen = (all: readonly string[]) => {
    const named = all.filter((one) => words.includes(one));
    return named.length > 0 ? named : all;
  };
  const folder = mkdtempSync(join(tmpdir(), "simurgh-fleet-"));
  console.log(
    `${connections} clients in topics of ${ROOM} publish every ${THINK_TIME_S} s; files: ${folder}\n`,
  );
  const runs: Run[] = [];
  for (const balancer of chosen(BALANCERS)) {
    for (const event of chosen(Object.keys(events))) {
      const found = events[event];
      if (found === undefined) continue;
      for (const version of VERSIONS) {
        const name = [balancer, event, version].filter(Boolean).join("-");
        const checkout = version === "" ? undefined : other;
        const rows = await runEvent(found, { balancer, connections, name, folder, checkout });
        runs.push({ balancer, event, version, rows });
        console.log(`${name}: ${found.what}`);
        console.log(tableOf(rows), "\n");
      }
    }
  }
  show(
    `${connections} clients in topics of ${ROOM} behind three nodes; each publishes every ${THINK_TIME_S} s.`,
  );
  show(summaryOf(runs));
  const file = join(folder, "fleet.json");
  writeFileSync(
    file,
    `${JSON.stringify({ connections, thinkTimeS: THINK_TIME_S, room: ROOM, runs }, undefined, 1)}\n`,
  );
  console.log(`results: ${file}`);
  if (runs.some(({ rows }) => rows.some(({ kept }) => !kept))) process.exitCode = 1;
}

/** One row for each run. */
function summaryOf(runs: readonly Run[]): string {
  const shown = [whats.lost, whats.lostByOne, whats.back];
  const cells = runs.map(({ balancer, event, version, rows }) => [
    [event, balancer, version].filter(Boolean).join(", "),
    ...shown.map((what) => rows.find((row) => row.what === what)?.measured ?? "-"),
  ]);
  return table(["", ...shown], cells);
}

interface Setting {
  readonly balancer: string;
  readonly connections: number;
  readonly name: string;
  readonly folder: string;
  readonly checkout: string | undefined;
}

async function runEvent(event: FleetEvent, setting: Setting): Promise<Row[]> {
  const { balancer, connections, name, folder, checkout } = setting;
  const fleet = await Fleet.start(["--nodes", "3", "--balancer", balancer], folder, name, { checkout });
  const watch = new Watch(fleet);
  const { history = false } = event;
  try {
    const report = await runLoad(
      {
        name,
        url: `ws://127.0.0.1:${fleet.port}/socket`,
        connections,
        ramp: Math.ceil(connections / 10),
        duration: `${event.durationS}s`,
        topics: { name: history ? "kept:{n}" : "room:{n}", clientsPerTopic: ROOM, history },
        publish: { event: "shout", thinkTime: `${THINK_TIME_S}s` },
        longPollShare: history ? 0.01 : 0,
        limits: history ? { settle: "60s" } : {},
        hooks: event.hooks(fleet),
      },
      folder,
      name,
    );
    const startedMs = Date.parse(report.startedAt);
    const hooksAtMs = report.events.flatMap(({ kind, atS }) =>
      kind === "hook" || kind === "kill" ? [startedMs + atS * 1_000] : [],
    );
    const facts = { watch, hooksAtMs, connections };
    return [
      ...checkAll({ report, watch, hooksAtMs, ...event.needs(facts) }),
      ...(event.goals?.({ ...facts, report }) ?? []),
    ];
  } finally {
    watch.stop();
    await fleet.stop();
  }
}
