import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";
import { show } from "./figures.js";
import { Fleet } from "./fleet/fleet.js";
import { tryOnce, User } from "./saturation/clients.js";
import { figure, table } from "./stats.js";

const BALANCERS = ["none", "haproxy", "embedded"];
const CLIENTS = 3_000;
const WAIT_MS_MAX = 120_000;
const FLOOD = { perSecond: 500, seconds: 20, patienceMs: 5_000 };

/** The application of another version, built, is measured instead. */
const { OTHER: checkout } = process.env;
const app = fileURLToPath(new URL("./saturation/app.js", import.meta.url));

interface Setting {
  readonly fleet: Fleet;
  /** Where clients connect. */
  readonly port: number;
  /** Starts clients, which end with the case. */
  connect(count: number): User[];
  saturate(): Promise<void>;
}

interface Case {
  readonly what: string;
  readonly nodes: number;
  run(setting: Setting): Promise<string>;
}

const cases: Readonly<Record<string, Case>> = {
  burst: { what: "3,000 clients connect at once: all have joined after", nodes: 1, run: burst },
  flood: {
    what: "500 clients arrive each second and wait for 5 s: joins per second",
    nodes: 1,
    run: flood,
  },
  kill: { what: "one of three nodes is killed: its 1,000 clients are back after", nodes: 3, run: kill },
};

/** Measures how nodes admit clients while each turn of their event loop takes 25 ms. Arguments: load balancers and cases. */
export async function benchSaturation(words: readonly string[]): Promise<void> {
  const names = [...BALANCERS, ...Object.keys(cases)];
  const unknown = words.filter((word) => !names.includes(word));
  if (unknown.length > 0)
    throw new Error(`unknown argument ${unknown.join(", ")}; expected: ${names.join(", ")}`);

  const chosen = (all: readonly string[]) => {
    const named = all.filter((one) => words.includes(one));
    return named.length > 0 ? named : all;
  };
  // Each client would say that it cannot connect yet.
  console.warn = () => {};

  const folder = mkdtempSync(join(tmpdir(), "simurgh-saturation-"));
  console.log(`files: ${folder}\n`);

  const rows: string[][] = [];
  for (const [name, one] of Object.entries(cases)) {
    if (!chosen(Object.keys(cases)).includes(name)) continue;

    const row = [one.what];
    for (const balancer of chosen(BALANCERS)) {
      const isPossible = balancer !== "none" || one.nodes === 1;
      row.push(isPossible ? await runCase(one, balancer, folder, `${name}-${balancer}`) : "");
      console.log(`${name}, ${balancer}: ${row.at(-1)}`);
    }
    rows.push(row);
  }
  show(table(["load balancer", ...chosen(BALANCERS)], rows));
}

async function runCase(
  { nodes, run }: Case,
  balancer: string,
  folder: string,
  name: string,
): Promise<string> {
  const file = join(folder, "saturated");
  rmSync(file, { force: true });
  process.env.SATURATED_FILE = file;

  const args = ["--nodes", String(nodes), "--balancer", balancer === "none" ? "embedded" : balancer];
  const fleet = await Fleet.start(args, folder, name, { checkout, app });
  const [first] = fleet.nodes.values();
  const port = balancer === "none" ? (first?.port ?? 0) : fleet.port;
  const users: User[] = [];

  const connect = (count: number): User[] => {
    const added = Array.from({ length: count }, (_, n) => new User(port, users.length + n));
    users.push(...added);
    return added;
  };
  const saturate = (): Promise<void> => {
    writeFileSync(file, "");
    return pause(1_000);
  };

  try {
    return await run({ fleet, port, connect, saturate });
  } finally {
    for (const user of users) user.close();
    await fleet.stop();
  }
}

async function burst({ port, connect, saturate }: Setting): Promise<string> {
  const pinger = new Worker(new URL("./saturation/pinger.js", import.meta.url), { workerData: port });
  await once(pinger, "message");
  await saturate();

  const startedAtMs = performance.now();
  const time = await timeToJoin(connect(CLIENTS), startedAtMs);

  pinger.postMessage("longest");
  const [longestMs] = await once(pinger, "message");
  await pinger.terminate();
  return `${time}; ping ${figure(longestMs)} ms`;
}

/** Counts only the second half, when the queues are full of clients that have given up. */
async function flood({ port, saturate }: Setting): Promise<string> {
  const { perSecond, seconds, patienceMs } = FLOOD;
  await saturate();

  const startedAtMs = performance.now();
  const elapsedS = (): number => (performance.now() - startedAtMs) / 1_000;
  const attempts: Promise<boolean>[] = [];
  const isCounted = (hasJoined: boolean): boolean =>
    hasJoined && elapsedS() >= seconds / 2 && elapsedS() < seconds;

  while (elapsedS() < seconds) {
    while (attempts.length < elapsedS() * perSecond) attempts.push(tryOnce(port, patienceMs).then(isCounted));
    await pause(5);
  }

  const joins = (await Promise.all(attempts)).filter(Boolean).length;
  return figure(joins / (seconds / 2));
}

async function kill({ fleet, connect, saturate }: Setting): Promise<string> {
  const users = connect(CLIENTS);
  await timeToJoin(users, 0);
  await saturate();

  const [victim] = fleet.nodes.values();
  if (victim === undefined) throw new Error("the fleet has no node");
  const lost = users.filter(({ joined }) => joined?.pid === victim.pid);

  const killedAtMs = performance.now();
  process.kill(victim.pid, "SIGKILL");
  return timeToJoin(lost, killedAtMs);
}

/** Waits until all users have joined after `sinceMs`. Describes how long that took, or how many have joined in time. */
async function timeToJoin(users: readonly User[], sinceMs: number): Promise<string> {
  const deadlineMs = performance.now() + WAIT_MS_MAX;
  const joinTimes = (): number[] =>
    users.flatMap(({ joined }) => (joined && joined.atMs > sinceMs ? joined.atMs : []));

  while (joinTimes().length < users.length) {
    if (performance.now() > deadlineMs) return `only ${joinTimes().length} within ${WAIT_MS_MAX / 1_000} s`;
    await pause(100);
  }
  return `${figure((Math.max(...joinTimes()) - sinceMs) / 1_000)} s`;
}
