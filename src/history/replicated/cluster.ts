import { textHash } from "../../shared/text-hash.js";
import type { View } from "./frames.js";

/** The time between two ticks. The waits of this file count ticks, so they do not elapse while the process is paused. */
export const tickMs = 250;

/** How long a node that has failed counts as missing: longer than it takes to notice a failure, or to link again. */
export const missingTicks = 5_000 / tickMs;

/** How long one of two nodes waits for the other one before it works alone. A new node waits as long. */
const pairTicks = 1_000 / tickMs;

/** How long a failure shows that the cluster may have more nodes than are linked. */
const rememberedTicks = 120_000 / tickMs;

/** starting: it is not linked with all nodes yet. available: it can lead topics. leaving: it is about to stop. */
export type NodeState = "starting" | "available" | "leaving";

interface Peer {
  readonly hash: number;
  readonly state: NodeState;
  readonly view: View;
  /** When its link carried the first announcement. */
  readonly linkedAtTick: number;
}

interface Failure {
  readonly name: string;
  atTick: number;
}

/** What follows from the links, for all topics. */
interface Summary {
  readonly hasAvailablePeers: boolean;
  readonly isComplete: boolean;
  readonly isAlone: boolean;
}

/** The other nodes as this node sees them: which one leads a topic, and whether a copy may be out of reach. */
export class Cluster {
  readonly self: string;
  readonly incarnation: string;
  state: NodeState = "starting";
  ticks = 0;
  readonly #hash: number;
  readonly #expectsPeers: boolean;
  /** Linked nodes that have announced themselves, by name. */
  readonly #peers = new Map<string, Peer>();
  /** Linked nodes that have not announced themselves yet. */
  readonly #unannounced = new Set<string>();
  /** Nodes that were lost without leaving and have not returned, by incarnation. */
  readonly #failures = new Map<string, Failure>();
  #cachedSummary: Summary | undefined;

  /** `expectsPeers`: false for an engine that has only one node. */
  constructor(self: string, incarnation: string, expectsPeers: boolean) {
    this.self = self;
    this.incarnation = incarnation;
    this.#hash = textHash(self);
    this.#expectsPeers = expectsPeers;
  }

  // ---- changes

  onLinked(name: string): void {
    this.#unannounced.add(name);
    this.#cachedSummary = undefined;
  }

  onAnnounced(name: string, isAvailable: boolean, view: View): void {
    const unavailable = view.isLeaving ? "leaving" : "starting";
    const state = isAvailable ? "available" : unavailable;
    this.#peers.set(name, { hash: textHash(name), state, view, linkedAtTick: this.linkedAtTickOf(name) });
    this.#unannounced.delete(name);
    this.#failures.delete(view.incarnation);
    this.#cachedSummary = undefined;
  }

  onLost(name: string): void {
    const peer = this.#peers.get(name);
    if (peer?.state === "available") this.#failures.set(peer.view.incarnation, { name, atTick: this.ticks });

    this.#peers.delete(name);
    this.#unannounced.delete(name);
    this.#cachedSummary = undefined;
  }

