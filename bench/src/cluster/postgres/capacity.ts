import { show } from "../../figures.js";
import { figure, median, sum, table } from "../../stats.js";
import { type Database, describeDatabase, openDatabase } from "../database.js";
import { type Delivery, type Traffic, withTraffic } from "./traffic.js";

const ROUNDS = 3;
const ROUND_MS = 2_000;
const SIZES = [2, 5, 10];
const RATES = [1_000, 10_000, 30_000];

/** The shares are percent of one core. */
interface Round extends Delivery {
  readonly databaseShare: number;
  readonly nodesShare: number;
}

/** Measures the postgres engine by the number of nodes and the rate. Words such as `nodes=2,5` and `rates=1000` choose them. */
export async function benchCapacity(words: readonly string[]): Promise<void> {
  const sizes = numbersOf(words, "nodes") ?? SIZES;
  const rates = numbersOf(words, "rates") ?? RATES;
  const database = await openDatabase();

  try {
    const rows: string[][] = [];
    for (const size of sizes) rows.push(...(await measureSize(database, size, rates)));

    show(
      `The postgres engine by load; ${await describeDatabase(database)}; medians of ${ROUNDS} rounds. messages/s: of all nodes ` +
        "together. p50, p99: at the slowest node. CPU: percent of one core. lost, out of order: in all rounds.",
    );
    show(
      table(
        [
          "nodes",
          "messages/s",
          "p50 ms",
          "p99 ms",
          "database CPU",
          "CPU of all nodes",
          "lost",
          "out of order",
        ],
        rows,
      ),
    );
  } finally {
    await database.stop();
  }
}

function numbersOf(words: readonly string[], name: string): number[] | undefined {
  const word = words.find((one) => one.startsWith(`${name}=`));
  if (word === undefined) return undefined;

  const numbers = word
    .slice(name.length + 1)
    .split(",")
    .map(Number);
  if (numbers.every((number) => Number.isInteger(number) && number >= 2)) return numbers;
  throw new Error(`${word}: expected whole numbers of at least 2, with commas between`);
}

function measureSize(database: Database, size: number, rates: readonly number[]): Promise<string[][]> {
  return withTraffic(
    { carrier: "postgres engine", url: database.url, size, direction: "all to all" },
    async (traffic) => {
      await measureRound(database, traffic, median(rates)); // Warms up the compiler.

      const byRate = new Map<number, Round[]>(rates.map((rate) => [rate, []]));
      for (let round = 1; round <= ROUNDS; round++) {
        console.log(`round ${round} of ${ROUNDS}: ${size} nodes`);
        for (const [rate, rounds] of byRate) rounds.push(await measureRound(database, traffic, rate));
      }
      return [...byRate].map(([rate, rounds]) => [String(size), figure(rate), ...cellsOf(rounds)]);
    },
  );
}

async function measureRound(database: Database, traffic: Traffic, rate: number): Promise<Round> {
  const sample = async () => ({
    nodesS: await traffic.cpuS(),
    databaseS: await database.cpuS(),
    atS: performance.now() / 1_000,
  });

  const before = await sample();
  await traffic.pace(rate, ROUND_MS);
  const after = await sample();

  const shareOf = (cpuS: number) => (100 * cpuS) / (after.atS - before.atS);
  return {
    ...(await traffic.report()),
    databaseShare: shareOf(after.databaseS - before.databaseS),
    nodesShare: shareOf(after.nodesS - before.nodesS),
  };
}

function cellsOf(rounds: readonly Round[]): string[] {
  const all = (key: keyof Round) => rounds.map((round) => round[key]);
  const medians = [all("p50Ms"), all("p99Ms"), all("databaseShare"), all("nodesShare")].map(median);
  return [...medians.map(figure), String(sum(all("lost"))), String(sum(all("outOfOrder")))];
}
