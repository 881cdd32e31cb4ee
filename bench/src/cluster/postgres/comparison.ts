import pg from "pg";
import { show } from "../../figures.js";
import { CREATE_MESSAGES, notify, rateOf, type Write } from "../../postgres/writers.js";
import { figure, median, medianRatio, sum, table } from "../../stats.js";
import { describeDatabase, openDatabase } from "../database.js";
import { obstacleOf, startBrokerOf } from "../nodes.js";
import type { CarrierName } from "./carriers.js";
import { type Delivery, type Traffic, withTraffic } from "./traffic.js";

const ROUNDS = 5;
const PER_SECOND = 1_000;
const WRITERS = 10;
const DURATION_MS = { warmUp: 500, flood: 1_500, notifies: 1_000, latency: 3_000, inserts: 1_500 };

/** Those of the engine, and of Socket.IO's adapter. */
const CHANNELS = ["simurgh_engine", "socket.io#/"];

const onlyInsert: Write = async () => {};

/** Transactions a second. */
interface Inserts {
  readonly plain: number;
  readonly notifying: number;
}

interface Round {
  readonly perSecond: number;
  readonly notifiesPerSecond: number;
  readonly inserts: Inserts;
  readonly deliveries: Readonly<Record<"flood" | "paced" | keyof Inserts, Delivery>>;
}

interface Contestant {
  readonly carrier: CarrierName;
  readonly url: string;
  readonly rounds: Round[];
}

/** Compares the postgres engine with Socket.IO's adapter and the Redis engine, and measures what each costs the application's inserts. */
export async function benchComparison(): Promise<void> {
  const database = await openDatabase();
  const redis = await startBrokerOf("redis");
  const writers = Array.from({ length: WRITERS }, () => new pg.Client(database.url));

  const socketIo: Contestant = { carrier: "Socket.IO's adapter", url: database.url, rounds: [] };
  const contestants: Contestant[] = [{ carrier: "postgres engine", url: database.url, rounds: [] }, socketIo];
  if (redis === undefined) console.log(`skipped redis: ${obstacleOf("redis")}`);
  else contestants.push({ carrier: "Redis engine", url: redis.url, rounds: [] });

  try {
    await database.client.query(CREATE_MESSAGES);
    await Promise.all(writers.map((writer) => writer.connect()));
    await rateOf(writers, onlyInsert, DURATION_MS.inserts); // Warms up the compiler.

    const alone: Inserts[] = [];
    for (let round = 1; round <= ROUNDS; round++) {
      alone.push({
        plain: await rateOf(writers, onlyInsert, DURATION_MS.inserts),
        notifying: await rateOf(writers, notify, DURATION_MS.inserts),
      });

      // Nodes run only in their turn, because each NOTIFY wakes all listeners of the database.
      for (const { carrier, url, rounds } of contestants) {
        console.log(`round ${round} of ${ROUNDS}: ${carrier}`);
        const measure = (traffic: Traffic) => measureRound(traffic, database.client, writers);
        rounds.push(await withTraffic({ carrier, url, size: 2, direction: "first to others" }, measure));
      }
    }

    showMessages(await describeDatabase(database), contestants, socketIo);
    showInserts(contestants, alone);
    await database.client.query("drop table bench_messages");
  } finally {
    await Promise.all([redis?.stop(), database.stop(), ...writers.map((writer) => writer.end())]);
  }
}

async function measureRound(
  traffic: Traffic,
  listener: pg.Client,
  writers: readonly pg.Client[],
): Promise<Round> {
  await traffic.flood(DURATION_MS.warmUp);
  await traffic.report();

  const floodS = await traffic.flood(DURATION_MS.flood);
  const flood = await traffic.report();

  const notifiesPerSecond = await measureNotifies(traffic, listener);

  await traffic.pace(PER_SECOND, DURATION_MS.latency);
  const paced = await traffic.report();

  const plain = await measureInserts(traffic, writers, onlyInsert);
  const notifying = await measureInserts(traffic, writers, notify);

  return {
    perSecond: flood.count / floodS,
    notifiesPerSecond,
    inserts: { plain: plain.rate, notifying: notifying.rate },
    deliveries: { flood, paced, plain: plain.delivery, notifying: notifying.delivery },
  };
}

async function measureNotifies(traffic: Traffic, listener: pg.Client): Promise<number> {
  let count = 0;
  const onNotification = () => count++;
  listener.on("notification", onNotification);
  for (const channel of CHANNELS) await listener.query(`listen "${channel}"`);

  await traffic.pace(PER_SECOND, DURATION_MS.notifies);
  await traffic.report();

  await listener.query("unlisten *");
  listener.off("notification", onNotification);
  return count / (DURATION_MS.notifies / 1_000);
}

async function measureInserts(traffic: Traffic, writers: readonly pg.Client[], write: Write) {
  const [rate] = await Promise.all([
    rateOf(writers, write, DURATION_MS.inserts),
    traffic.pace(PER_SECOND, DURATION_MS.inserts),
  ]);
  return { rate, delivery: await traffic.report() };
}

/** The median, and the median of the ratios within each round. */
function withRatio(values: readonly number[], others: readonly number[]): string[] {
  return [figure(median(values)), `x${medianRatio(values, others).toFixed(2)}`];
}

function showMessages(database: string, contestants: readonly Contestant[], reference: Contestant): void {
  const ratesOf = (rounds: readonly Round[]) => rounds.map((round) => round.perSecond);

  const rows = contestants.map(({ carrier, rounds }) => {
    const deliveries = rounds.flatMap((round) => Object.values(round.deliveries));
    const total = (key: keyof Delivery) => sum(deliveries.map((delivery) => delivery[key]));

    return [
      carrier,
      ...withRatio(ratesOf(rounds), ratesOf(reference.rounds)),
      figure(median(rounds.map((round) => round.deliveries.paced.p50Ms))),
      figure(median(rounds.map((round) => round.deliveries.paced.p99Ms))),
      figure(median(rounds.map((round) => round.notifiesPerSecond))),
      String(total("lost")),
      `${figure((100 * total("outOfOrder")) / total("count"))} %`,
    ];
  });

  show(
    `From the application on one node to that on another; ${database}; medians of ${ROUNDS} rounds. messages/s: the most that ` +
      `arrive. p50, p99, NOTIFY/s: at ${figure(PER_SECOND)} messages a second. lost, out of order: in all rounds.`,
  );
  show(
    table(["through", "messages/s", "ratio", "p50 ms", "p99 ms", "NOTIFY/s", "lost", "out of order"], rows),
  );
}

function showInserts(contestants: readonly Contestant[], alone: readonly Inserts[]): void {
  const cellsOf = (inserts: readonly Inserts[], rounds: readonly Round[]) =>
    (["plain", "notifying"] as const).flatMap((kind) => [
      ...withRatio(
        inserts.map((one) => one[kind]),
        alone.map((one) => one[kind]),
      ),
      figure(median(rounds.map((round) => round.deliveries[kind].p99Ms))),
    ]);

  const rows = [["no messages", ...cellsOf(alone, [])]];
  for (const { carrier, rounds } of contestants) {
    const inserts = rounds.map((round) => round.inserts);
    rows.push([carrier, ...cellsOf(inserts, rounds)]);
  }

  show(
    `The application's inserts a second from ${WRITERS} connections, beside ${figure(PER_SECOND)} messages a second: plain ones, and ` +
      "ones whose transaction also calls NOTIFY. p99: of the messages meanwhile.",
  );
  show(table(["beside", "plain", "ratio", "p99 ms", "with NOTIFY", "ratio", "p99 ms"], rows));
}
