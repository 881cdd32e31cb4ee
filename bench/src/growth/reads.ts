/** What reading a small room costs the database, beside a bare `SELECT` of its record. */

import pg from "pg";
import { show } from "../figures.js";
import { LAST_RELEASE, releaseEntry } from "../last-release.js";
import { createStore } from "../rooms/actions/create-store.js";
import type { BenchStore } from "../rooms/actions/stores.js";
import { figure, median, medianRatio, table } from "../stats.js";
import { schedulerCpuS } from "../support/cpu.js";

const ROOMS = 500;
const RECORD = JSON.stringify({ state: "x".repeat(400) });
const ROUNDS = 15;

/** The most that a read may cost, as a multiple of the cheapest `SELECT` that can be sent the same way. */
const AIM = 2;

/** Reads one room, and resolves with its record. */
type Read = (index: number) => Promise<string | undefined>;

type Close = () => Promise<unknown>;

const HOST = {
  clock: {
    now: () => Date.now(),
    monotonic: () => performance.now(),
    after(delayMs: number, callback: () => void): () => void {
      const timer = setTimeout(callback, delayMs);
      return () => clearTimeout(timer);
    },
    every(periodMs: number, callback: () => void): () => void {
      const timer = setInterval(callback, periodMs);
      return () => clearInterval(timer);
    },
  },
  logger: { ...console, debug(): void {}, info(): void {} },
  logMs: 150_000,
};

/** `POOLER_URL` leads to the same database through a pooler in transaction mode. */
export async function benchReads(store: BenchStore): Promise<void> {
  const poolerUrl = process.env.POOLER_URL;
  const place = store.newPlace();
  const closes: Close[] = [];

  try {
    await fill(store.url, place);

    const readsAt = async (url: string, statementName: string): Promise<Read[]> => [
      await bareRead(url, place, statementName, closes),
      await storeRead("simurgh", url, place, closes),
      await storeRead(releaseEntry(), url, place, closes),
    ];
    const direct = await readsAt(store.url, "read");
    // A pooler may know no prepared statements.
    const pooled = poolerUrl ? await readsAt(poolerUrl, "") : [];

    report(await measure([...direct, ...pooled], await connect(store.url, closes)));
    if (!poolerUrl) console.log("Without a pooler: set POOLER_URL to PgBouncer in transaction mode.\n");
  } finally {
    for (const close of closes) await close();
    await store.removePlace(place);
  }
}

async function fill(url: string, place: string): Promise<void> {
  const rooms = await (await createStore("simurgh", "postgres", url, place)).rooms(HOST);
  const content = { expectedTag: undefined, version: 1, record: RECORD, entry: "{}", dueAtMs: undefined };

  try {
    await Promise.all(
      Array.from({ length: ROOMS }, (_, index) =>
        rooms.write({ ...content, room: `r${index}`, tag: `t${index}` }),
      ),
    );
  } finally {
    await rooms.close();
  }
}

async function connect(url: string, closes: Close[]): Promise<pg.Client> {
  const client = new pg.Client(url);

  await client.connect();
  closes.push(() => client.end());
  return client;
}

async function bareRead(url: string, place: string, name: string, closes: Close[]): Promise<Read> {
  const client = await connect(url, closes);
  const text = `select record from ${place}.rooms where key = $1`;

  await client.query(`analyze ${place}.rooms`);
  const { rows: keys } = await client.query<{ key: string }>(`select key from ${place}.rooms`);
  return async (index) =>
    (await client.query<{ record: string }>({ name, text, values: [keys[index]?.key] })).rows[0]?.record;
}

async function storeRead(entry: string, url: string, place: string, closes: Close[]): Promise<Read> {
  const rooms = await (await createStore(entry, "postgres", url, place)).rooms(HOST);

  closes.push(() => rooms.close());
  return async (index) => (await rooms.read(`r${index}`)).record;
}

/** For each way to read, the database's CPU time for one read in each round, in microseconds. */
async function measure(reads: readonly Read[], admin: pg.Client): Promise<number[][]> {
  const costsUs = new Map<Read, number[]>(reads.map((read) => [read, []]));

  for (const read of reads) await readAll(read);

  for (let round = 0; round < ROUNDS; round++) {
    const { rows: sessions } = await admin.query<{ pid: number }>(
      "select pid from pg_stat_activity where datname = current_database() and backend_type = 'client backend'",
    );
    const pids = sessions.map(({ pid }) => pid);

    for (const [read, costs] of costsUs) {
      const beforeS = schedulerCpuS(pids);
      await readAll(read);
      costs.push(((schedulerCpuS(pids) - beforeS) * 1e6) / ROOMS);
    }
  }
  return [...costsUs.values()];
}

/** One after the other, so that no two share a statement. */
async function readAll(read: Read): Promise<void> {
  for (let index = 0; index < ROOMS; index++)
    if ((await read(index)) !== RECORD) throw new Error("a read has returned another record");
}

function report([prepared = [], own = [], released = [], ...pooled]: readonly number[][]): void {
  const [unnamed, ownPooled = [], releasedPooled = []] = pooled;
  const head = [
    "reading a small room",
    "database CPU, µs",
    "ratio to a prepared SELECT",
    "to a SELECT sent the same way",
    "aim",
  ];
  const row = (title: string, costs: number[], bare: number[], aim = ""): string[] => [
    title,
    figure(median(costs)),
    `x${figure(medianRatio(costs, prepared))}`,
    `x${figure(medianRatio(costs, bare))}`,
    aim,
  ];

  const rows = [row("a prepared SELECT", prepared, prepared), row("simurgh", own, prepared, `x${AIM}`)];
  const releaseRows = [row(LAST_RELEASE, released, prepared)];
  if (unnamed !== undefined) {
    rows.push(row("a SELECT through the pooler", unnamed, unnamed));
    rows.push(row("simurgh through the pooler", ownPooled, unnamed, `x${AIM}`));
    releaseRows.push(row(`${LAST_RELEASE} through the pooler`, releasedPooled, unnamed));
  }

  show(table(head, rows));
  // The manual does not compare versions of Simurgh, so this table is only printed.
  console.log(`${table(head, releaseRows)}\n`);
}
