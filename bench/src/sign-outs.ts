import { setTimeout as pause } from "node:timers/promises";
import { type Database, describeDatabase, openDatabase } from "./cluster/database.js";
import { show } from "./figures.js";
import { walBytes } from "./growth/wal.js";
import { BenchProcess } from "./process.js";
import { figure, sum, table } from "./stats.js";
import { VERSIONS, type Version } from "./versions.js";

const SCHEMA = "simurgh_bench_sign_outs";
const NODES = 3;
const STORED = [1_000, 99_000];
const BATCH = 10_000;
const SIGN_OUTS = 16;
const GAP_MS = 400;
/** Two periods of the nodes' digests. */
const WINDOW_MS = 10_000;

/** Measures a mesh with PostgreSQL as its store. Traffic is the TCP payload of both, without that of idle nodes. */
export async function benchSignOuts(words: readonly string[]): Promise<void> {
  const database = await openDatabase();
  const rows: string[][] = [];

  try {
    for (const stored of words.length > 0 ? words.map(Number) : STORED) {
      for (const version of VERSIONS) {
        const costs = await measure(database, version, stored);
        rows.push([version.name, figure(stored), ...costs.map((bytes) => figure(bytes / 1_000))]);
      }
    }
    show(`${await describeDatabase(database)}; ${NODES} nodes; KB.`);
    show(table(["Version", "Stored", "Traffic of one more", "Its WAL", "Traffic of a starting node"], rows));
  } finally {
    await database.stop();
  }
}

async function measure({ url, client }: Database, { entry }: Version, stored: number): Promise<number[]> {
  const nodes: BenchProcess[] = [];
  const peers: string[] = [];
  const drop = () => client.query(`drop schema if exists ${SCHEMA} cascade`);
  const traffic = async () => sum(await Promise.all(nodes.map((node) => node.ask<number>({ ask: "bytes" }))));

  async function startNode(): Promise<void> {
    const node = new BenchProcess("./sign-outs/node.js", undefined, [entry, url, SCHEMA, ...peers]);
    nodes.push(node);
    peers.push(await node.ask<string>({ ask: "start" }));
  }

  async function signOut(): Promise<void> {
    for (let index = 0; index < SIGN_OUTS; index++)
      await Promise.all([nodes[index % NODES]?.ask({ ask: "revoke", count: 1 }), pause(GAP_MS)]);
  }

  async function costOf(work?: () => Promise<void>): Promise<{ traffic: number; wal: number }> {
    const before = { traffic: await traffic(), wal: await walBytes(client) };
    await Promise.all([work?.(), pause(WINDOW_MS)]);
    return { traffic: (await traffic()) - before.traffic, wal: (await walBytes(client)) - before.wal };
  }

  await drop();
  try {
    await startNode();
    for (let left = stored; left > 0; left -= BATCH)
      await nodes[0]?.ask({ ask: "revoke", count: Math.min(left, BATCH) });
    while (nodes.length < NODES) await startNode();
    // Otherwise autovacuum could write to the log during the measurement.
    await client.query(`vacuum analyze ${SCHEMA}.rooms`);
    await pause(WINDOW_MS);

    const idle = await costOf();
    const signOuts = await costOf(signOut);
    const start = await costOf(startNode);
    return [
      (signOuts.traffic - idle.traffic) / SIGN_OUTS,
      signOuts.wal / SIGN_OUTS,
      start.traffic - idle.traffic,
    ];
  } finally {
    await Promise.all(nodes.map((node) => node.kill()));
    await drop();
  }
}
