import { existsSync } from "node:fs";
import { parseArgs } from "node:util";
import { fixture } from "../support/program.js";
import { lastRelease } from "../support/releases/releases.js";
import { allowsPostgresEngine, type Choices, engines, faults, workloads } from "./plan.js";
import { currentRelease } from "./releases.js";
import { stores } from "./setups/stores.js";

const namesOf = (items: readonly { name: string }[]) =>
  [...new Set(items.map(({ name }) => name))].join(", ");

export const usage = `npm run check -- [options]

  --seeds 1-200      a seed, a range, or several with commas. Default: 1-12
  --parallel 4       seeds that run at the same time
  --busy             another program uses all cores meanwhile
  --verbose          debug logs of the nodes; logs and timelines also of seeds that hold

Instead of what the seed chooses:
  --engine NAME      ${namesOf(engines)}
  --store NAME       ${namesOf(stores)}; also for workloads that need none
  --workload NAME    ${namesOf(workloads)}
  --faults A,B       none, or in this order: ${namesOf(faults)}
  --nodes 5          the size of the cluster
  --pooler           the nodes reach PostgreSQL through PgBouncer in transaction mode

Instead of the sources:
  --release 0.2.0    the nodes and simurgh/client of a release
  --client 0.2.0     simurgh/client of a release, or "current"
  --from 0.6.0       begin with nodes of the last release, deploy, and roll back. There is no other fault
  --no-version-check a store that accepts every write, with which rooms must fail`;

export interface Command {
  readonly seeds: readonly number[];
  readonly parallel: number;
  readonly isBusy: boolean;
  readonly isVerbose: boolean;
  readonly wantsHelp: boolean;
  readonly choices: Choices;
  /** The arguments that repeat a seed. */
  readonly repeatArguments: readonly string[];
}

function wholeNumber(option: string, text: string, least: number): number {
  if (/^\d+$/.test(text) && Number(text) >= least) return Number(text);
  throw new Error(`--${option} needs a whole number from ${least}, not "${text}"`);
}

function seedsOf(text: string): number[] {
  return text.split(",").flatMap((range) => {
    const [firstText = "", lastText = firstText] = range.split("-");
    const first = wholeNumber("seeds", firstText, 0);
    const last = wholeNumber("seeds", lastText, first);
    return Array.from({ length: last - first + 1 }, (_, index) => first + index);
  });
}

function byName<Item extends { name: string }>(option: string, items: readonly Item[], name: string): Item {
  const item = items.find((one) => one.name === name);
  if (item === undefined) throw new Error(`--${option} has no "${name}": choose from ${namesOf(items)}`);
  return item;
}

function faultsOf(text: string): Choices["faults"] {
  return text === "none" ? [] : text.split(",").map((name) => byName("faults", faults, name));
}

function releaseOf(name: string): string {
  if (name === currentRelease || existsSync(fixture(`releases/${name}.mjs.br`))) return name;
  throw new Error(`there is no release "${name}" in test/fixtures/releases`);
}

function ifGiven<Value>(text: string | undefined, read: (text: string) => Value): Value | undefined {
  return text === undefined ? undefined : read(text);
}

/** Throws an error that names the wrong argument. */
export function readCommand(args: readonly string[]): Command {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: "string", default: "1-12" },
      parallel: { type: "string", default: "4" },
      busy: { type: "boolean", default: false },
      verbose: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
      engine: { type: "string" },
      store: { type: "string" },
      "no-version-check": { type: "boolean", default: false },
      workload: { type: "string" },
      faults: { type: "string" },
      nodes: { type: "string" },
      pooler: { type: "boolean", default: false },
      release: { type: "string" },
      client: { type: "string" },
      from: { type: "string" },
    },
  });
  const {
    seeds,
    parallel,
    busy,
    verbose,
    help,
    pooler,
    "no-version-check": skipsVersionCheck,
    ...fixed
  } = values;
  if (fixed.from !== undefined && fixed.faults !== undefined) throw new Error("--from allows no --faults");
  if (fixed.from !== undefined && ![lastRelease, currentRelease].includes(fixed.from))
    throw new Error(`--from needs ${lastRelease}: only nodes of two successive releases work in one cluster`);
  if (fixed.engine === "postgres" && !allowsPostgresEngine({ release: fixed.release }))
    throw new Error("releases before 0.4.0 have no --engine postgres");

  const repeatArguments = Object.entries(fixed).flatMap(([option, value]) => [`--${option}`, value]);
  if (busy) repeatArguments.push("--busy");
  if (pooler) repeatArguments.push("--pooler");
  if (skipsVersionCheck) repeatArguments.push("--no-version-check");

  return {
    seeds: seedsOf(seeds),
    parallel: wholeNumber("parallel", parallel, 1),
    isBusy: busy,
    isVerbose: verbose,
    wantsHelp: help,
    repeatArguments,
    choices: {
      engine: ifGiven(fixed.engine, (name) => byName("engine", engines, name)),
      store: ifGiven(fixed.store, (name) => byName("store", stores, name)),
      skipsVersionCheck,
      hasPooler: pooler,
      workload: ifGiven(fixed.workload, (name) => byName("workload", workloads, name)),
      faults: ifGiven(fixed.faults, faultsOf),
      nodes: ifGiven(fixed.nodes, (text) => wholeNumber("nodes", text, 2)),
      release: ifGiven(fixed.release, releaseOf),
      clientRelease: ifGiven(fixed.client, releaseOf),
      deployFrom: ifGiven(fixed.from, releaseOf),
    },
  };
}
