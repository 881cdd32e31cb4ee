/** The three kinds of modules that a run is made of: set-ups, a workload and faults. `plan.ts` lists them. */

import type { Prng } from "../support/prng.js";
import type { Balancer } from "./balancer.js";
import type { Cluster } from "./cluster.js";
import type { Journal } from "./journal.js";
import type { Network } from "./network.js";
import type { NodeParts } from "./node/messages.js";
import type { Plan } from "./plan.js";

/** What exists before the nodes start. */
export interface Stage {
  readonly plan: Plan;
  readonly random: Prng;
  readonly journal: Journal;
  /** Between the nodes, and to the broker. */
  readonly network: Network;
  /** From the nodes to the server of the store. */
  readonly storeNetwork: Network;
  /** Registers a clean-up. They run after the verdict, the last one first. */
  atEnd(cleanUp: () => unknown): void;
}

/** A running cluster, with everything around it. */
export interface Scene extends Stage {
  readonly cluster: Cluster;
  readonly balancer: Balancer;
  readonly services: ReadonlyMap<Role, Service>;
}

/** What a set-up is to the cluster. Faults and workloads find its service by the role. */
export type Role = "mesh" | "broker" | "database" | "store";

/** Something that the nodes depend on, such as a PubSub engine or a database. */
export interface Setup {
  readonly name: string;
  readonly role: Role;
  /** Whether it has no server that a fault could restart. */
  readonly isServerless?: boolean;
  start(stage: Stage): Promise<Service>;
}

/** A set-up that has started. */
export interface Service {
  /** The address for programs other than the nodes. */
  readonly url?: string;
  /** What a node loads to use the service. `peers` are the names of the other nodes. */
  partsFor(node: string, peers: readonly string[]): Promise<NodeParts>;
  /** Stops the server, and starts it again after `downMs`. */
  restart?(downMs: number): Promise<void>;
  /** Crashes the server, and promotes a standby after `downMs`. */
  failOver?(downMs: number): Promise<void>;
  /** Installs the schema of a release, as the migrations of a deploy do. */
  migrate?(release: string): Promise<void>;
}

/** An application, its users, and the judge of what they saw. */
export interface Workload {
  readonly name: string;
  /** What it needs in addition to a PubSub engine. */
  readonly setups: readonly Setup[];
  /** Whether the nodes need a store. The seed or `--store` chooses it. */
  readonly needsStore?: boolean;
  /** Its faults, instead of those that the seed would choose. */
  readonly faults?: readonly Fault[];
  /** A fault that each of its runs has, in addition to the others. */
  readonly requiredFault?: Fault;
  /** Its code on the nodes. */
  readonly parts: NodeParts;
  /** Resolves when all users are connected and active. */
  start(scene: Scene): Promise<Traffic>;
}

/** A workload that has started. */
export interface Traffic {
  /** Called before each fault, when all nodes are ready. */
  beforeFault?(): Promise<void>;
  /** Called after each fault, when all nodes are ready. */
  afterFault?(): Promise<void>;
  /** Called after the last fault. Lets the users catch up, and judges what they saw. */
  finish(): Promise<Judgement>;
}

export interface Judgement {
  readonly violations: readonly Violation[];
  /** How much was judged, such as "412 messages". */
  readonly summary: string;
  /** The input of the judge. It is saved with the logs. */
  readonly evidence: unknown;
}

/** A broken promise. */
export interface Violation {
  readonly kind: string;
  readonly text: string;
  readonly atMs: number;
}

/** Something that goes wrong, and ends. Faults happen one after the other. */
export interface Fault {
  readonly name: string;
  /** The fault is chosen only for runs that have a set-up with this role. */
  readonly needs?: Role;
  /** Whether that set-up must have a server. */
  readonly needsServer?: boolean;
  /** The size of the cluster in runs with this fault, unless `--nodes` says otherwise. */
  readonly nodes?: number;
  /** Whether it acts on the connections of the nodes, which must then pass through `Network`. */
  readonly usesNetwork?: boolean;
  /** The same for their connections to the store. */
  readonly usesStoreNetwork?: boolean;
  /** The names of the workloads whose promises cover the fault. Default: all. */
  readonly workloads?: readonly string[];
  /** The names of the engines that can have the fault. Default: all. */
  readonly engines?: readonly string[];
  /** Resolves when the fault is over. */
  inject(scene: Scene): Promise<void>;
}
