import { join } from "node:path";
import type { LogLevel } from "simurgh";
import { until } from "../support/wait.js";
import type { Balancer } from "./balancer.js";
import type { NodeTraits } from "./node/messages.js";
import { NodeProcess } from "./node-process.js";
import type { Service, Stage } from "./scene.js";

export interface ClusterSettings {
  /** The bundled program of each release. */
  readonly programs: ReadonlyMap<string, string>;
  readonly logFolder: string;
  readonly logLevel: LogLevel;
}

/** A node that may be cut off is ready after 10 s. The rest is for a busy machine. */
const readyTimeoutMs = 45_000;

/** The nodes of a run. */
export class Cluster {
  /** The release of the nodes that start next. */
  release: string;
  /** The version of their state. */
  stateVersion: NodeTraits["stateVersion"] = 1;

  readonly #stage: Stage;
  readonly #settings: ClusterSettings;
  readonly #services: readonly Service[];
  readonly #balancer: Balancer;
  readonly #started: NodeProcess[] = [];
  #lastNumber = 0;
  #hasEnded = false;

  constructor(stage: Stage, settings: ClusterSettings, services: readonly Service[], balancer: Balancer) {
    this.release = stage.plan.deployFrom ?? stage.plan.release;
    this.#stage = stage;
    this.#settings = settings;
    this.#services = services;
    this.#balancer = balancer;
  }

  /** The nodes that run, and were not told to end. */
  get nodes(): readonly NodeProcess[] {
    return this.#started.filter(({ state }) => state === "running");
  }

  /** The number of nodes that have been started, including those that have ended. */
  get startedCount(): number {
    return this.#started.length;
  }

  get crashed(): readonly NodeProcess[] {
    return this.#started.filter(({ state }) => state === "crashed");
  }

  /** A random running node, other than the given ones. */
  pick(...except: readonly NodeProcess[]): NodeProcess {
    const node = this.#stage.random.pick(this.nodes.filter((one) => !except.includes(one)));
    if (node === undefined) throw new Error("no node is left");
    return node;
  }

  /** A name that no node has had. */
  newName(): string {
    this.#lastNumber++;
    return `n${this.#lastNumber}`;
  }

  /** Starts nodes that know each other and the running ones from the beginning, and waits until they are ready. */
  async startTogether(names: readonly string[]): Promise<void> {
    const all = [...this.nodes.map(({ name }) => name), ...names];
    for (const name of names) {
      const peers = all.filter((other) => other !== name);
      await this.start(name, {}, peers);
    }
    await this.untilReady();
  }

  /** Starts new nodes until the cluster has this size, and waits until they are ready. */
  growTo(size: number): Promise<void> {
    return this.startTogether(Array.from({ length: size - this.nodes.length }, () => this.newName()));
  }

  /** Starts a node, and does not wait until it is ready. */
  async start(
    name: string,
    traits: Partial<NodeTraits> = {},
    peers = this.nodes.map((node) => node.name),
  ): Promise<NodeProcess> {
    const { plan, journal } = this.#stage;
    const { programs, logFolder, logLevel } = this.#settings;

    const parts = { ...plan.workload.parts };
    for (const service of this.#services) Object.assign(parts, await service.partsFor(name, peers));

    const program = programs.get(this.release);
    if (program === undefined) throw new Error(`release ${this.release} is not bundled`);
    if (this.#hasEnded) throw new Error("the run has ended");

    journal.note(`start ${name} (${this.release})`);
    const { hasHealthPorts: hasHealthPort, defects } = plan;
    const usualTraits = { clockOffsetMs: 0, stateVersion: this.stateVersion };
    const settings = { name, hasHealthPort, defects, logLevel, parts, ...usualTraits, ...traits };
    const node = new NodeProcess(program, settings, join(logFolder, `${name}.log`), journal);
    this.#started.push(node);
    this.#balancer.add(node);
    return node;
  }

  kill(node: NodeProcess): Promise<void> {
    const { journal } = this.#stage;
    journal.note(`kill ${node.name}`);
    // Its last messages may never leave it.
    journal.separated([node], Date.now());
    return node.kill();
  }

  async drain(node: NodeProcess): Promise<void> {
    this.#stage.journal.note(`drain ${node.name}`);
    await node.stop();
    this.#stage.journal.note(`${node.name} has stopped`);
  }

  /** Waits until the load balancer sends clients to all running nodes. */
  async untilReady(): Promise<void> {
    const isReady = () => this.nodes.every((node) => this.#balancer.isReady(node));
    await until(isReady, "all nodes are ready", readyTimeoutMs);

    if (this.nodes.length === 0) throw new Error("all nodes have crashed");
  }

  async end(): Promise<void> {
    this.#hasEnded = true;
    await Promise.all(this.#started.map((node) => node.kill()));
  }
}
