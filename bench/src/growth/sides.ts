import { show } from "../figures.js";
import { LAST_RELEASE, releaseEntry } from "../last-release.js";
import type { BenchStore } from "../rooms/actions/stores.js";
import { Nodes, type RoomNode } from "../rooms/nodes.js";
import { figure, table } from "../stats.js";

/** One node of a version, with its own place in the store. */
export class Side {
  readonly isRelease: boolean;
  readonly #nodes: Nodes;
  readonly #removePlace: () => Promise<unknown>;

  constructor(store: BenchStore, isRelease: boolean) {
    const place = store.newPlace();
    const entry = isRelease ? releaseEntry() : "simurgh";

    this.isRelease = isRelease;
    this.#nodes = new Nodes("./growth/node.js", [entry, store.name, store.url, place]);
    this.#removePlace = () => store.removePlace(place);
  }

  get node(): RoomNode {
    const [node] = this.#nodes.all;
    if (node === undefined) throw new Error("no node runs");
    return node;
  }

  /** Kills the node, if there is one. The next one knows only what is stored. */
  async restart(): Promise<void> {
    for (const node of [...this.#nodes.all]) await this.#nodes.kill(node);
    await this.#nodes.add();
  }

  cpuSeconds(): Promise<number> {
    return this.node.process.ask({ ask: "cpu" });
  }

  async stop(): Promise<void> {
    await this.#nodes.stop();
    await this.#removePlace();
  }
}

/** This version comes first, then the release. */
export async function withSides(
  store: BenchStore,
  use: (sides: readonly Side[]) => Promise<void>,
): Promise<void> {
  const sides = [new Side(store, false), new Side(store, true)];

  try {
    for (const side of sides) await side.restart();
    await use(sides);
  } finally {
    for (const side of sides) await side.stop();
  }
}

/** A title, and for each side a figure for each column. */
export type Row = readonly [title: string, figures: readonly (readonly number[])[]];

/** The manual does not compare versions of Simurgh, so the table with the release is only printed. */
export function report(head: readonly string[], rows: readonly Row[]): void {
  const compare = (own: number, released = Number.NaN): string =>
    `${figure(released)}, x${figure(own / released)}`;

  show(
    table(
      head,
      rows.map(([title, [own = []]]) => [title, ...own.map(figure)]),
    ),
  );

  const comparisons = rows.map(([title, [own = [], released = []]]) => [
    title,
    ...own.map((value, column) => compare(value, released[column])),
  ]);
  console.log(`${table([`${LAST_RELEASE}, and the ratio to it`, ...head.slice(1)], comparisons)}\n`);
}
