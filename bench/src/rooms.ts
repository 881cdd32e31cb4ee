import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import type { RoomStats } from "simurgh";
import { show } from "./figures.js";
import type { Usage } from "./process.js";
import { STORE_NAMES, type StoreName } from "./rooms/actions/stores.js";
import { WORKLOADS } from "./rooms/actions/workloads.js";
import { benchActions, benchGuarded } from "./rooms/actions.js";
import { byHandTable, SCHEMA } from "./rooms/auctions.js";
import { type Bidder, joinAll } from "./rooms/bidder.js";
import { benchDiffs } from "./rooms/diffs.js";
import { benchLists } from "./rooms/lists.js";
import { Nodes } from "./rooms/nodes.js";
import { benchKeys, benchSizes } from "./rooms/sizes.js";
import { figure, median, sum, table } from "./stats.js";
import { postgresCpuS } from "./support/cpu.js";
import { until } from "./support/until.js";

const NODES = 3;
const ROUNDS = 3;
const ROUND_MS = 2_500;
const KILLS = 3;
const UNUSED_ROOMS = 100_000;
const IDLE_MS = 4_000;

const loads = [
  { name: "1 room, 60 clients", rooms: 1, clientsPerRoom: 60 },
  { name: "200 rooms, 600 clients", rooms: 200, clientsPerRoom: 3 },
];

type Load = (typeof loads)[number];

interface Round {
  readonly bidsPerS: number;
  /** CPU time for each bid, in microseconds. */
  readonly nodesUs: number;
  readonly databaseUs: number;
}

const AUCTION_PARTS = ["bids", "kill", "unused"];
const ALL_PARTS = [...AUCTION_PARTS, "actions", "sizes", "keys", "diffs"];

/**
 * Arguments: names of parts, or of rows of `actions`, to run only these; a store for `actions`, `sizes` and `keys`; a number of unused rooms.
 * `guarded` runs the two rows of `actions` that need no server. `lists` measures the pages of a list of rooms in the store.
 */
export async function benchRooms(words: readonly string[]): Promise<void> {
  const store = STORE_NAMES.find((name) => words.includes(name)) ?? "postgres";
  const rows = WORKLOADS.filter(({ name }) => words.includes(name));
  const unusedRooms = words.map(Number).find((count) => count > 0) ?? UNUSED_ROOMS;
  const parts = partsOf(words, store);

  if (parts.some((part) => AUCTION_PARTS.includes(part))) await benchAuctions(parts, unusedRooms);
  if (parts.includes("actions")) await benchActions(rows.length > 0 ? rows : WORKLOADS, store);
  if (parts.includes("sizes")) await benchSizes(store);
  if (parts.includes("keys")) await benchKeys(store);
  if (parts.includes("diffs")) await benchDiffs();
  if (parts.includes("guarded")) await benchGuarded();
  if (parts.includes("lists")) await benchLists(store, unusedRooms);
}

function partsOf(words: readonly string[], store: StoreName): readonly string[] {
  const partNames = [...ALL_PARTS, "guarded", "lists"];
  const rowNames = WORKLOADS.map(({ name }) => name);
  const known = [...partNames, ...rowNames, ...STORE_NAMES];
  const unknown = words.find((word) => !known.includes(word) && !(Number(word) > 0));
  if (unknown !== undefined) throw new Error(`unknown argument ${unknown}; available: ${known.join(", ")}`);

  const parts = words.filter((word) => partNames.includes(word));
  if (words.some((word) => rowNames.includes(word))) parts.push("actions");
  if (parts.length > 0) return parts;

  return store === "postgres" ? ALL_PARTS : ["actions"];
}

