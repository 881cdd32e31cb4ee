import { textHash } from "../../shared/text-hash.js";
import { isGap } from "../log/gaps.js";
import type { Entry, MessageLog } from "../log/message-log.js";
import { formatPosition, type Position } from "../position.js";
import { Following } from "./following.js";
import type { Log, TopicFrame } from "./frames.js";
import { Keeper } from "./keeper.js";
import { Leadership } from "./leadership.js";
import { type Done, PendingPushes } from "./pending-pushes.js";
import type { NodeContext, Role, RoleTopic } from "./role.js";
import { endOf, entriesAfter, type Segment } from "./segment.js";

/** How long pushes wait for a node that was asked to follow. The leader learns it by another link. */
const holdMs = 100;

/** How long a push waits for its answer, unless `ttlMs` is so short that it could be retried after that. */
const pushMs = 10_000;

interface Join {
  /** The position of the client, if it has one. */
  readonly position: Position | undefined;
  readonly ready: () => void;
  readonly atTick: number;
}

/** The copy of one topic on one node: its log, its role, and the pushes and joins that wait for them. */
export class TopicCopy implements RoleTopic {
  readonly name: string;
  log: MessageLog | undefined;
  /** The entries that no follower had confirmed when a term of this node ended. They wait for the next term. */
  tail: Segment | undefined;
  /** The entries after this offset were published while this node waited for its first log. It delivers only those. */
  waitedAfter = Number.POSITIVE_INFINITY;
  /** Whether the topic has subscribers on this node. */
  isOpen = false;
  /** When this node last used the topic, or was asked to keep it. */
  usedAtMs: number;
  readonly #node: NodeContext;
  readonly #hash: number;
  /** Undefined while this node starts, and knows no available node. */
  #role: Role | undefined;
  /** Undefined while no push waits, because most topics are idle. */
  #pushes: PendingPushes | undefined;
  #heldUntilMs: number | undefined;
  #joins: Join[] = [];
  readonly #keeper = new Keeper();

  constructor(name: string, node: NodeContext) {
    this.name = name;
    this.#node = node;
    this.#hash = textHash(name);
    this.usedAtMs = node.host.now();
    this.onClusterChanged();
  }

  /** Whether this node leads, or has everything that its leader has sent. */
  get isReady(): boolean {
    return this.#role?.isReady ?? false;
  }

  /** Whether clients or pushes of this node need the topic. */
  get isUsed(): boolean {
    return this.isOpen || this.#isWaiting;
  }

  /** Whether `tick` has nothing to do until something happens, except at long intervals. */
  get isIdle(): boolean {
    return this.#role?.isIdle === true && !this.#isWaiting && this.#heldUntilMs === undefined;
  }

  /** Whether clients may still need the log, and a second node is going to get it but does not have it yet. */
  get awaitsCopy(): boolean {
    const { host, retention } = this.#node;
    const hasExpired = !this.isUsed && host.now() - this.usedAtMs > retention.limits.ttlMs;
    if (this.log === undefined || hasExpired) return false;

    const leadership = this.#leadership;
    if (leadership === undefined) return !this.isReady;
    return !leadership.hasSecondCopy && !this.#keeper.hasLeft;
  }

  /** The end of the tail, if this node leads and has one. Followers may have delivered it already. */
  get lastUnconfirmed(): Position | undefined {
    return this.#leadership?.endOfTail;
  }

  get #isWaiting(): boolean {
    return (this.#pushes?.size ?? 0) > 0 || this.#joins.length > 0;
  }

  // ---- for the clients of this node

