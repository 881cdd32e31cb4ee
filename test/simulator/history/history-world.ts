import { MemoryHistory, stopMs } from "../../../src/history/replicated/memory-history.js";
import { Prng } from "../../support/prng.js";
import { Faults } from "./faults.js";
import { NodeLink, Pipe } from "./links.js";
import { BrokenPromise, HistoryPromises } from "./promises.js";
import type { Session } from "./session.js";
import { SimClient, type SimPush } from "./sim-client.js";
import { SimNode } from "./sim-node.js";
import { nothing, type Spoil } from "./spoil.js";

export interface HistoryRun {
  readonly seed: number;
  readonly spoil?: Spoil;
  /** The store that a node runs. Default: that of this version. */
  readonly storeOf?: (nodeName: string) => typeof MemoryHistory;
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

type Separation = (a: SimNode, b: SimNode) => boolean;

const stepMs = 50;

/** The longest time until two running nodes are linked. */
const linkMsMax = 1_500;

/** The maximum number of deliveries in one step. Correct runs need fewer. */
const deliveriesMax = 20_000;

/** A simulation of nodes with one topic, clients and faults. The seed determines the whole run. */
export class HistoryWorld {
  readonly ttlMs = 40_000;
  /** The number of messages that the topic keeps. */
  readonly messagesMax: number;
  readonly random: Prng;
  readonly spoil: Spoil;
  readonly storeOf: (nodeName: string) => typeof MemoryHistory;
  readonly links = new Set<NodeLink>();
  readonly sessions = new Set<Session>();
  readonly pushes = new Map<string, SimPush>();
  readonly promises = new HistoryPromises(this);
  readonly clients: SimClient[];
  nowMs = 10_000;
  nodes: SimNode[] = [];
  readonly #print: ((line: string) => void) | undefined;
  readonly #faults: Faults;
  /** When each pair of nodes without a link gets one. */
  readonly #linkAtMs = new Map<string, number>();
  #scheduled: { readonly atMs: number; readonly action: () => void }[] = [];
  #isSeparated: Separation | undefined;
  #started = 0;

  constructor({ seed, spoil = nothing, storeOf = () => MemoryHistory, print }: HistoryRun) {
    this.random = new Prng(seed, "history");
    this.#print = print;
    this.spoil = spoil;
    this.storeOf = storeOf;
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
    return this.nodes.filter(({ isReady, isLeaving }) => isReady && !isLeaving);
  }

  // ---- for faults

  at(atMs: number, action: () => void): void {
    this.#scheduled.push({ atMs, action });
  }

  /** Starts a node. Names are random, because they decide which node leads. */
  start(name = `n${this.#started}${this.between(0, 1_295).toString(36)}`): SimNode {
    this.log(() => `start ${name}`);
    const node = new SimNode(this, name);
    this.nodes.push(node);
    this.#started++;
    return node;
  }

  /** A node closes its clients and begins to stop. */
  leave(node: SimNode): void {
    if (!node.isRunning) {
      this.at(node.resumesAtMs, () => this.leave(node));
      return;
    }

    this.log(() => `leave ${node.name}`);
    node.leftAtMs = this.nowMs;
    for (const session of [...node.sessions]) session.close();
    node.history.leave();
  }

  end(node: SimNode, how: "stop" | "crash"): void {
    this.log(() => `${how} ${node.name}`);
    node.state = "ended";
    this.nodes = this.nodes.filter((other) => other !== node);

    for (const link of node.links.values()) link.cut(how === "stop" ? node : undefined);
    for (const session of [...node.sessions]) session.close(this.between(0, session.down.length));
  }

  /** Cuts the links between some nodes, until it is called with undefined. */
  block(isSeparated: Separation | undefined): void {
    this.#isSeparated = isSeparated;
    for (const link of this.links) if (isSeparated?.(...link.ends)) link.cut();
  }

  // ---- running

