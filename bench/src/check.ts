import { contestantsOf, OWN, type Question } from "./contestants.js";
import { LAST_RELEASE } from "./last-release.js";
import { missedLatencies } from "./latency.js";
import { missedUnderOverload } from "./overload.js";
import { measureNew, measureSpeed, type Pair, withPairs } from "./pair.js";
import { missedReplies } from "./replies.js";
import { measureGuarded } from "./rooms/actions.js";
import { measureDiffs } from "./rooms/diffs.js";
import { measureByIdToList } from "./rooms/sizes.js";
import { missedStarts } from "./start.js";
import { figure, medianRatio, table } from "./stats.js";

const SLICES = 5;
const TRIES = 2;

const BARE_SOCKET = "ws, bare socket written";
const BARE_WS = "ws, send to each";

/** The allowed range of a ratio, 10 to 20 % around its usual value. */
interface Gate {
  readonly question: Question;
  readonly floor: string;
  readonly least?: number;
  readonly most?: number;
}

const GATES: readonly Gate[] = [
  { question: "one at a time", floor: BARE_SOCKET, least: 0.95 },
  { question: "bursts of 10", floor: BARE_SOCKET, least: 5 },
  { question: "connect+join", floor: BARE_WS, least: 0.55 },
  { question: "first joins", floor: BARE_WS, least: 0.5 },
  // The heap, because the resident memory differs by 20 % between runs.
  { question: "idle heap", floor: BARE_WS, most: 0.85 },
];

/** Checks all ratios. Exits with 1 if one is out of range twice. */
export async function benchCheck(): Promise<void> {
  for (const count of [
    missedGates,
    missedReplies,
    missedLatencies,
    missedUnderOverload,
    missedActions,
    missedById,
    missedStarts,
  ]) {
    if (!(await holdsOnce(count))) process.exitCode = 1;
  }
}

async function holdsOnce(countMissed: () => Promise<number>): Promise<boolean> {
  for (let attempt = 1; attempt <= TRIES; attempt++) {
    const missed = await countMissed();
    if (missed === 0) return true;
    console.log(`\n${missed} out of range${attempt < TRIES ? "; measuring again\n" : ""}`);
  }
  return false;
}

/** The least ratio to the last release of the actions per CPU second, with the file store. */
const ACTIONS_LEAST = 0.85;

async function missedActions(): Promise<number> {
  const results = (await measureGuarded()).map(({ workload, ratio }) => ({
    workload,
    ratio,
    holds: ratio >= ACTIONS_LEAST,
  }));

  const rows = results.map(({ workload, ratio, holds }) => [
    workload.title,
    figure(ratio),
    `>= ${ACTIONS_LEAST}`,
    holds ? "ok" : "MISSED",
  ]);
  console.log(table([`actions of rooms, compared with ${LAST_RELEASE}`, "measured", "expected", ""], rows));
  return results.filter(({ holds }) => !holds).length;
}

const BY_ID = { timesListMost: 1.6, diffsLeast: 0.85 };

async function missedById(): Promise<number> {
  const timesList = await measureByIdToList();
  const results = [
    {
      title: "cost of an action, compared with a list",
      ratio: timesList,
      expected: `<= ${BY_ID.timesListMost}`,
      holds: timesList <= BY_ID.timesListMost,
    },
  ];

  for (const { title, own, released } of await measureDiffs()) {
    const ratio = medianRatio(released, own);
    const expected = `>= ${BY_ID.diffsLeast}`;
    results.push({
      title: `diffs in a client, compared with ${LAST_RELEASE}: ${title}`,
      ratio,
      expected,
      holds: ratio >= BY_ID.diffsLeast,
    });
  }

  const rows = results.map(({ title, ratio, expected, holds }) => [
    title,
    figure(ratio),
    expected,
    holds ? "ok" : "MISSED",
  ]);
  console.log(table(["a board by id", "measured", "expected", ""], rows));
  return results.filter(({ holds }) => !holds).length;
}

async function missedGates(): Promise<number> {
  const names = new Set([OWN, ...GATES.map(({ floor }) => floor)]);
  const pairs = await withPairs(
    contestantsOf([]).filter(({ name }) => names.has(name)),
    async (all) => {
      await measureSpeed(all, SLICES);
      return all;
    },
  );
  await measureNew(pairs);
  const named = (name: string): Pair => {
    const pair = pairs.find(({ contestant }) => contestant.name === name);
    if (pair === undefined) throw new Error(`no server is named ${name}`);
    return pair;
  };
  const results = GATES.map((gate) => {
    const ratio = named(OWN).ratioTo(named(gate.floor), gate.question);
    return {
      gate,
      ratio,
      holds: ratio >= (gate.least ?? 0) && ratio <= (gate.most ?? Number.POSITIVE_INFINITY),
    };
  });
  const rows = results.map(({ gate: { question, floor, least, most }, ratio, holds }) => [
    `${question}, compared with ${floor}`,
    figure(ratio),
    least === undefined ? `<= ${most}` : `>= ${least}`,
    holds ? "ok" : "MISSED",
  ]);
  console.log(table([`ratio of ${OWN}`, "measured", "expected", ""], rows));
  return results.filter(({ holds }) => !holds).length;
}
