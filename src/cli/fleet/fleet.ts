import { SimurghError } from "../../shared/errors.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { systemClock } from "../../system/clock.js";
import type { Balancer, BalancerServer, ServerProcess } from "../balancer/balancer.js";
import type { DrainOptions } from "../control/messages.js";
import { loopback } from "../support/ports.js";
import type { Printer } from "../support/printer.js";
import { FleetNode } from "./fleet-node.js";
import type { NodePlan } from "./node-process.js";
import type { Release } from "./release.js";
import { type FleetSettings, nodeVariables } from "./settings.js";

export interface FleetOptions extends Pick<NodePlan, "release" | "args" | "startMsMax"> {
  readonly settings: FleetSettings;
  readonly printer: Printer;
  readonly size: number;
  readonly balancer: Balancer;
}

interface AddOptions {
  readonly release?: Release;
  readonly startMsMax?: number | undefined;
}

const balancedMsMax = 10_000;
const weight = 100;
/** The weight of the other nodes while one is preferred. They still get clients if the preferred one fails. */
const unpreferredWeight = 1;

type Node = Pick<FleetNode, "name" | "stage" | "listening"> & { readonly clients: ServerProcess };

/** The servers for all nodes that have been ready. */
export function serversOf(nodes: readonly Node[], preferred: Node | undefined): BalancerServer[] {
  const isAnyReady = nodes.some(({ stage }) => stage === "ready");
  return nodes.flatMap((node) => {
    const { name, stage, listening, clients: process } = node;
    if (listening === undefined) return [];
    // Without a ready node, the load balancer retries those that restart.
    const isAccepting = stage === "ready" || (stage === "starting" && !isAnyReady);
    const share = preferred === undefined || preferred === node ? weight : unpreferredWeight;
    return [{ name, ...listening, weight: isAccepting ? share : 0, process }];
  });
}

/** The nodes of `simurgh up` behind one load balancer. */
export class Fleet {
  readonly #options: FleetOptions;
  readonly #nodes: FleetNode[] = [];
  readonly #drains = new Map<FleetNode, Promise<void>>();
  readonly #releases = new WeakMap<FleetNode, Release>();
  /** That of the last complete deploy. Further nodes run it. */
  release: Release;
  /** Number of nodes created so far. Names are never reused. */
  #created = 0;
  #preferred: FleetNode | undefined;
  #started: Promise<void> = Promise.resolve();
  #isStopping = false;
  #isUp = false;

  constructor(options: FleetOptions) {
    this.#options = options;
    this.release = options.release;
  }

  /** Resolves when every node is ready and the load balancer answers. */
  start(): Promise<void> {
    this.#started = this.#start();
    return this.#started;
  }

