/** `npm run check`: see README.md in this folder. */

import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { format } from "node:util";
import { root } from "../support/package/installed-package.js";
import { keepCoresBusy } from "./busy-cores.js";
import { type Command, readCommand, usage } from "./command-line.js";
import { planOf } from "./plan.js";
import { bundleNode, currentRelease } from "./releases.js";
import { headlineOf, timelineOf, type Verdict, verdictOf, wasOverloaded } from "./report.js";
import { Run } from "./run.js";

function commandOrExit(): Command {
  try {
    return readCommand(process.argv.slice(2));
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${usage}`);
    process.exit(2);
  }
}

const command = commandOrExit();
if (command.wantsHelp) {
  console.log(usage);
  process.exit(0);
}

mkdirSync(join(root, ".simurgh/checker"), { recursive: true });
const folder = mkdtempSync(join(root, ".simurgh/checker/run-"));

// Clients explain their outages on the console.
console.warn = (...values) => appendFileSync(join(folder, "clients.log"), `${format(...values)}\n`);

const programs = new Map<string, string>();
for (const release of [command.choices.release ?? currentRelease, command.choices.deployFrom]) {
  if (release !== undefined) programs.set(release, await bundleNode(release, join(folder, "programs")));
}

const running = new Set<Run>();
const waitingSeeds = [...command.seeds];
const seedsBy: Record<Verdict, number[]> = { held: [], FAILED: [], starved: [] };
const heldInOverload: number[] = [];

async function check(seed: number): Promise<void> {
  const logFolder = join(folder, `seed-${seed}`);
  const logLevel = command.isVerbose ? "debug" : "info";
  const run = new Run(planOf(seed, command.choices), { programs, logFolder, logLevel });

  running.add(run);
  const outcome = await run.perform();
  running.delete(run);

  const { journal, violations, evidence } = outcome;
  const verdict = verdictOf(violations, journal.stalls);
  seedsBy[verdict].push(seed);
  if (verdict === "held" && wasOverloaded(journal)) heldInOverload.push(seed);
  console.log(headlineOf(outcome));

  if (verdict === "held" && !command.isVerbose) {
    rmSync(logFolder, { recursive: true });
    return;
  }

  writeFileSync(join(logFolder, "evidence.json"), JSON.stringify({ journal, violations, evidence }));
  const repeat = ["npm run check -- --seeds", seed, ...command.repeatArguments].join(" ");
  const details = [...timelineOf(journal, violations), `logs: ${logFolder}`, `repeat: ${repeat}`];
  console.log(details.map((line) => `    ${line}`).join("\n"));
}

async function checkWaitingSeeds(): Promise<void> {
  for (let seed = waitingSeeds.shift(); seed !== undefined; seed = waitingSeeds.shift()) await check(seed);
}

// A suspended node or a broker would stay behind.
async function abort(): Promise<void> {
  waitingSeeds.length = 0;
  await Promise.all([...running].map((run) => run.cleanUp()));
  process.exit(130);
}
process.once("SIGINT", abort);
process.once("SIGTERM", abort);

if (command.isBusy) keepCoresBusy();
await Promise.all(Array.from({ length: command.parallel }, checkWaitingSeeds));

const { held, FAILED: failed, starved } = seedsBy;
console.log(`${held.length} of ${command.seeds.length} seeds held`);
if (heldInOverload.length > 0) console.log(`held, but with stalls above 2 s: ${heldInOverload.join(",")}`);
if (failed.length > 0) console.log(`failed: ${failed.join(",")}`);
if (starved.length > 0) console.log(`starved, so repeat them with less load: ${starved.join(",")}`);

const haveAllHeld = held.length === command.seeds.length;
if (haveAllHeld && !command.isVerbose) rmSync(folder, { recursive: true });
process.exit(haveAllHeld ? 0 : 1);
