import { parseArgs } from "node:util";
import { systemClock } from "../../src/system/clock.js";
import { runHistorySeeds } from "./history/run-seeds.js";
import { type SimulationResult, simulate } from "./simulate.js";
import { Summary } from "./summary.js";

/** Each seed is run once for each subject. */
const subjects = ["pubsub", "presence"] as const;
type Subject = (typeof subjects)[number];

const progressEveryMs = 5_000;

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "100" },
    from: { type: "string", default: "1" },
    seed: { type: "string" },
    trace: { type: "boolean", default: false },
    only: { type: "string" },
  },
});

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

function wholeNumber(name: string, text: string): number {
  const number = Number(text);
  if (text !== "" && Number.isSafeInteger(number) && number >= 0) return number;
  return refuse(`--${name} must be a whole number, not ${JSON.stringify(text)}`);
}

function reportViolation(subject: Subject, { seed, steps, virtualMs, violation }: SimulationResult): void {
  console.error(`seed ${seed} of ${subject} FAILED at step ${steps}, ${virtualMs} ms: ${violation}`);
  console.error(`  reproduce: npm run sim -- --seed ${seed} --only ${subject} --trace`);
}

const one = values.seed === undefined ? undefined : wholeNumber("seed", values.seed);
const from = one ?? wholeNumber("from", values.from);
const count = one === undefined ? wholeNumber("seeds", values.seeds) : 1;

if (values.only === "history") {
  const failed = await runHistorySeeds(from, count, values.trace);
  // The trace may still be on its way to a pipe.
  await new Promise((resolve) => process.stdout.write("", resolve));
  process.exit(failed > 0 ? 1 : 0);
}

const chosen = subjects.filter((subject) => subject === (values.only ?? subject));
if (chosen.length === 0) refuse(`--only must be ${subjects.join(", ")} or history, not ${values.only}`);

const summary = new Summary();
const startedMs = systemClock.monotonic();
let reportedMs = startedMs;

for (let seed = from; seed < from + count; seed++) {
  for (const subject of chosen) {
    const result = await simulate({
      seed,
      ...(subject === "presence" ? { presence: {} } : {}),
      ...(values.trace ? { print: console.log } : {}),
    });
    summary.add(result);
    if (result.violation !== undefined) reportViolation(subject, result);
    if (one !== undefined) console.log(JSON.stringify(result, undefined, 2));
  }
  const nowMs = systemClock.monotonic();
  if (nowMs - reportedMs < progressEveryMs) continue;
  reportedMs = nowMs;
  console.log(`${seed - from + 1} of ${count} seeds, ${summary.failed} failed`);
}

const seconds = (systemClock.monotonic() - startedMs) / 1_000;
console.log(`${count} seeds of ${chosen.join(" and ")} in ${seconds.toFixed(1)} s`);
for (const line of summary.lines()) console.log(line);
process.exitCode = summary.failed > 0 ? 1 : 0;
