import { parseArgs } from "node:util";
import { lastRelease } from "../support/releases/releases.js";
import { defects } from "./node/messages.js";
import { type Choices, engines, faults, workloads } from "./plan.js";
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
  --release ${lastRelease}    the nodes and simurgh/client of the last release
  --client ${lastRelease}     simurgh/client of the last release, or "current"
  --from ${lastRelease}       begin with nodes of the last release, deploy, and roll back. There is no other fault

Defects, with which a run must fail:
  --no-version-check       the store accepts every write; for rooms
  --no-stored-revocations  no node reads the revocations that another has stored; for tokens
  --no-outbox-order        the outbox reverses the events of a transaction; for outbox
  --no-last-edit           a provider that closes saves only the first of its last edits; for documents`;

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

function releaseOf(option: string, name: string): string {
  if (name === currentRelease || name === lastRelease) return name;
  throw new Error(
    `--${option} needs ${lastRelease} or ${currentRelease}, not "${name}": only the last release is supported`,
  );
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
      workload: { type: "string" },
      faults: { type: "string" },
      nodes: { type: "string" },
      pooler: { type: "boolean", default: false },
      release: { type: "string" },
      client: { type: "string" },
      from: { type: "string" },
      "no-version-check": { type: "boolean" },
      "no-stored-revocations": { type: "boolean" },
      "no-outbox-order": { type: "boolean" },
      "no-last-edit": { type: "boolean" },
    },
  });
  const { seeds, parallel, busy, verbose, help, pooler, ...fixed } = values;
  if (fixed.from !== undefined && fixed.faults !== undefined) throw new Error("--from allows no --faults");

  const repeatArguments = Object.entries(fixed).flatMap(([option, value]) =>
    typeof value === "string" ? [`--${option}`, value] : [`--${option}`],
  );
  if (busy) repeatArguments.push("--busy");
  if (pooler) repeatArguments.push("--pooler");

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
      defects: defects.filter((defect) => fixed[defect]),
      hasPooler: pooler,
      workload: ifGiven(fixed.workload, (name) => byName("workload", workloads, name)),
      faults: ifGiven(fixed.faults, faultsOf),
      nodes: ifGiven(fixed.nodes, (text) => wholeNumber("nodes", text, 2)),
      release: ifGiven(fixed.release, (name) => releaseOf("release", name)),
      clientRelease: ifGiven(fixed.client, (name) => releaseOf("client", name)),
      deployFrom: ifGiven(fixed.from, (name) => releaseOf("from", name)),
    },
  };
}
