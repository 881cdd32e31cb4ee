import { expect, it } from "vitest";
import type { HistoryStore } from "../../src/history/store.js";
import { MemoryNetwork } from "../support/engines/memory-network.js";
import { type MeshNode, startNode } from "../support/engines/mesh-node.js";
import { FakeClock } from "../support/fake-clock.js";

/** Enough topics for each node to lead some of them. */
const topics = Array.from({ length: 16 }, (_, at) => `room:${at}`);

interface Node extends MeshNode {
  readonly store: HistoryStore;
}

/** A mesh with history. The clock stops while nodes serve clients, so that no operation can wait for a timer. */
class Cluster {
  readonly #clock = new FakeClock();
  readonly #network = new MemoryNetwork();
  /** The position after the last message of each topic. */
  readonly #positions = new Map<string, string>();
  #nodes: readonly Node[] = [];
  #pushes = 0;

  async add(name: string): Promise<void> {
    const peers = this.#nodes.map((node) => `${node.name}@${node.address}`);
    const node = await this.#advanceUntil(startNode(name, { peers, network: this.#network }, this.#clock));
    const store = node.mesh.history({ deliver: () => {}, missed: () => {} });
    this.#nodes = [...this.#nodes, Object.assign(node, { store })];
    await this.#clock.advance(1_000, settle);
  }

  /** Replaces the first node. Its clients join the others while it is still in the mesh. */
  async replaceFirst(name: string): Promise<void> {
    const [stopping, ...staying] = this.#nodes;
    if (stopping === undefined) throw new Error("no nodes");
    await this.serve([stopping]);
    const stopped = stopping.store.stop();
    await this.serve(staying);
    for (const { mesh } of staying) expect(mesh.nodes()).toContain(stopping.name);
    await this.#advanceUntil(stopped);
    await this.#advanceUntil(stopping.mesh.stop());
    this.#nodes = staying;
    await this.add(name);
  }

  /** A client joins each topic with the position of its last message, and pushes the next one. */
  async serve(nodes = this.#nodes): Promise<void> {
    for (const { name, store } of nodes) {
      const serveTopic = async (topic: string) => {
        const since = this.#positions.get(topic);
        store.open(topic);
        await store.resume(topic, since);
        expect(store.replay(topic, since)).toMatchObject({ recovered: true, messages: [] });
        await store.append(topic, { id: `${name}/${++this.#pushes}`, data: new Uint8Array(1) });
        this.#positions.set(topic, store.replay(topic).position);
      };
      await Promise.all(topics.map(serveTopic));
    }
  }

  /** Advances the clock until a promise is settled. */
  async #advanceUntil<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = () => {
      isSettled = true;
    };
    work.then(settled, settled);
    while (!isSettled) await this.#clock.advance(25, settle);
    return work;
  }
}

/** Lets the network deliver what was sent. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => void setImmediate(resolve));
}

it.each([2, 3])(
  "%i nodes answer joins and pushes without delay while each of them is replaced",
  async (count) => {
    const cluster = new Cluster();
    for (let at = 0; at < count; at++) await cluster.add(`old${at}`);
    for (let at = 0; at < count; at++) await cluster.replaceFirst(`new${at}`);
    await cluster.serve();
  },
);