  async #start(): Promise<void> {
    await Promise.all(Array.from({ length: this.#options.size }, () => this.addNode().started));
    if (this.#isStopping) return;

    await this.#options.balancer.start(serversOf(this.#nodes, this.#preferred));
    this.#isUp = true;
    // Nodes may have changed during the start.
    void this.#balance();
  }

  get settings(): FleetSettings {
    return this.#options.settings;
  }

  /** The releases that nodes run, or that further nodes would. They differ after a deploy that has stopped half-way. */
  get releasesInUse(): readonly Release[] {
    return [this.release, ...this.#nodes.flatMap((node) => this.#releases.get(node) ?? [])];
  }

  get isUp(): boolean {
    return this.#isUp && !this.#isStopping;
  }

  get nodes(): readonly FleetNode[] {
    return this.#nodes;
  }

  get isDraining(): boolean {
    return this.#drains.size > 0;
  }

  /** Throws `fleet_node_unknown`. */
  find(name: string): FleetNode {
    const node = this.#nodes.find((known) => known.name === name);
    if (node !== undefined) return node;
    const known = this.#nodes.map((one) => one.name).join(", ") || "none";
    throw new SimurghError("fleet_node_unknown", `the fleet has no node ${name}; its nodes: ${known}`);
  }

  /**
   * Adds a node, and starts it. `started` resolves when it is ready. If it does not become ready, `started` rejects with
   * `fleet_start_failed`, and the node is removed.
   */
  addNode({ release = this.release, startMsMax = this.#options.startMsMax }: AddOptions = {}) {
    if (this.#isStopping) throw refused("the fleet is stopping");
    const { args, settings, printer } = this.#options;

    this.#created += 1;
    const name = `n${this.#created}@${loopback}`;

    const env = nodeVariables(settings, release);
    const plan = { name, release, peers: () => this.#peersOf(name), args, env, startMsMax };
    const node = new FleetNode(plan, {
      ...printer.from(name),
      log: (line) => printer.out(`${name} ${line}`),
      changed: () => void this.#balance(),
      spawned: (peer) => this.#introduce(name, peer),
      exited: () => this.#forget(name),
      othersServe: () => this.#nodes.some((other) => other.name !== name && other.isServing),
    });
    this.#nodes.push(node);
    this.#releases.set(node, release);

    const started = node.start().catch((error: unknown) => {
      this.#remove(node);
      throw error;
    });
    return { node, started };
  }

  /**
   * Includes the nodes that are still starting. Of two nodes, the one that listens later then dials the other before it reports that it
   * is ready. Otherwise their link could wait for a retry while both already serve clients.
   */
  async #peersOf(name: string): Promise<string[]> {
    const others = this.#nodes.filter((other) => other.name !== name);
    const peers = await Promise.all(others.map((other) => other.peer()));
    return peers.filter((peer) => peer !== undefined);
  }

  /**
   * Drains a node and removes it. If it is already draining, waits for that drain. Throws `fleet_request_refused` for the
   * last ready node. Rejects with `drain_failed`.
   */
  drain(node: FleetNode, { limitMs, force = false }: DrainOptions): Promise<void> {
    const running = this.#drains.get(node);
    if (running !== undefined) return running;

    if (!force && !this.#nodes.some((other) => other !== node && other.stage === "ready")) {
      throw refused(`${node.name} is the last ready node; start another one first, or use --force`);
    }

    const drain = this.#drainOnce(node, limitMs).finally(() => this.#drains.delete(node));
    this.#drains.set(node, drain);
    return drain;
  }

  async #drainOnce(node: FleetNode, limitMs: number): Promise<void> {
    const { out } = this.#options.printer;
    out(`${node.name} draining`);

    try {
      await node.drain(limitMs);
      out(`${node.name} removed: drained`);
    } catch (error) {
      // A node whose drain was cancelled continues.
      out(node.stage === "draining" ? String(error) : `${node.name} drain cancelled`);
      throw error;
    } finally {
      if (node.stage === "draining") this.#remove(node);
    }
  }

  /** Stops a node without a drain, and removes it. */
  async removeNode(node: FleetNode): Promise<void> {
    await node.stop();
    this.#remove(node);
  }

  /** Sends new connections to this node while it accepts them. Undefined: to all nodes. */
  prefer(node: FleetNode | undefined): void {
    this.#preferred = node;
    void this.#balance();
  }

  /** Waits until the load balancer has accepted a node. Rejects with `balancer_update_failed` after 10 s. */
  async untilBalanced({ name }: FleetNode): Promise<void> {
    if (await settlesWithin(systemClock, balancedMsMax, this.#balance())) return;
    throw new SimurghError("balancer_update_failed", `the load balancer has not accepted ${name}`);
  }

  /** Stops the nodes without a drain, then the load balancer. Kills the nodes when `kill` resolves. */
  async stop(kill: Promise<unknown>): Promise<void> {
    this.#isStopping = true;
    void kill.then(() => {
      for (const node of this.#nodes) node.kill();
    });
    await Promise.all(this.#nodes.map((node) => node.stop()));

    // The load balancer must not start after `stop`. Without nodes, `start` ends soon.
    await this.#started.catch(() => {});
    await this.#options.balancer.stop();
  }

  #remove(node: FleetNode): void {
    const index = this.#nodes.indexOf(node);
    if (index >= 0) this.#nodes.splice(index, 1);
    this.#forget(node.name);
    // Not awaited: the load balancer may be down, and its health checks notice that the node has stopped.
    void this.#balance();
  }

  /** A node that has been starting for a while got its peers before this process had its address. */
  #introduce(name: string, peer: string): void {
    for (const other of this.#nodes) if (other.name !== name && other.stage === "starting") other.meet(peer);
  }

  /** The other nodes stop dialling a node. If it starts again, it dials them. */
  #forget(name: string): void {
    for (const other of this.#nodes) other.forget(name);
  }

  async #balance(): Promise<void> {
    if (this.isUp) await this.#options.balancer.update(serversOf(this.#nodes, this.#preferred));
  }
}

export function refused(message: string): SimurghError {
  return new SimurghError("fleet_request_refused", message);
}
