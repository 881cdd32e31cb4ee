import type { HistoryWorld } from "./history-world.js";
import type { SimNode } from "./sim-node.js";

/** One fault, in stages. Each stage yields how long it lasts, in milliseconds. The pause before the next fault is its last stage. */
type Fault = Generator<number, void>;

/** How long a node may be busy, beside the node that has the fault. */
const busyMsMax = 2_000;

/** A node that was busy is not busy again within this time. */
const busyPauseMs = 6_000;

/** The earliest and latest time after which the others close their links to a suspended node. */
const dropMs = [1_500, 2_500] as const;

/**
 * The time after a fault in which all links are up again and the copies are restored, although nodes are busy. After a fault that starts
 * a node, the next one begins as soon as that node is ready.
 */
const recoveryMs = 6_000;

const nodesMax = 6;

/** Starts the cluster, and chooses faults from the moment that it is ready: one at a time, and meanwhile any node can be busy. */
export class Faults {
  readonly #world: HistoryWorld;
  readonly #hasSplits: boolean;
  /** The chance in each step that a node is busy. */
  readonly #busyRate: number;
  readonly #busyAtMs = new Map<SimNode, number>();
  #fault: Fault | undefined;
  #nextStageAtMs = 0;
  /** Until this time, a node is suspended and loses its links. */
  #droppedUntilMs = 0;

  constructor(world: HistoryWorld) {
    this.#world = world;
    this.#hasSplits = world.chance(0.25);
    this.#busyRate = world.pick([0, 0.02, 0.1]) ?? 0;
    this.#fault = this.#startCluster();
  }

  /** Whether a fault is in progress. */
  get isActive(): boolean {
    return this.#fault !== undefined;
  }