  run(): HistoryResult {
    let violation: string | undefined;
    try {
      const faultsUntilMs = this.nowMs + this.between(10_000, 45_000);
      while (this.nowMs < faultsUntilMs || this.#faults.isActive) {
        this.promises.check(this.nowMs < faultsUntilMs + 120_000, () => "a fault does not end");
        this.#faults.step(this.nowMs < faultsUntilMs);
        this.#step();
        for (const client of this.clients) client.act();
      }
      this.#finish();
    } catch (cause) {
      if (!(cause instanceof BrokenPromise)) throw cause;
      violation = cause.message;
    }

    return { violation, pushes: this.pushes.size, nodes: this.#started, missed: this.promises.missed };
  }

  #finish(): void {
    this.log(() => "no more faults");
    const endedAtMs = this.nowMs;
    const isDone = ({ isJoined, unanswered }: SimClient) => isJoined && unanswered.length === 0;

    while (this.nowMs < endedAtMs + 9_000 || !this.clients.every(isDone)) {
      this.promises.check(this.nowMs < endedAtMs + 20_000, () => "does not settle");
      for (const client of this.clients) if (client.session === undefined) client.connect();
      this.#step();
    }
    while (this.#deliver());
    this.promises.onEnd();
  }

  #step(): void {
    this.nowMs += stepMs;
    for (const node of this.nodes) if (!node.isRunning && this.nowMs >= node.resumesAtMs) node.resume();
    this.#runScheduled();
    this.#link();

    for (const node of this.nodes) {
      if (!node.isRunning) continue;
      node.step();
      if (this.#mayStop(node)) this.end(node, "stop");
    }

    // Most steps end with frames in transit, so that the next fault finds the nodes in the middle of an exchange.
    let deliveries = 0;
    while (this.chance(0.93) && this.#deliver()) deliveries++;
    if (this.chance(0.6)) return;
    while (this.#deliver())
      this.promises.check(++deliveries < deliveriesMax, () => "does not stop sending frames");
  }

  #runScheduled(): void {
    const due = this.#scheduled.filter(({ atMs }) => atMs <= this.nowMs);
    this.#scheduled = this.#scheduled.filter(({ atMs }) => atMs > this.nowMs);
    for (const { action } of due) action();
  }

  #mayStop({ leftAtMs, history }: SimNode): boolean {
    if (leftAtMs === undefined) return false;
    return history.canStop || !this.spoil.waitsForHandover || this.nowMs >= leftAtMs + stopMs;
  }

  /** Each pair of nodes is linked after a delay of its own, when both run and have noticed the loss of their last link. */
  #link(): void {
    for (const [at, a] of this.nodes.entries()) {
      for (const b of this.nodes.slice(at + 1)) {
        if (a.links.get(b.name)?.isCut === false || this.#isSeparated?.(a, b)) continue;

        const pair = `${a.name} ${b.name}`;
        const canLink = a.isRunning && b.isRunning && !a.links.has(b.name) && !b.links.has(a.name);
        if (!canLink) continue;

        const atMs =
          this.#linkAtMs.get(pair) ?? this.nowMs + this.between(0, this.chance(0.3) ? linkMsMax : 100);
        this.#linkAtMs.set(pair, atMs);
        if (this.nowMs < atMs) continue;

        this.#linkAtMs.delete(pair);
        new NodeLink(this, a, b);
      }
    }
  }

  /** Delivers the first message of a random queue. Returns false when nothing can be delivered. */
  #deliver(): boolean {
    const waiting: (Pipe | Session)[] = [];
    for (const { pipes } of this.links)
      for (const pipe of pipes) if (pipe.canDeliver(this.nowMs)) waiting.push(pipe);
    for (const session of this.sessions) if (session.canDeliver) waiting.push(session);

    const chosen = this.pick(waiting);
    if (chosen instanceof Pipe) this.#deliverFrame(chosen);
    else if (chosen !== undefined) this.#deliverMessage(chosen);
    return chosen !== undefined;
  }

  #deliverFrame({ queue, link, from, to }: Pipe): void {
    const event = queue.shift();
    const isOver =
      link.isCut && link.pipes.every((pipe) => pipe.queue.length === 0 || pipe.to.state === "ended");
    if (isOver) this.links.delete(link);
    if (event !== undefined) to.receive(from.name, event);
  }

  #deliverMessage(session: Session): void {
    if (session.canReceive && (session.down.length === 0 || this.chance(0.5))) session.receive();
    else session.client.receive(session);
    if (session.isClosed && session.down.length === 0) this.sessions.delete(session);
  }
}
