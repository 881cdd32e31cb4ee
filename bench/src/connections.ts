/** Deliveries, joins, replies and idle memory beside the last release. Ratios to other servers depend on the processor too much for a gate. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { BARE_NET, type Contestant, type Question } from "./contestants.js";
import { show } from "./figures.js";
import { buildRelease, LAST_RELEASE, ROOT } from "./last-release.js";
import {
  measureNew,
  measurePushedBursts,
  measureReplies,
  measureSpeed,
  type Pair,
  SIZES,
  withPairs,
} from "./pair.js";
import { figure, median, table } from "./stats.js";

const SLICES = 8;
/** A slice of replies takes only a fraction of a second, so single ones vary widely. */
const REPLY_SLICES = 20;

/** Ratios to the release. The gate leaves room for a noisy machine. */
interface Aim {
  readonly question: Question;
  readonly aim: number;
  /** The least ratio that passes, or for memory the largest. */
  readonly gate?: number;
}

const AIMS: readonly Aim[] = [
  { question: "one at a time", aim: 1.2, gate: 0.88 },
  { question: "bursts of 10", aim: 1.35, gate: 0.88 },
  { question: "pushed bursts", aim: 1.35, gate: 1.1 },
  { question: "first joins", aim: 1.6, gate: 1 },
  { question: "connect+join", aim: 1.4, gate: 0.9 },
  { question: "ping+reply", aim: 1.2, gate: 0.88 },
  // No gate, because the resident memory differs by 20 % between runs.
  { question: "idle bytes", aim: 0.7 },
  { question: "idle heap", aim: 0.7, gate: 0.82 },
];

function reaches(question: Question, ratio: number, limit: number): boolean {
  return question.startsWith("idle") ? ratio <= limit : ratio >= limit;
}

export async function benchConnections(): Promise<void> {
  const [own, released, bare] = await measure([BARE_NET]);
  if (bare === undefined) throw new Error("the bare server has not started");

  const valuesOf = (question: Question, other: Pair): string[] => [
    question,
    ...[own, other].map((pair) => figure(median(pair.figures(question)))),
    figure(own.ratioTo(other, question)),
  ];
  const head = ["per CPU second of the server", "simurgh"];

  show(
    `Node ${process.versions.node}. ${SIZES} Medians of ${SLICES} slices, and of ${REPLY_SLICES} for replies:`,
  );
  show(
    table(
      [...head, BARE_NET.name, "ratio"],
      AIMS.filter(({ question }) => bare.figures(question).length > 0).map(({ question }) =>
        valuesOf(question, bare),
      ),
    ),
  );

  // The manual does not compare versions of Simurgh, so this table is only printed.
  const rows = AIMS.map(({ question, aim }) => {
    const isReached = reaches(question, own.ratioTo(released, question), aim);
    return [...valuesOf(question, released), isReached ? `${aim}` : `${aim}, missed`];
  });
  console.log(table([...head, LAST_RELEASE, "ratio", "aim"], rows));
}

/** Prints the ratios to the release. Returns how many are out of range. */
export async function missedConnections(): Promise<number> {
  const [own, released] = await measure([]);

  const rows = AIMS.flatMap(({ question, gate }) => {
    if (gate === undefined) return [];

    const ratio = own.ratioTo(released, question);
    return [[question, figure(ratio), figure(gate), reaches(question, ratio, gate) ? "ok" : "MISSED"]];
  });
  console.log(table([`connections, compared with ${LAST_RELEASE}`, "measured", "limit", ""], rows));
  return rows.filter((row) => row.includes("MISSED")).length;
}

async function measure(others: readonly Contestant[]): Promise<[own: Pair, released: Pair, ...Pair[]]> {
  // Inside the folder of the release, the same server imports that release.
  const release = buildRelease();
  cpSync(join(ROOT, "bench/dist"), join(release, "bench/dist"), { recursive: true });

  const pairs = await withPairs([serverIn(ROOT), serverIn(release), ...others], async (all) => {
    await measureSpeed(all, SLICES);
    await measurePushedBursts(all.slice(0, 2), SLICES);
    await measureReplies(all, REPLY_SLICES);
    return all;
  });
  // Otherwise the young generation grows at a different time in each server, by more than the clients need.
  await measureNew(pairs, ["--max-semi-space-size=1"]);

  const [own, released, ...rest] = pairs;
  if (own === undefined || released === undefined) throw new Error("a server has not started");
  return [own, released, ...rest];
}

function serverIn(folder: string): Contestant {
  return { name: folder, dialect: "simurgh", script: join(folder, "bench/dist/servers/simurgh.js") };
}
