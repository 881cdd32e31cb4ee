import { BrokerEngine } from "../../../src/adapters/broker/engine.js";
import { resolveBrokerOptions } from "../../../src/adapters/shared/broker-options.js";
import type { HistoryStore } from "../../../src/history/store.js";
import { silentLogger } from "../../../src/system/logger.js";
import { FakeClock } from "../../support/fake-clock.js";
import { Prng } from "../../support/prng.js";
import { LossyBroker } from "./lossy-broker.js";

const topic = "room:1";
/** How long an endpoint waits for its history. */
const startMsMax = 15_000;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

interface Message {
  readonly id: string;
  readonly atMs: number;
  isKept: boolean;
}

/** What one node tells its clients. "missed": a gap was reported. */
type Told = { readonly id: string; readonly position: string } | { readonly missedAtMs: number };

interface Node {
  readonly name: string;
  readonly engine: BrokerEngine;
  readonly store: HistoryStore;
  /** Its client must receive the messages from after this time. */
  readonly joinedAtMs: number;
  readonly told: Told[];
}

export interface BrokerFaults {
  /** The part of the messages that the broker loses. */
  readonly loss: number;
  /** Nodes are killed and started, and links to the broker are cut. */
  readonly hasOthers?: boolean;
}

/** Nodes with history that exchange frames through a lossy broker. The seed determines the whole run. */
export class BrokerWorld {
  readonly #clock = new FakeClock();
  readonly #chance: Prng;
  readonly broker: LossyBroker;
  readonly messages: Message[] = [];
  nodes: Node[] = [];
  #started = 0;

  constructor(seed: number) {
    this.#chance = new Prng(seed, "broker");
    this.broker = new LossyBroker(this.#chance);
  }

  async #start(): Promise<void> {
    const name = `n${++this.#started}`;
    const clock = this.#clock;
    const engine = new BrokerEngine(this.broker, resolveBrokerOptions({}));
    const random = {
      fraction: () => this.#chance.fraction(),
      bytes: (length: number) => this.#chance.bytes(length),
    };
    await engine.start({
      nodeName: name,
      clock,
      random,
      logger: silentLogger,
      deliver: () => {},
      changed: () => {},
    });
    const told: Told[] = [];
    const store = await engine.history({
      deliver: (_topic, { id }, position) => void told.push({ id, position }),
      missed: () => void told.push({ missedAtMs: clock.monotonic() }),
    });
    await this.#passUntil(() => store.isReady === true, `${name} is not ready`);

    let isJoined = false;
    store.open(topic);
    void store.resume(topic).then(() => {
      isJoined = true;
    });
    await this.#passUntil(() => isJoined, `${name} answers no join`);
    this.nodes.push({ name, engine, store, told, joinedAtMs: clock.monotonic() });
  }

  async #passUntil(condition: () => boolean, otherwise: string): Promise<void> {
    const untilMs = this.#clock.monotonic() + startMsMax;
    while (!condition()) {
      if (this.#clock.monotonic() > untilMs) throw new Error(otherwise);
      await this.#pass(50);
    }
  }

  /** Lets time pass. The broker delivers meanwhile. */
  async #pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 50) {
      this.#clock.pass(50);
      await turn();
      for (let count = this.#chance.between(0, 200); count > 0 && this.broker.deliver(); count--);
      await turn();
    }
  }

  #push(): void {
    const node = this.#chance.pick(this.nodes);
    if (node === undefined) return;
    const message = { id: `m${this.messages.length + 1}`, atMs: this.#clock.monotonic(), isKept: false };
    this.messages.push(message);
    const data = new Uint8Array(this.#chance.chance(0.1) ? 5_000 : 10);
    node.store.append(topic, { id: message.id, data }).then(
      () => {
        message.isKept = true;
      },
      () => {},
    );
  }

  async #kill(node: Node | undefined): Promise<void> {
    if (node === undefined || this.nodes.length < 3) return;
    this.nodes = this.nodes.filter((other) => other !== node);
    for (const link of this.broker.links)
      if (link.request.nodeName === node.name) this.broker.links.delete(link);
    void node.engine.stop();
    void node.store.stop();
    await this.#pass(6_000);
    await this.#start();
  }

  async #fault(): Promise<void> {
    const dice = this.#chance.fraction();
    if (dice < 0.01) await this.#kill(this.#chance.pick(this.nodes));
    else if (dice < 0.03) this.broker.cut(this.#chance.pick(this.nodes)?.name);
    else if (dice < 0.04) {
      this.broker.isDown = true;
      this.broker.cut();
      await this.#pass(this.#chance.between(100, 3_000));
      this.broker.isDown = false;
    }
  }

  /** Returns what was promised and did not happen. */
  async run({ loss, hasOthers = false }: BrokerFaults): Promise<string[]> {
    for (let count = this.#chance.between(2, 7); count > 0; count--) await this.#start();
    this.broker.loss = loss;
    for (let steps = 0; steps < 200; steps++) {
      for (let count = this.#chance.between(0, 5); count > 0; count--) this.#push();
      await this.#pass(this.#chance.between(1, 4) * 50);
      if (hasOthers) await this.#fault();
    }
    this.broker.loss = 0;
    await this.#pass(15_000);
    this.#push();
    await this.#pass(2_000);
    const faults = this.nodes.flatMap((node) => this.#faultsOf(node));
    if (this.missed > 0) faults.push("a node reported missed messages without a reason");
    if (this.messages.at(-1)?.isKept !== true) faults.push("the last message was not kept");
    for (const { engine, store } of this.nodes) {
      void engine.stop();
      void store.stop();
    }
    this.#clock.pass(5_000);
    await turn();
    return [...faults, ...this.#orderFaults()];
  }

  get missed(): number {
    return this.nodes.flatMap(({ told }) => told.filter((one) => "missedAtMs" in one)).length;
  }

  #faultsOf({ name, told, joinedAtMs }: Node): string[] {
    const faults: string[] = [];
    let since = new Set<string>();
    for (const one of told) {
      if ("missedAtMs" in one) since = new Set();
      else if (since.has(one.id)) faults.push(`${name} delivered ${one.id} twice`);
      else since.add(one.id);
    }
    const ids = new Set(told.flatMap((one) => ("id" in one ? one.id : [])));
    const missedAtMs = Math.max(0, ...told.flatMap((one) => ("missedAtMs" in one ? one.missedAtMs : [])));
    for (const { id, isKept, atMs } of this.messages)
      if (isKept && !ids.has(id) && atMs > Math.max(joinedAtMs, missedAtMs))
        faults.push(`${name} lost ${id}`);
    return faults;
  }

  /** Two messages at one position. */
  #orderFaults(): string[] {
    const positions = new Map<string, string>();
    return this.nodes.flatMap(({ told }) =>
      told.flatMap((one) => {
        if (!("id" in one)) return [];
        const other = positions.get(one.position) ?? one.id;
        positions.set(one.position, other);
        return other === one.id ? [] : [`${one.id} and ${other} have one position`];
      }),
    );
  }
}
