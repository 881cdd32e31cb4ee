import { Prng } from "../support/prng.js";
import { jumpClock, wrongClock } from "./faults/clocks.js";
import { cutClients, cutDatabase, cutLinks, loseAnswers } from "./faults/connections.js";
import { deploy, deployBack } from "./faults/deploy.js";
import { canary, rollback, upgrade } from "./faults/migration.js";
import { kill, killAll, outage, pause, slowReturn, slowStart } from "./faults/nodes.js";
import { freezeOwner, freezeSaver, split } from "./faults/rooms.js";
import { failover, restartOf, storeOutage } from "./faults/services.js";
import { slowStore, slowTakeover } from "./faults/slow-store.js";
import type { Defect } from "./node/messages.js";
import { currentRelease } from "./releases.js";
import type { Fault, Setup, Workload } from "./scene.js";
import { mesh } from "./setups/mesh.js";
import { nats } from "./setups/nats.js";
import { postgresEngine } from "./setups/postgres-engine.js";
import { redis } from "./setups/redis.js";
import { postgresStore, stores } from "./setups/stores.js";
import { chat } from "./workloads/chat.js";
import { documents } from "./workloads/documents.js";
import { lives } from "./workloads/lives.js";
import { members } from "./workloads/members.js";
import { migration } from "./workloads/migration.js";
import { outbox } from "./workloads/outbox.js";
import { rooms } from "./workloads/rooms.js";
import { tokens } from "./workloads/tokens.js";

const alternatingEngines: readonly Setup[] = [mesh, nats, redis];

export const engines: readonly Setup[] = [...alternatingEngines, postgresEngine];

/** A workload that is listed more often is chosen more often. */
export const workloads: readonly Workload[] = [
  chat,
  chat,
  chat,
  outbox,
  rooms,
  rooms,
  lives,
  migration,
  members,
  documents,
  tokens,
];

export const faults: readonly Fault[] = [
  kill,
  killAll,
  outage,
  pause,
  slowReturn,
  slowStart,
  deploy,
  cutClients,
  loseAnswers,
  cutLinks,
  restartOf("broker"),
  restartOf("database"),
  restartOf("store"),
  storeOutage,
  failover,
  cutDatabase,
  freezeOwner,
  freezeSaver,
  split,
  wrongClock,
  jumpClock,
  slowStore,
  slowTakeover,
  canary,
  upgrade,
  rollback,
];

const faultsPerRun = 3;

/** What the command line has fixed. The seed chooses the rest. */
export interface Choices {
  readonly engine?: Setup | undefined;
  readonly store?: Setup | undefined;
  readonly defects?: readonly Defect[] | undefined;
  readonly hasPooler?: boolean | undefined;
  readonly workload?: Workload | undefined;
  readonly faults?: readonly Fault[] | undefined;
  readonly nodes?: number | undefined;
  readonly release?: string | undefined;
  readonly clientRelease?: string | undefined;
  readonly deployFrom?: string | undefined;
}

/** What happens in a run. The same plan has the same faults, but real processes never have the same timing twice. */
export interface Plan {
  readonly seed: number;
  readonly workload: Workload;
  /** The PubSub engine, what the workload needs, and the store if there is one. */
  readonly setups: readonly Setup[];
  readonly faults: readonly Fault[];
  readonly nodes: number;
  /** Whether the first node serves the clients alone before the others start. */
  readonly beginsWithOne: boolean;
  readonly hasHealthPorts: boolean;
  readonly defects: readonly Defect[];
  /** True puts PgBouncer between the nodes and PostgreSQL. */
  readonly hasPooler: boolean;
  readonly balancerClosesWhenDown: boolean;
  /** The release under test. */
  readonly release: string;
  readonly clientRelease: string;
  /** The release that the cluster begins with, if it is another one. */
  readonly deployFrom: string | undefined;
}

function pickFrom<Item>(items: readonly Item[], random: Prng): Item {
  const item = random.pick(items);
  if (item === undefined) throw new Error("there is nothing to choose from");
  return item;
}

