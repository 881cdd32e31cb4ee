import { expect } from "vitest";
import { Prng } from "../../support/prng.js";
import { delay, type RoomCluster, type RoomNode } from "../../support/rooms/room-cluster.js";
import { pass } from "../pages/time.js";
import { board, type Positions, Tab } from "./tab.js";

const TOPICS = ["room:1", "room:2", "room:3"];
const STEP_MS = 50;
/** A message that arrives after its node was killed keeps that node listed for the whole `downPeriodMs`. */
const REPAIR_MS = 32_000;

/** Cursors on four real nodes, judged by what Phoenix clients show. Needs the fake time of `useRoomCluster`. */
export class CursorSimulation {
  readonly #cluster: RoomCluster;
  readonly #prng: Prng;
  readonly #allTabs: Tab[] = [];
  #lossRate = 0;

  constructor(cluster: RoomCluster, seed: number) {
    this.#cluster = cluster;
    this.#prng = new Prng(seed);
  }

  async run(): Promise<void> {
    for (let nodes = 0; nodes < 4; nodes++) await this.#startNode();
    for (let tabs = 0; tabs < 6; tabs++) await this.#openTab();

    this.#lossRate = this.#prng.pick([0.02, 0.2, 0.6]) ?? 0;
    for (let step = this.#prng.between(60, 160); step > 0; step--) {
      if (this.#prng.chance(0.15)) await this.#disturb();
      await this.#moveSome();
    }

    this.#lossRate = 0;
    await pass(REPAIR_MS);
    for (const tab of this.#tabs) expect(tab.lists.at(-1), "after the faults").toEqual(this.#truth(tab));

    for (let round = 0; round < 4; round++) await this.#checkWithoutFaults();
    for (const tab of this.#allTabs) checkOrder(tab);
  }

  async #checkWithoutFaults(): Promise<void> {
    for (let step = this.#prng.between(3, 20); step > 0; step--) await this.#moveSome();
    await pass(150);
    for (const tab of this.#tabs) expect(tab.lists.at(-1), "150 ms after a move").toEqual(this.#truth(tab));

    const newcomer = await this.#openTab();
    await pass(50);
    expect(newcomer.lists[0], "a newcomer's first list").toEqual(this.#truth(newcomer));
  }

  get #tabs(): Tab[] {
    return this.#allTabs.filter(({ node, client }) => !node.isDead && client.closeCode === undefined);
  }

  #truth({ topic }: Tab): Positions {
    const shown = this.#tabs.filter((tab) => tab.topic === topic && tab.isShown);
    return Object.fromEntries(shown.map(({ name, x }) => [name, x]));
  }

  async #moveSome(): Promise<void> {
    for (const tab of this.#tabs) if (this.#prng.chance(0.7)) tab.move();
    await pass(STEP_MS);
  }

  async #disturb(): Promise<void> {
    const tab = this.#prng.pick(this.#tabs);
    const kill = () => {
      this.#pickNode().kill();
      return this.#startNode();
    };
    const open = () => this.#openTab();
    const rest = () => pass(this.#prng.between(0, 2_000));

    await this.#prng.pick([
      open,
      open,
      open,
      rest,
      kill,
      () => tab?.hide(),
      () => tab?.client.close(1000),
    ])?.();
  }

  #pickNode(): RoomNode {
    const node = this.#prng.pick(this.#cluster.live);
    if (node === undefined) throw new Error("no node");
    return node;
  }

  async #openTab(): Promise<Tab> {
    const tab = await Tab.open(this.#pickNode(), this.#prng.pick(TOPICS) ?? "", `tab${this.#allTabs.length}`);
    this.#allTabs.push(tab);
    return tab;
  }

  /** During the faults, the node loses some messages, and gets others late. */
  async #startNode(): Promise<void> {
    const node = await this.#cluster.start(board);
    const { host } = node;
    if (host === undefined) throw new Error("the engine has not started");

    node.subscribeMs = this.#prng.between(0, 10);
    node.host = {
      ...host,
      deliver: (topic, data) => {
        if (!this.#prng.chance(this.#lossRate)) host.deliver(topic, data);
        else if (this.#prng.chance(0.3)) void delay(120).then(() => host.deliver(topic, data));
      },
    };
  }
}

function checkOrder({ name, lists }: Tab): void {
  const latest: Positions = {};

  for (const [other, x] of lists.flatMap((list) => Object.entries(list))) {
    if (x < (latest[other] ?? 0)) throw new Error(`${name} sees ${other} jump back to ${x}`);
    latest[other] = x;
  }
}
