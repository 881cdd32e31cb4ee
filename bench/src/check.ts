import { missedConnections } from "./connections.js";
import { LAST_RELEASE } from "./last-release.js";
import { missedLatencies } from "./latency.js";
import { missedUnderOverload } from "./overload.js";
import { measureGuarded } from "./rooms/actions.js";
import { measureDiffs } from "./rooms/diffs.js";
import { measureByIdToList } from "./rooms/sizes.js";
import { missedStarts } from "./start.js";
import { figure, medianRatio, table } from "./stats.js";

const TRIES = 2;

/** Checks all ratios. Exits with 1 if one is out of range twice. */
export async function benchCheck(): Promise<void> {
  for (const count of [
    missedConnections,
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
