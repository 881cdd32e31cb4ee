import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import pg from "pg";
import { installSql } from "simurgh/postgres";
import { WebSocket } from "ws";
import { show } from "../../figures.js";
import { ServerProcess } from "../../servers/server-process.js";
import { figure, sum, table } from "../../stats.js";
import { freePorts } from "../../support/free-ports.js";
import { describeDatabase, openDatabase } from "../database.js";

const APP = fileURLToPath(new URL("./idle-app.js", import.meta.url));
const OWN_FOLDER = fileURLToPath(new URL("../../../..", import.meta.url));

const IDLE_PERIOD_S = 30;
const SETTLE_MS = 10_000;
/** A multiple of all periods of a node. */
const MEASURE_MS = 60_000;
const MONTH_MS = 30 * 86_400_000;
const HEARTBEAT_MS = 30_000;

interface Case {
  readonly name: string;
  /** The node that is measured then has a client in a room and in a topic with history. */
  readonly hasSecondNode?: boolean;
  readonly hasPooler?: boolean;
  readonly hasOutbox?: boolean;
}

const CASES: readonly Case[] = [
  { name: "alone" },
  { name: "alone, with the outbox", hasOutbox: true },
  { name: "with a second node and a client", hasSecondNode: true },
  { name: "the same through a pooler", hasSecondNode: true, hasPooler: true },
];

/** One case with one build and one idle period. */
interface Run extends Case {
  readonly url: URL;
  readonly folder: string;
  readonly idlePeriodS: number;
}

type Stop = () => unknown;

/** Measures what PostgreSQL sends to a node that has nothing to do. All cases run at once, each in a database of its own. */
export async function benchIdleTraffic(): Promise<void> {
  const { OTHER, POOLER_URL } = process.env;
  const database = await openDatabase();
  const cases = CASES.filter(({ hasPooler }) => !hasPooler || POOLER_URL !== undefined);
  const versions = [{ name: "", folder: OWN_FOLDER }];
  if (OTHER !== undefined) versions.push({ name: " (other version)", folder: resolve(OTHER) });

  // Each node is killed if this process exits.
  process.setMaxListeners(0);

  let databases = 0;
  async function measureInNewDatabase(run: Omit<Run, "url">): Promise<string> {
    const name = `simurgh_bench_idle_${++databases}`;
    const url = new URL((run.hasPooler && POOLER_URL) || database.url);
    url.pathname = name;
    const drop = () => execute(database.url, `drop database if exists ${name} with (force)`);

    await drop();
    await execute(database.url, `create database ${name}`);
    try {
      return figure((await measure({ ...run, url })) / 1e9);
    } finally {
      await drop();
    }
  }

  const rows: string[][] = [];
  for (const { name, folder } of versions) {
    const measuring = cases.map(async (one) => {
      const cells = [0, IDLE_PERIOD_S].map((idlePeriodS) =>
        measureInNewDatabase({ ...one, folder, idlePeriodS }),
      );
      return [one.name + name, ...(await Promise.all(cells))];
    });
    rows.push(...(await Promise.all(measuring)));
  }

  show(`${await describeDatabase(database)}; GB that one idle node receives in 30 days.`);
  show(table(["Node", "by default", `--idle-period ${IDLE_PERIOD_S}`], rows));
  await database.stop();
}

/** Resolves with the bytes of a month. */
async function measure(run: Run): Promise<number> {
  const stops: Stop[] = [];

  try {
    await execute(run.url.href, installSql());
    const relay = await startRelay(run.url, stops);
    const node = await startNode({ ...run, url: relay.url }, stops);
    if (run.hasSecondNode) {
      await startNode(run, stops);
      await joinSilently(node.port, stops);
    }

    await pause(SETTLE_MS);
    const before = relay.answeredBytes();
    await pause(MEASURE_MS);
    return ((relay.answeredBytes() - before) * MONTH_MS) / MEASURE_MS;
  } finally {
    for (const stop of stops.reverse()) await stop();
  }
}

async function execute(url: string, sql: string): Promise<void> {
  const client = new pg.Client(url);
  await client.connect();
  await client.query(sql).finally(() => client.end());
}

/** Counts what the database sends. */
async function startRelay(target: URL, stops: Stop[]): Promise<{ url: URL; answeredBytes(): number }> {
  const sockets: Socket[] = [];
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: target.hostname, port: Number(target.port || 5_432), noDelay: true });
    sockets.push(far);
    near.on("error", () => far.destroy());
    far.on("error", () => near.destroy());
    near.pipe(far).pipe(near);
  });

  const [port] = await freePorts(1);
  await once(server.listen(port, "127.0.0.1"), "listening");
  stops.push(() => server.close());

  const url = new URL(target);
  url.host = `127.0.0.1:${port}`;
  return { url, answeredBytes: () => sum(sockets.map(({ bytesRead }) => bytesRead)) };
}

async function startNode(run: Run, stops: Stop[]): Promise<ServerProcess> {
  const options = ["--engine", "postgres", "--store", "postgres", "--log-level", "error"];
  if (run.idlePeriodS > 0) options.push("--idle-period", String(run.idlePeriodS));

  const dist = resolve(run.folder, "dist");
  const node = await ServerProcess.start([process.execPath, `${dist}/cli/main.js`, "node", APP, ...options], {
    BUILD: pathToFileURL(dist).href,
    DATABASE_URL: run.url.href,
    HAS_OUTBOX: String(run.hasOutbox),
    SIMURGH_SECRET: "the secret of a bench",
  });
  stops.push(() => node.stop());
  return node;
}

async function joinSilently(port: number, stops: Stop[]): Promise<void> {
  const client = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
  stops.push(() => client.terminate());
  await once(client, "open");

  for (const topic of ["chat:1", "room:1"]) {
    client.send(JSON.stringify([topic, topic, topic, "phx_join", {}]));
    const [reply] = await once(client, "message");
    if (!String(reply).includes('"status":"ok"')) throw new Error(`a join has failed: ${reply}`);
  }

  const heartbeat = JSON.stringify([null, "1", "phoenix", "heartbeat", {}]);
  const timer = setInterval(() => client.send(heartbeat), HEARTBEAT_MS);
  stops.push(() => clearInterval(timer));
}
