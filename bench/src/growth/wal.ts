/** The bytes that PostgreSQL writes to its log for a small change. */

import pg from "pg";
import { Client } from "../rooms/actions/client.js";
import { repeatableRandom } from "../rooms/actions/model.js";
import type { BenchStore } from "../rooms/actions/stores.js";
import { type Row, report, type Side, withSides } from "./sides.js";

/** Enough for many snapshots of the largest state. */
const ACTIONS = 1_000;
const CROWD = 500;

const ROOMS = [
  ["a state of 1 KB", "board:10"],
  ["a state of 3 KB", "board:31"],
  ["a state of 6 KB", "board:62"],
  ["a state of 12 KB", "board:124"],
  ["a state of 15 KB", "board:155"],
  ["a state of 17 KB", "board:175"],
  ["a state of 100 KB", "board:1030"],
  ["a state of 200 KB", "board:2050"],
  ["200 KB of random text", "noise:10"],
  [`1 KB, and ${CROWD} members`, "members:10"],
  [`1 KB, and ${CROWD} timers`, "timers:10"],
] as const;

export async function benchWal(store: BenchStore): Promise<void> {
  const admin = new pg.Client(store.url);
  await admin.connect();

  try {
    await withSides(store, async (sides) => {
      const rows: Row[] = [];

      for (const [title, topic] of ROOMS) {
        const figures: number[][] = [];
        for (const side of sides) figures.push(await measure(side, topic, admin));
        rows.push([title, figures]);
      }
      report(["a card moves in a room with", "bytes of WAL an action", "µs until the reply"], rows);
    });
  } finally {
    await admin.end();
  }
}

async function measure(side: Side, topic: string, admin: pg.Client): Promise<number[]> {
  const { port } = side.node;
  const client = await Client.join(port, topic);
  const others: Client[] = [];

  if (topic.startsWith("members:"))
    while (others.length < CROWD - 1) others.push(await Client.join(port, topic));
  if (topic.startsWith("timers:")) for (let id = 0; id < CROWD; id++) await client.push("set", { id });

  const below = repeatableRandom();
  const bytesBefore = await walBytes(admin);
  const beganAtMs = performance.now();
  for (let action = 0; action < ACTIONS; action++)
    await client.push("act", { id: below(10_000), x: below(1_000) });

  const tookMs = performance.now() - beganAtMs;
  const bytes = (await walBytes(admin)) - bytesBefore;

  // Otherwise the leaves of the members would count for the next room.
  await side.restart();
  for (const open of [client, ...others]) open.close();
  return [bytes / ACTIONS, (tookMs * 1_000) / ACTIONS];
}

export async function walBytes(admin: pg.Client): Promise<number> {
  const { rows } = await admin.query<{ bytes: string }>(
    "select pg_current_wal_insert_lsn() - '0/0' as bytes",
  );
  return Number(rows[0]?.bytes);
}