  publish(id: string, data: Uint8Array, done: Done): void {
    if (this.log?.has(id)) {
      done(true);
      return;
    }

    const { host, retention } = this.#node;
    this.usedAtMs = host.now();
    const untilMs = this.usedAtMs + Math.min(pushMs, retention.limits.ttlMs / 4);
    this.#pushes ??= new PendingPushes();
    const isNew = this.#pushes.add(id, data, done, untilMs);
    if (!isNew || !this.isReady || this.#heldUntilMs !== undefined) return;

    this.#role?.publish(id, data);
    this.#askKeeper();
  }

  /** Holds the pushes of this node back for a moment. `tick` sends them. */
  hold(): void {
    this.#heldUntilMs = this.#node.host.now() + holdMs;
  }

  /** Calls `ready` when this node has what a client with this position missed, or knows that no node has it. */
  catchUp(position: Position | undefined, ready: () => void): void {
    this.usedAtMs = this.#node.host.now();
    this.#joins.push({ position, ready, atTick: this.#node.cluster.ticks });
    this.proceed();
  }

  // ---- for the cluster

  receive(peer: string, frame: TopicFrame): void {
    if (frame.kind === "keep" || frame.kind === "push") this.usedAtMs = this.#node.host.now();
    if (frame.kind === "leave") this.#keeper.onLeft(peer);

    this.#role?.receive(peer, frame);
    this.proceed();
  }

  /** A new link has carried its first announcement. */
  onAnnounced(peer: string): void {
    const before = this.#leadership;
    this.#updateRole();
    if (before === this.#role) before?.onAnnounced(peer);
    this.proceed();
  }

  onLost(peer: string): void {
    this.#leadership?.onLost(peer);
    this.#keeper.onLost(peer);
    this.onClusterChanged();
  }

  onClusterChanged(): void {
    this.#updateRole();
    this.proceed();
  }

  /** This node is about to stop. Its leader admits it once more, when another node has everything. */
  beginLeaving(): void {
    const before = this.#role;
    this.onClusterChanged();
    if (before === this.#role && before instanceof Following) before.report();
  }

  /** Takes the steps that have become possible. */
  proceed(): void {
    this.#leadership?.proceed();
    this.#askKeeper();
    this.#answerJoins();
  }

  tick(): void {
    const nowMs = this.#node.host.now();
    if (this.isUsed) this.usedAtMs = nowMs;

    this.#pushes?.expire(nowMs);
    if (this.#pushes?.size === 0) this.#pushes = undefined;
    if (this.#heldUntilMs !== undefined && this.#heldUntilMs <= nowMs) {
      this.#heldUntilMs = undefined;
      if (this.isReady) this.onReady();
    }

    this.#leadership?.tick();
    this.proceed();
    if (this.#joins.length > 0 && this.#role?.canServe) this.#node.announcer.ping();
  }

  close(): void {
    if (this.log !== undefined) this.#node.retention.discard(this.log);
    this.log = undefined;
    this.#role?.end();
  }

  // ---- for its role

  send(peer: string, frame: TopicFrame): void {
    this.#node.host.send(peer, this.name, frame);
  }

  /** The part of the tail that continues the log. */
  get tailEntries(): readonly Entry[] {
    if (this.tail === undefined || this.log === undefined) return [];
    return entriesAfter(this.tail, this.log.last) ?? [];
  }

  /** Ends the role, and asks all nodes for their consent to a new term. */
  beginTerm(): void {
    this.#role?.end();
    this.#role = new Leadership(this, this.#node);
  }

  /** The role takes pushes. It gets all pending ones, in order, because an earlier leader may have dropped them. */
  onReady(): void {
    if (this.#heldUntilMs !== undefined) return;

    for (const [id, { data }] of this.#pushes?.list() ?? []) {
      if (this.log?.has(id)) this.#pushes?.answer(id, true);
      else this.#role?.publish(id, data);
    }
  }

  /** Adds an entry to the log, delivers it here and answers its push. */
  deliver(entry: Entry): void {
    const { log } = this;
    if (log === undefined) return;

    const { host, retention } = this.#node;
    retention.append(log, entry, host.now());
    const { id, data } = entry;
    if (isGap(entry)) this.reportGap();
    else if (data !== undefined) host.deliver(this.name, { id, data }, formatPosition(log.last));
    this.#pushes?.answer(id, true);
  }

  /** Adds the entries of another node that are new. Returns the end of the log, or undefined if entries before them are absent. */
  merge(frame: Log): Position | undefined {
    const { log } = this;
    const fresh = log && entriesAfter(frame, log.last);
    if (log !== undefined && fresh?.every(({ data }) => data !== undefined)) {
      for (const entry of fresh) this.deliver(entry);
      return log.last;
    }

    if (log?.contains(endOf(frame))) return log.last;
    if (frame.terms === undefined) return undefined;

    const replacement = this.replaceLog(frame.after, frame.terms);
    const { host, retention } = this.#node;
    for (const entry of frame.entries) {
      if (log === undefined && replacement.last.offset >= this.waitedAfter) this.deliver(entry);
      else retention.append(replacement, entry, host.now());
    }
    if (log !== undefined) this.reportGap();
    return replacement.last;
  }

  replaceLog(base: Position, terms: readonly Position[]): MessageLog {
    const { retention } = this.#node;
    if (this.log !== undefined) retention.discard(this.log);
    this.log = retention.createLog(base, terms);
    return this.log;
  }

  /** Tells the clients of this node that they have missed messages before the end of the log. */
  reportGap(): void {
    if (this.log !== undefined) this.#node.host.missed(this.name, formatPosition(this.log.last));
  }

  // ---- roles

  get #leadership(): Leadership | undefined {
    return this.#role instanceof Leadership ? this.#role : undefined;
  }

  #updateRole(): void {
    const { cluster } = this.#node;
    const leader = cluster.leaderOf(this.#hash);
    if (leader === this.#role?.leader) return;

    if (leader === cluster.self) {
      this.beginTerm();
    } else {
      this.#role?.end();
      this.#role = leader === undefined ? undefined : new Following(this, this.#node, leader);
    }
  }

  /** A follower that uses the topic relies on the leader's copy. The leader relies on that of the node that would lead next. */
  #askKeeper(): void {
    const { cluster, host, retention } = this.#node;
    const leadership = this.#leadership;
    const isNeeded = leadership === undefined ? this.isUsed : leadership.isReady;
    if (!isNeeded) return;

    const keeper = leadership === undefined ? this.#role?.leader : cluster.secondOf(this.#hash);
    if (keeper === undefined) return;

    const lacksCopy = leadership?.lacksCopy ?? false;
    const use = { nowMs: host.now(), usedAtMs: this.usedAtMs, ttlMs: retention.limits.ttlMs };
    if (this.#keeper.shouldAsk(keeper, use, lacksCopy)) this.send(keeper, { kind: "keep" });
  }

  // ---- joins

  #answerJoins(): void {
    if (this.#joins.length === 0 || !this.#role?.canServe) return;

    const joins = this.#joins;
    this.#joins = [];
    for (const join of joins) {
      if (this.#mustWait(join)) this.#joins.push(join);
      else join.ready();
    }
  }

  /** A client can be ahead of this node. Its position counts as lost only when all peers have answered after its join. */
  #mustWait({ position, atTick }: Join): boolean {
    if (position === undefined || this.log?.knows(position)) return false;
    return !this.#node.announcer.isAnsweredAfter(atTick) || this.#role?.mayReceive(position) === true;
  }
}