/** Compares a room with the same auction by hand. */
async function benchAuctions(parts: readonly string[], unusedRooms: number): Promise<void> {
  const url = process.env.DATABASE_URL;
  if (url === undefined) throw new Error("set DATABASE_URL to an empty database");

  const admin = new pg.Client(url);
  await admin.connect();
  await admin.query(`drop schema if exists ${SCHEMA} cascade; create schema ${SCHEMA}; ${byHandTable}`);

  try {
    if (parts.includes("bids")) await withNodes("bids", NODES, (nodes) => compareBids(nodes, admin));
    if (parts.includes("kill")) await withNodes("kill", NODES, measureKills);
    if (parts.includes("unused"))
      await withNodes("unused", 1, (nodes) => measureUnusedRooms(nodes, unusedRooms));
  } finally {
    await admin.query(`drop schema ${SCHEMA} cascade`);
    await admin.end();
  }
}

async function withNodes(
  prefix: string,
  count: number,
  measure: (nodes: Nodes) => Promise<void>,
): Promise<void> {
  const nodes = new Nodes("./rooms/node.js", [prefix]);

  try {
    while (nodes.all.length < count) await nodes.add();
    await measure(nodes);
  } finally {
    await nodes.stop();
  }
}

async function compareBids(nodes: Nodes, admin: pg.Client): Promise<void> {
  const rows: string[][] = [];

  for (const load of loads) {
    const { byHand, asRoom } = await measureLoad(nodes, admin, load);
    const ratios = asRoom.map(({ bidsPerS }, round) => bidsPerS / (byHand[round]?.bidsPerS ?? Number.NaN));
    const medians = (rounds: readonly Round[]) =>
      (["bidsPerS", "nodesUs", "databaseUs"] as const).map((key) =>
        figure(median(rounds.map((one) => one[key]))),
      );

    rows.push([`${load.name}: by hand`, ...medians(byHand), ""]);
    rows.push([`${load.name}: as a room`, ...medians(asRoom), `x${figure(median(ratios))}`]);
  }

  show(
    table(["", "accepted bids/s", "CPU µs a bid, nodes", "CPU µs a bid, database", "bids/s, ratio"], rows),
  );
}

/** Each round measures both auctions, so that the ratios compare the same conditions. */
async function measureLoad(nodes: Nodes, admin: pg.Client, { rooms, clientsPerRoom }: Load) {
  const topicsOf = (kind: string) => Array.from({ length: rooms }, (_, index) => `${kind}:${rooms}-${index}`);
  const handBidders = await joinAll(nodes.all, topicsOf("hand"), clientsPerRoom);
  const roomBidders = await joinAll(nodes.all, topicsOf("room"), clientsPerRoom);

  const byHand: Round[] = [];
  const asRoom: Round[] = [];
  for (let round = 0; round <= ROUNDS; round++) {
    byHand.push(await measureRound(nodes, admin, handBidders));
    asRoom.push(await measureRound(nodes, admin, roomBidders));
  }

  const amounts = `select sum(amount)::int as total from ${SCHEMA}.auctions where topic = any ($1)`;
  requireAccepted(handBidders, (await admin.query(amounts, [topicsOf("hand")])).rows[0].total);
  requireAccepted(
    roomBidders,
    await nodes.all[0]?.process.ask({ ask: "sum", key: "amount", topics: topicsOf("room").join() }),
  );
  for (const bidder of [...handBidders, ...roomBidders]) bidder.close();

  // The first round warms up.
  return { byHand: byHand.slice(1), asRoom: asRoom.slice(1) };
}

function repliesOf(bidders: readonly Bidder[]): number {
  return sum(bidders.map(({ replies }) => replies));
}

/** The rounds count replies. Each must stand for a bid in the database. */
function requireAccepted(bidders: readonly Bidder[], stored: unknown): void {
  const replies = repliesOf(bidders);
  if (replies !== stored) throw new Error(`${replies} bids were answered, but ${stored} are stored`);
}

