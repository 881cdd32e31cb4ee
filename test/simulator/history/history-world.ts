import { ModelDatabase } from "../../support/history/model-database.js";
import { Prng } from "../../support/prng.js";
import { Faults } from "./faults.js";
import { BrokenPromise, HistoryPromises } from "./promises.js";
import type { Session } from "./session.js";
import { SimClient, type SimPush } from "./sim-client.js";
import { SimNode } from "./sim-node.js";
import { nothing, type Spoil } from "./spoil.js";

export interface HistoryRun {
  readonly seed: number;
  readonly spoil?: Spoil;
  readonly print?: (line: string) => void;
}

export interface HistoryResult {
  /** The first violation of a guarantee. */
  readonly violation: string | undefined;
  readonly pushes: number;
  readonly nodes: number;
  /** How often a client received `recovered: false`, for a reason that the rules allow. */
  readonly missed: number;
}

const stepMs = 50;

/** The maximum number of deliveries in one step. Correct runs need fewer. */
const deliveriesMax = 20_000;

/** A simulation of nodes with one topic, clients and faults. The seed determines the whole run. */
export class HistoryWorld {
  readonly ttlMs = 40_000;
  /** The number of messages that the topic keeps. */
  readonly messagesMax: number;
  readonly random: Prng;
  readonly spoil: Spoil;
  readonly database = new ModelDatabase();
  /** Checks that came up in a promise's callback, where a violation couldn't be thrown. */
  readonly failures: (() => void)[] = [];
  readonly sessions = new Set<Session>();
  readonly pushes = new Map<string, SimPush>();
  readonly promises = new HistoryPromises(this);
  readonly clients: SimClient[];
  nowMs = 10_000;
  nodes: SimNode[] = [];
  /** These nodes are split from the others. */
  side = new Set<SimNode>();
  readonly #print: ((line: string) => void) | undefined;
  readonly #faults: Faults;
  #scheduled: { readonly atMs: number; readonly action: () => void }[] = [];
  /** The chance that the engine loses a notice. */
  readonly #lossRate: number;
  #started = 0;

  constructor({ seed, spoil = nothing, print }: HistoryRun) {
    this.random = new Prng(seed, "history");
    this.#print = print;
    this.spoil = spoil;
    this.#lossRate = this.pick([0, 0.01, 0.3]) ?? 0;
    this.messagesMax = this.pick([40, 1_000, 1_000]) ?? 1_000;

    this.#faults = new Faults(this);

    // In some runs the topic is first used during a fault, and in some it has hardly any messages.
    const firstJoinAtMs = this.nowMs + (this.chance(0.5) ? 0 : this.between(2_000, 12_000));
    const pushRate = this.pick([0.002, 0.03, 0.1]) ?? 0.1;
    const createClient = (_: unknown, at: number) =>
      new SimClient(this, `c${at + 1}`, firstJoinAtMs, pushRate);
    this.clients = Array.from({ length: this.between(1, 4) }, createClient);
  }

  between(min: number, max: number): number {
    return this.random.between(min, max);
  }

  chance(probability: number): boolean {
    return this.random.chance(probability);
  }

  pick<T>(items: readonly T[]): T | undefined {
    return this.random.pick(items);
  }

  log(line: () => string): void {
    this.#print?.(`${this.nowMs} ${line()}`);
  }

  /** The push that a message belongs to. */
  pushOf(messageId: string): SimPush | undefined {
    return this.pushes.get(messageId.split("/")[0] ?? "");
  }

  /** The nodes that accept clients. */
  get staying(): SimNode[] {
    return this.nodes.filter(({ isLeaving }) => !isLeaving);
  }

  // ---- for faults

  at(atMs: number, action: () => void): void {
    this.#scheduled.push({ atMs, action });
  }

  start(): SimNode {
    const name = `n${this.#started}`;
    this.log(() => `start ${name}`);
    const node = new SimNode(this, name);
    this.nodes.push(node);
    this.#started++;
    return node;
  }

  /** A node closes its clients and begins to stop. */
  leave(node: SimNode): void {
    this.log(() => `leave ${node.name}`);
    node.isLeaving = true;
    for (const session of [...node.sessions]) session.close();
    void node.history.stop().then(() => this.end(node, "stop"));
  }

