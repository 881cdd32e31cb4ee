import type { HistoryWorld } from "./history-world.js";
import { type SimNode, topic } from "./sim-node.js";

const nodesMax = 6;

/** Starts the cluster, and injects faults. They overlap freely, and can hit all nodes. */
export class Faults {
  readonly #world: HistoryWorld;
  /** The chance of a fault in each step. */
  readonly #rate: number;
  readonly #losesData: boolean;

  constructor(world: HistoryWorld) {
    this.#world = world;
    this.#rate = world.pick([0.005, 0.02, 0.05]) ?? 0;
    this.#losesData = world.chance(0.25);

    for (let count = world.between(1, 5); count > 0; count--) world.start();
  }

  step(): void {
    const world = this.#world;
    const node = world.pick(world.nodes);
    if (node === undefined || !world.chance(this.#rate)) return;

    // Faults do most harm while messages are under way.
    for (const client of world.clients) client.push();
    const faults = [
      () => this.#pause(node),
      () => this.#crash([node]),
      () => this.#crash(world.nodes),
      () => this.#replace(node),
      () => this.#cutDatabase([node], world.between(0, 12_000)),
      () => this.#cutDatabase(world.nodes, world.between(0, 4_000)),
      () => this.#split(),
      ...(world.nodes.length < nodesMax ? [() => world.start()] : []),
      ...(this.#losesData ? [() => this.#crashDatabase()] : []),
    ];
    const fault = world.pick(faults);
    world.at(world.nowMs + world.between(0, 100), () => fault?.());
  }

  #pause(node: SimNode): void {
    if (!node.isRunning) return;

    const durationMs = this.#world.between(100, 9_000);
    this.#world.log(() => `pause ${node.name} for ${durationMs} ms`);
    node.suspend(durationMs);
  }

  #crash(nodes: readonly SimNode[]): void {
    const world = this.#world;
    for (const node of nodes.filter(({ state, isLeaving }) => state !== "ended" && !isLeaving)) {
      world.end(node, "crash");
      world.at(world.nowMs + world.between(0, 3_000), () => world.start());
    }
  }

  #replace(node: SimNode): void {
    if (!node.isRunning || node.isLeaving) return;

    this.#world.start();
    this.#world.leave(node);
  }

  #cutDatabase(nodes: readonly SimNode[], durationMs: number): void {
    this.#world.log(() => `cut ${nodes.map(({ name }) => name)} from the database for ${durationMs} ms`);
    for (const node of nodes) node.loseDatabase(durationMs);
  }

  #crashDatabase(): void {
    const world = this.#world;
    const durationMs = world.between(0, 2_000);

    this.#cutDatabase(world.nodes, durationMs);
    world.log(() => "the database loses its last messages");
    world.database.crash(topic, world.between(0, 5), world.spoil.marksLosses);
    world.promises.onLoss(durationMs);
  }

  #split(): void {
    const world = this.#world;
    const side = new Set(world.nodes.filter(() => world.chance(0.5)));

    world.log(() => `split ${[...side].map(({ name }) => name)} from the others`);
    world.side = side;
    world.at(world.nowMs + world.between(1_000, 12_000), () => side.clear());
  }
}