async function measureRound(nodes: Nodes, admin: pg.Client, bidders: readonly Bidder[]): Promise<Round> {
  const nodesBeforeS = sum(await nodes.ask<number>("cpu"));
  const databaseBeforeS = await postgresCpuS(admin);
  const repliesBefore = repliesOf(bidders);
  const beganAtMs = performance.now();

  await Promise.all(bidders.map((bidder) => bidder.bidWhile(() => performance.now() < beganAtMs + ROUND_MS)));

  const durationS = (performance.now() - beganAtMs) / 1_000;
  const bids = repliesOf(bidders) - repliesBefore;
  const nodesS = sum(await nodes.ask<number>("cpu")) - nodesBeforeS;
  const databaseS = (await postgresCpuS(admin)) - databaseBeforeS;

  return { bidsPerS: bids / durationS, nodesUs: (nodesS / bids) * 1e6, databaseUs: (databaseS / bids) * 1e6 };
}

async function measureKills(nodes: Nodes): Promise<void> {
  const waitsMs: number[] = [];

  for (let kill = 0; kill < KILLS; kill++) {
    if (nodes.all.length < NODES) await nodes.add();
    waitsMs.push(await longestWaitAfterKill(nodes, `room:${kill}`));
  }

  const waits = waitsMs.map((waitMs) => `${figure(waitMs)} ms`).join(", ");
  show(
    `After \`kill -9\` of the owner of a room with 60 clients, the longest wait for a reply was ${waits}.`,
  );
}

async function longestWaitAfterKill(nodes: Nodes, topic: string): Promise<number> {
  const commits = async () => (await nodes.ask<RoomStats>("rooms")).map(({ commits_total }) => commits_total);
  const bidders = await joinAll(nodes.all, [topic], 60);
  const commitsBefore = await commits();

  let isBidding = true;
  const bidding = new Map(bidders.map((bidder) => [bidder, bidder.bidWhile(() => isBidding)]));
  await pause(1_500);

  const made = (await commits()).map((count, index) => count - (commitsBefore[index] ?? 0));
  const owner = nodes.all[made.indexOf(Math.max(...made))];
  if (owner === undefined) throw new Error("no node has written the room");

  const survivors = bidders.filter(({ node }) => node !== owner);
  for (const bidder of survivors) bidder.longestWaitMs = 0;
  await nodes.kill(owner);

  // The next reply may have been on its way. The one after it is for a bid that was made after the kill.
  const repliesAtKill = survivors.map(({ replies }) => replies);
  const haveGoneOn = async () =>
    survivors.every(({ replies }, index) => replies >= (repliesAtKill[index] ?? 0) + 2);
  await until(haveGoneOn, "all clients of the other nodes get replies");

  isBidding = false;
  await Promise.all(survivors.map((bidder) => bidding.get(bidder)));
  for (const bidder of bidders) bidder.close();
  return Math.max(...survivors.map(({ longestWaitMs }) => longestWaitMs));
}

/** The node that has created the rooms is measured, so that all counts that it fails to free. */
async function measureUnusedRooms(nodes: Nodes, count: number): Promise<void> {
  const [node] = nodes.all;
  if (node === undefined) throw new Error("no node runs");

  const rows: string[][] = [];
  const few = Math.ceil(count / 100);

  // The first few also load and compile the code.
  for (const [first, total] of [
    [0, few],
    [few, count],
  ] as const) {
    await node.process.ask({ ask: "create", first, count: total - first });
    await until(
      async () => (await node.process.ask<RoomStats>({ ask: "rooms" })).open === 0,
      "the rooms are closed",
    );

    const beforeS = await node.process.ask<number>({ ask: "cpu" });
    await pause(IDLE_MS);
    const cpuMs = ((await node.process.ask<number>({ ask: "cpu" })) - beforeS) * 1_000;
    // Last, because it collects garbage, which goes on in other threads for a while.
    const { heapBytes } = await node.process.ask<Usage>({ ask: "usage" });

    rows.push([
      total.toLocaleString("en-US"),
      figure(heapBytes / 2 ** 20),
      figure(cpuMs / (IDLE_MS / 1_000)),
    ]);
  }

  show(table(["unused rooms", "heap, MiB", "CPU ms a second"], rows));
}