  tick(): void {
    this.ticks++;
    this.#cachedSummary = undefined;

    // While the broker is down, links wait to be opened. The wait for their nodes begins when the links are abandoned. A link can
    // only be for the latest start of its node.
    const latestByName = new Map([...this.#failures.values()].map((failure) => [failure.name, failure]));
    for (const [name, failure] of latestByName) if (this.#unannounced.has(name)) failure.atTick = this.ticks;

    for (const [incarnation, failure] of this.#failures) {
      if (this.ticks - failure.atTick > rememberedTicks) this.#failures.delete(incarnation);
    }
  }

  // ---- nodes

  /** The linked nodes that have announced themselves. */
  get peers(): Iterable<string> {
    return this.#peers.keys();
  }

  /** All linked nodes. */
  get links(): string[] {
    return [...this.#peers.keys(), ...this.#unannounced];
  }

  isLinked(name: string): boolean {
    return this.#peers.has(name) || this.#unannounced.has(name);
  }

  /** Undefined until the node has announced itself. */
  stateOf(name: string): NodeState | undefined {
    return this.#peers.get(name)?.state;
  }

  viewOf(name: string): View | undefined {
    return this.#peers.get(name)?.view;
  }

  /** The current tick until the node has announced itself. */
  linkedAtTickOf(name: string): number {
    return this.#peers.get(name)?.linkedAtTick ?? this.ticks;
  }

  /** The incarnations of the linked nodes that can have copies which others rely on. */
  get established(): string[] {
    return [...this.#peers.values()].flatMap(({ state, view }) =>
      state === "starting" ? [] : view.incarnation,
    );
  }

  /** The incarnations of the nodes that have failed in the last seconds. */
  get missing(): string[] {
    return this.#failedWithin(missingTicks);
  }

  get hasAvailablePeers(): boolean {
    return this.#summary.hasAvailablePeers;
  }

  /** Whether there is a peer that is not about to stop. */
  get hasRemainingPeers(): boolean {
    return this.links.some((name) => this.stateOf(name) !== "leaving");
  }

  /** Whether the peers that remain have all started, and are linked with each other. */
  get arePeersLinked(): boolean {
    const remaining = [...this.#peers.values()].filter(({ state }) => state !== "leaving");
    const isLinkedWithAll = ({ state, view }: Peer) => {
      const reached = new Set([view.incarnation, ...view.linked]);
      return state === "available" && remaining.every((other) => reached.has(other.view.incarnation));
    };
    return this.#unannounced.size === 0 && remaining.every(isLinkedWithAll);
  }

  // ---- rules

  /**
   * Whether the linked nodes include a copy of every message: this node is linked with every node that one of its peers is linked
   * with, and at most one node is missing.
   */
  get isComplete(): boolean {
    return this.#summary.isComplete;
  }

  /** Whether this node works with one copy: no other node is available, and none is expected back. */
  get isAlone(): boolean {
    return this.#summary.isAlone;
  }

  /** Whether leaders on this node may begin a term, or admit a follower. */
  get canLead(): boolean {
    const { isComplete, hasAvailablePeers, isAlone } = this.#summary;
    return isComplete && (hasAvailablePeers || isAlone);
  }

  /** The node that leads a topic: the first available one in its hash order. Undefined while this node starts without one. */
  leaderOf(topicHash: number): string | undefined {
    const first = this.#firstAvailable(topicHash, this.state === "available");
    return first ?? (this.state === "leaving" ? this.self : undefined);
  }

  /** The first available peer in the hash order. It keeps the second copy if this node leads the topic. */
  secondOf(topicHash: number): string | undefined {
    return this.#firstAvailable(topicHash, false);
  }

  #firstAvailable(topicHash: number, includesSelf: boolean): string | undefined {
    let first = includesSelf ? this.self : undefined;
    let firstWeight = includesSelf ? weightOf(topicHash, this.#hash) : -1;

    for (const [name, { hash, state }] of this.#peers) {
      if (state !== "available") continue;

      const weight = weightOf(topicHash, hash);
      const winsTie = weight === firstWeight && first !== undefined && name < first;
      if (weight > firstWeight || winsTie) {
        first = name;
        firstWeight = weight;
      }
    }
    return first;
  }

  /** Each message needs the summary, but it changes only with the links and the ticks. */
  get #summary(): Summary {
    if (this.#cachedSummary !== undefined) return this.#cachedSummary;

    const hasAvailablePeers = [...this.#peers.values()].some(({ state }) => state === "available");
    const isComplete = this.#checkComplete();
    const isAlone = isComplete && !hasAvailablePeers && !this.#awaitsPeers();
    this.#cachedSummary = { hasAvailablePeers, isComplete, isAlone };
    return this.#cachedSummary;
  }

  #checkComplete(): boolean {
    if (this.#unannounced.size > 0) return false;

    const views = [...this.#peers.values()].map(({ view }) => view);
    const reached = new Set([this.incarnation, ...views.map(({ incarnation }) => incarnation)]);
    const reachesAll = views.every(({ linked }) => linked.every((node) => reached.has(node)));

    const reportedMissing = [...this.missing, ...views.flatMap(({ missing }) => missing)];
    const missing = new Set(reportedMissing.filter((node) => !reached.has(node)));
    return reachesAll && missing.size <= 1;
  }

  #awaitsPeers(): boolean {
    if (this.#expectsPeers && this.ticks < pairTicks) return true;

    // After a single failure, no two other nodes are known that could go on without this one.
    const waitTicks = this.#failures.size === 1 ? pairTicks : missingTicks;
    return this.#failedWithin(waitTicks).length > 0;
  }

  #failedWithin(ticks: number): string[] {
    return [...this.#failures].flatMap(([node, { atTick }]) => (this.ticks - atTick <= ticks ? node : []));
  }
}

/** Rendezvous hashing. All releases MUST compute the same weight. */
function weightOf(topicHash: number, nodeHash: number): number {
  let mixed = Math.imul(topicHash ^ nodeHash, 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