function chooseFaults(
  seed: number,
  engine: Setup,
  workload: Workload,
  setups: readonly Setup[],
  choices: Choices,
): readonly Fault[] {
  // The nodes of the last release have its bugs, which other faults would find.
  if (choices.deployFrom !== undefined) return [deploy, deployBack];

  const hasSetup = ({ needs, needsServer }: Fault) =>
    needs === undefined ||
    setups.some(({ role, isServerless }) => role === needs && !(needsServer && isServerless));
  const isPossible = (fault: Fault) =>
    hasSetup(fault) &&
    (fault.engines?.includes(engine.name) ?? true) &&
    (fault.workloads?.includes(workload.name) ?? true);

  const fixed = choices.faults ?? workload.faults;
  if (fixed !== undefined) return fixed.filter(isPossible);

  const random = new Prng(seed, "faults");
  const possible = faults.filter(isPossible);
  const chosen = Array.from({ length: faultsPerRun }, () => pickFrom(possible, random));

  // Few runs can have the faults of a single workload, so chance alone would hardly choose them.
  const own = possible.filter(
    (fault) => fault.workloads?.length === 1 || workload.setups.some(({ role }) => role === fault.needs),
  );
  return own.length > 0 && random.chance(0.5) ? chosen.with(-1, pickFrom(own, random)) : chosen;
}

/** Adds the fault in the middle, so that it meets only new nodes in a deploy from the last release. */
function withRequiredFault(chosen: readonly Fault[], { requiredFault }: Workload): readonly Fault[] {
  if (requiredFault === undefined || chosen.includes(requiredFault)) return chosen;
  return chosen.toSpliced(Math.ceil(chosen.length / 2), 0, requiredFault);
}

/** Every fifth seed has PostgreSQL alone. The others take turns with three engines and four stores, so 24 seeds in a row have each pair. */
function chooseEngine(seed: number): Setup {
  if (seed % 5 === 0) return postgresEngine;

  return alternatingEngines[seed % alternatingEngines.length] ?? mesh;
}

function chooseStore(
  seed: number,
  engine: Setup,
  workload: Workload,
  { deployFrom }: Choices,
): Setup | undefined {
  if (engine === postgresEngine) return postgresStore;
  if (engine === redis && !workload.needsStore) return undefined;

  // The last release keeps no history in files, so its nodes can't share one with these.
  const usable = stores.filter(
    ({ isServerless }) => !isServerless || deployFrom === undefined || engine === redis,
  );
  return usable[seed % usable.length];
}

/** Each choice has its own random numbers, so that fixing one does not change the others. */
export function planOf(seed: number, choices: Choices): Plan {
  const engine = choices.engine ?? chooseEngine(seed);
  const workload = choices.workload ?? pickFrom(workloads, new Prng(seed, "workload"));
  const store = choices.store ?? chooseStore(seed, engine, workload, choices);
  const setups = [engine, ...workload.setups, ...(store === undefined ? [] : [store])];
  const chosenFaults = withRequiredFault(chooseFaults(seed, engine, workload, setups, choices), workload);
  const nodesOfFault = chosenFaults.find(({ nodes }) => nodes !== undefined)?.nodes;
  const release = choices.release ?? currentRelease;

  return {
    seed,
    workload,
    setups,
    faults: chosenFaults,
    nodes: choices.nodes ?? nodesOfFault ?? pickFrom([3, 3, 3, 4], new Prng(seed, "nodes")),
    beginsWithOne: new Prng(seed, "beginning").chance(0.5),
    hasHealthPorts: new Prng(seed, "health ports").chance(0.75),
    defects: choices.defects ?? [],
    hasPooler: choices.hasPooler === true,
    balancerClosesWhenDown: new Prng(seed, "balancer").chance(0.5),
    release,
    clientRelease: choices.clientRelease ?? release,
    deployFrom: choices.deployFrom,
  };
}