  end(node: SimNode, how: "stop" | "crash"): void {
    this.log(() => `${how} ${node.name}`);
    node.state = "ended";
    node.loseDatabase(0);
    this.nodes = this.nodes.filter((other) => other !== node);

    for (const session of [...node.sessions]) session.close(this.between(0, session.down.length));
  }

  publish(from: SimNode, notice: Uint8Array): void {
    for (const to of this.nodes) {
      const isLost = this.side.has(from) !== this.side.has(to) || this.chance(this.#lossRate);
      if (to !== from && !isLost) to.notices.set(from, [...(to.notices.get(from) ?? []), notice]);
    }
  }

  // ---- running

  async run(): Promise<HistoryResult> {
    let violation: string | undefined;
    try {
      const faultsUntilMs = this.nowMs + this.between(10_000, 45_000);
      while (this.nowMs < faultsUntilMs) {
        this.#faults.step();
        await this.#step();
        for (const client of this.clients) client.act();
      }
      await this.#finish();
    } catch (cause) {
      if (!(cause instanceof BrokenPromise)) throw cause;
      violation = cause.message;
    }

    return { violation, pushes: this.pushes.size, nodes: this.#started, missed: this.promises.missed };
  }

  async #finish(): Promise<void> {
    this.log(() => "no more faults");
    const endedAtMs = this.nowMs;
    const isDone = ({ isJoined, unanswered }: SimClient) => isJoined && unanswered.length === 0;

    // The longest fault lasts 12 s.
    for (let quietMs = 0; quietMs < 2_000; ) {
      this.promises.check(this.nowMs < endedAtMs + 25_000, () => "does not settle");
      for (const client of this.clients) if (client.session === undefined) client.connect();
      await this.#step();
      quietMs = this.nowMs > endedAtMs + 12_000 && this.clients.every(isDone) ? quietMs + stepMs : 0;
    }
    while (await this.#deliver());
    this.promises.onEnd();
  }

  async #step(): Promise<void> {
    this.nowMs += stepMs;
    for (const node of this.nodes) if (this.nowMs >= node.resumesAtMs) node.state = "running";
    this.#runScheduled();

    for (const node of this.nodes) if (node.isRunning) node.clock.runDueTimers();
    await this.#settle();

    // Most steps end with messages in transit, so that the next fault finds the nodes in the middle of an exchange.
    let deliveries = 0;
    while (this.chance(0.93) && (await this.#deliver())) deliveries++;
    if (this.chance(0.6)) return;
    while (await this.#deliver())
      this.promises.check(++deliveries < deliveriesMax, () => "does not stop sending requests");
  }

  #runScheduled(): void {
    const due = this.#scheduled.filter(({ atMs }) => atMs <= this.nowMs);
    this.#scheduled = this.#scheduled.filter(({ atMs }) => atMs > this.nowMs);
    for (const { action } of due) action();
  }

  /** Lets all promises run. */
  async #settle(): Promise<void> {
    await new Promise((resolve) => process.nextTick(resolve));
    for (const check of this.failures.splice(0)) check();
  }

  /** Delivers the first message of a random queue. Resolves with false when nothing can be delivered. */
  async #deliver(): Promise<boolean> {
    const deliveries = this.nodes.flatMap((node) => this.#deliveriesOf(node));
    for (const session of this.sessions)
      if (session.canDeliver) deliveries.push(() => this.#deliverMessage(session));

    const chosen = this.pick(deliveries);
    chosen?.();
    await this.#settle();
    return chosen !== undefined;
  }

  #deliveriesOf(node: SimNode): (() => void)[] {
    const { requests, answers, notices } = node;
    const deliveries: (() => void)[] = [];
    if (requests.length > 0 && !node.isBroken) deliveries.push(() => requests.shift()?.run());
    if (!node.isRunning) return deliveries;

    if (answers.length > 0) deliveries.push(() => node.readAnswer());
    for (const [from, [notice, ...later]] of notices) {
      if (notice === undefined) continue;

      deliveries.push(() => {
        notices.set(from, later);
        node.receiveNotice?.(notice);
      });
    }
    return deliveries;
  }

  #deliverMessage(session: Session): void {
    if (session.canReceive && (session.down.length === 0 || this.chance(0.5))) session.receive();
    else session.client.receive(session);
    if (session.isClosed && session.down.length === 0) this.sessions.delete(session);
  }
}