  /** `mayBegin`: whether further faults follow the current one. */
  step(mayBegin: boolean): void {
    const world = this.#world;
    if (mayBegin && world.chance(this.#busyRate)) this.#makeBusy(world.pick(world.nodes));
    if (world.nowMs < this.#nextStageAtMs) return;

    if (mayBegin) this.#fault ??= this.#choose();
    const stage = this.#fault?.next();
    if (stage?.done === false) this.#nextStageAtMs = world.nowMs + stage.value;
    else this.#fault = undefined;
  }

  /** The nodes start together, or the first one has served clients alone for a while. */
  *#startCluster(): Fault {
    const world = this.#world;
    const count = world.pick([2, 3, 3, 3, 4, 5]) ?? 3;

    world.start();
    if (world.chance(0.5)) {
      yield* this.#untilReady();
      yield world.between(0, 4_000);
    }

    while (world.nodes.length < count) world.start();
    yield* this.#untilReady();
  }

  *#untilReady(): Fault {
    while (!this.#world.nodes.every(({ isReady }) => isReady)) yield 0;
  }

  #choose(): Fault | undefined {
    const world = this.#world;
    const node = world.pick(world.staying);
    if (node === undefined) return undefined;

    const faults = [
      this.#pause(node),
      this.#pause(node),
      this.#crash(node),
      this.#crash(node),
      this.#cut(node),
    ];
    faults.push(this.#deploy());
    if (world.nodes.length < nodesMax) faults.push(this.#grow());
    if (world.nodes.length > 2) faults.push(this.#shrink(node));
    if (this.#hasSplits) faults.push(this.#split(), this.#split());
    return world.pick(faults);
  }

  /** A node with a blocked event loop keeps its links. One that the system has suspended can lose them. */
  #makeBusy(node: SimNode | undefined): void {
    const world = this.#world;
    if (!node?.isRunning || world.nowMs < (this.#busyAtMs.get(node) ?? 0) + busyPauseMs) return;
    this.#busyAtMs.set(node, world.nowMs);

    const durationMs = world.between(100, busyMsMax);
    world.log(() => `busy ${node.name} for ${durationMs} ms`);
    node.suspend(durationMs);
    if (world.staying.length > 2 && world.chance(0.3)) this.#dropLinks(node);
  }

  /** Faults do most harm while another node is slow. */
  #makeOthersBusy(node: SimNode): void {
    for (const other of this.#world.nodes)
      if (other !== node && this.#world.chance(0.3)) this.#makeBusy(other);
  }

  /** Lets messages pile up on their way to other nodes, so that the fault can destroy them. */
  *#delayOthers(node: SimNode): Fault {
    const world = this.#world;
    const isEveryOther = world.chance(0.4);
    for (const other of world.nodes)
      if (other !== node && (isEveryOther || world.chance(0.3))) this.#makeBusy(other);
    for (const client of world.clients) client.push();
    yield world.between(0, 400);
  }

  #dropLinks(node: SimNode): void {
    const world = this.#world;
    const { resumesAtMs } = node;
    for (const link of node.links.values()) {
      const atMs = world.nowMs + world.between(...dropMs);
      if (atMs >= resumesAtMs) continue;

      world.at(atMs, () => link.drop(node));
      this.#droppedUntilMs = Math.max(this.#droppedUntilMs, resumesAtMs);
    }
  }

  /** One of two nodes cannot tell whether the other one has failed, so the rules allow what they allow for a split. */
  #excuseTwoNodes(durationMs: number): void {
    if (this.#world.staying.length < 3) this.#world.promises.onSplit(durationMs);
  }

  *#pause(node: SimNode): Fault {
    const world = this.#world;
    const durationMs = world.between(2_000, 9_000);
    world.log(() => `pause ${node.name} for ${durationMs} ms`);
    this.#excuseTwoNodes(durationMs);
    node.suspend(durationMs);
    this.#dropLinks(node);
    yield durationMs;

    this.#makeOthersBusy(node);
    yield recoveryMs;
  }

  *#crash(node: SimNode): Fault {
    const world = this.#world;
    const isPair = world.staying.length < 3;
    yield* this.#delayOthers(node);

    world.end(node, "crash");
    if (!isPair && world.chance(0.2)) {
      yield recoveryMs;
      return;
    }
    yield world.between(0, 3_000);

    this.#makeOthersBusy(world.start(world.chance(0.5) ? node.name : undefined));
    yield* this.#untilReady();
  }

  /** Cuts some links of a node, and keeps them down for a moment. */
  *#cut(node: SimNode): Fault {
    const world = this.#world;
    const peers = new Set(world.nodes.filter((other) => other !== node && world.chance(0.6)));
    const durationMs = world.between(0, 1_000);
    world.log(() => `cut ${node.name} from ${[...peers].map(({ name }) => name)}`);
    this.#excuseTwoNodes(durationMs);
    world.block((a, b) => (a === node && peers.has(b)) || (b === node && peers.has(a)));
    yield durationMs;

    world.block(undefined);
    yield recoveryMs;
  }

  *#grow(): Fault {
    for (let count = this.#world.between(1, 2); count > 0; count--) {
      this.#makeOthersBusy(this.#world.start());
      yield this.#world.between(0, 300);
    }
    yield* this.#untilReady();
  }

  *#shrink(node: SimNode): Fault {
    yield* this.#stop(node);
    yield recoveryMs;
  }

  *#stop(node: SimNode): Fault {
    const world = this.#world;
    yield* this.#delayOthers(node);

    world.leave(node);
    // Two nodes remain, and one of them is about to lose its link.
    if (world.nodes.length === 3 && world.nowMs < this.#droppedUntilMs)
      this.#excuseTwoNodes(this.#droppedUntilMs - world.nowMs);
    while (node.state !== "ended") yield 0;
  }

  /** Replaces each node. The old one stops as soon as the new one has a link. */
  *#deploy(): Fault {
    for (const old of [...this.#world.staying]) {
      const young = this.#world.start();
      while (young.links.size === 0) yield 0;
      yield this.#world.between(0, 1_000);
      yield* this.#stop(old);
    }
    yield* this.#untilReady();
  }

  *#split(): Fault {
    const world = this.#world;
    const side = new Set(world.nodes.filter(() => world.chance(0.5)));
    const durationMs = world.between(1_000, 12_000);
    world.log(() => `split ${[...side].map(({ name }) => name)} from the others`);
    world.promises.onSplit(durationMs);
    world.block((a, b) => side.has(a) !== side.has(b));
    yield durationMs;

    world.block(undefined);
    yield recoveryMs;
  }
}
