import type { HistoryLimits } from "../../options/history-limits.js";
import { textHash } from "../../shared/text-hash.js";
import { readAcrossGaps } from "../log/gaps.js";
import type { Resumed } from "../log/replay.js";
import { Retention } from "../log/retention.js";
import { LATEST, parsePosition } from "../position.js";
import type { KeptMessage } from "../store.js";
import { Announcer } from "./announcer.js";
import { Cluster, missingTicks, type NodeState, tickMs } from "./cluster.js";
import { DifferingPeers } from "./differing-peers.js";
import type { Announcement, NodeFrame, TopicFrame } from "./frames.js";
import type { HistoryHost } from "./host.js";
import type { Done } from "./pending-pushes.js";
import type { TopicCopy } from "./topic-copy.js";
import { TopicTable } from "./topic-table.js";

/** How long a new node waits for its first links. */
const startTicks = 500 / tickMs;

/** The history of one node: the copies of its topics, and its links to other nodes. Decision 14 has the rules. */
export class TopicCopies {
  readonly #host: HistoryHost;
  readonly #cluster: Cluster;
  readonly #announcer: Announcer;
  readonly #retention: Retention;
  readonly #topics: TopicTable;
  readonly #differing: DifferingPeers;
  /** The last tick before this node became available. */
  #startedAfterTick = 0;
  /** The topics that have not had a second copy since another node last became available. */
  #uncopied: TopicCopy[] = [];

  /** `expectsPeers`: false for an engine that has only one node. */
  constructor(host: HistoryHost, limits: HistoryLimits, expectsPeers = true) {
    const cluster = new Cluster(host.name, host.createEpoch(), expectsPeers);
    const announcer = new Announcer(cluster, host);
    const retention = new Retention(limits, (usedByMs, growing) => this.#topics.evict(usedByMs, growing));
    const differing = new DifferingPeers(host);

    this.#host = host;
    this.#cluster = cluster;
    this.#announcer = announcer;
    this.#retention = retention;
    this.#differing = differing;
    this.#topics = new TopicTable(
      { host, cluster, announcer, retention },
      {
        onInUse: (topic) => differing.invite(topic),
        onRemoved: ({ name }) => differing.onTopicRemoved(name),
      },
    );

    if (!expectsPeers) cluster.state = "available";
  }

  get bytes(): number {
    return this.#retention.bytes;
  }

  /** MUST be called every `tickMs`: repeats questions, ends waits and removes what is too old. */
  tick(): void {
    this.#cluster.tick();
    if (this.#cluster.state === "starting" && this.#hasFoundCluster()) this.#becomeAvailable();

    this.#retention.expire(this.#host.now());
    this.#topics.tick();
    this.#setUncopied(this.#uncopied.filter(({ awaitsCopy }) => awaitsCopy));
    this.#announcer.pingAfterNewLinks();
    this.#announcer.flush();
  }

  // ---- starting and stopping

  /**
   * Whether this node counts for the guarantees: all peers know that it is available, so none of them works alone, and each of their
   * logs is on two nodes. It is also linked with the nodes that started at the same time. It SHOULD NOT accept clients before.
   */
  get isReady(): boolean {
    const cluster = this.#cluster;
    if (cluster.state !== "available" || !cluster.isComplete) return false;
    if (!this.#announcer.isAnsweredAfter(this.#startedAfterTick)) return false;
    return !cluster.links.some((peer) => cluster.viewOf(peer)?.isCopying);
  }

  /** This node is about to stop: others lead its topics. It SHOULD stop when `canStop`. */
  leave(): void {
    this.#setState("leaving");
  }

  /** Whether there is a node that can take over. If all nodes stop, there is none. */
  get hasRemainingPeers(): boolean {
    return this.#cluster.hasRemainingPeers;
  }

  /** Whether other nodes have everything that this one has. */
  get canStop(): boolean {
    // This node may be the only one that can tell a new node of the others.
    if (!this.#cluster.arePeersLinked) return false;

    for (const topic of this.#topics.all())
      if (!topic.isReady || !this.#cluster.hasAvailablePeers) return false;
    return true;
  }

  /** Whether this node is linked with all nodes. Until it has met a running one, only the engine can tell that there are others. */
  #hasFoundCluster(): boolean {
    const { ticks, isComplete, established } = this.#cluster;
    if (ticks < startTicks || !isComplete) return false;
    return established.length > 0 || !this.#host.isSearching() || ticks >= missingTicks;
  }

  /** The announcement has a ping, so an answer shows that the peer knows. */
  #becomeAvailable(): void {
    this.#startedAfterTick = this.#cluster.ticks - 1;
    this.#announcer.ping();
    this.#setState("available");
  }

  #setUncopied(topics: TopicCopy[]): void {
    this.#uncopied = topics;
    this.#announcer.setCopying(topics.length > 0);
  }

  #setState(state: NodeState): void {
    this.#cluster.state = state;
    this.#announcer.onChanged();
    this.#announcer.flush();
    this.#changeAll((topic) => (state === "leaving" ? topic.beginLeaving() : topic.onClusterChanged()));
  }

  // ---- topics

  /** The topic has subscribers on this node. */
  open(name: string): void {
    const topic = this.#topics.use(name);
    this.#topics.setOpen(topic, true);
    this.#differing.invite(topic);
  }

  /** The last subscriber left. The log stays for a while. */
  close(name: string): void {
    if (this.#topics.get(name) !== undefined) this.#topics.setOpen(this.#topics.use(name), false);
  }

  /** Broadcasts a message. `done(true)` is called when two nodes have it and it was delivered here. */
  publish(name: string, { id, data }: KeptMessage, done: Done): void {
    const topic = this.#topics.use(name);
    // While a topic is used, `onSubscribed` invites its new subscribers.
    if (!topic.isUsed) this.#differing.invite(topic);
    topic.publish(id, data, done);
  }

  /** Calls `ready` when this node has what a client with this position missed. Then `replay` returns it. */
  catchUp(name: string, since: string | undefined, ready: () => void): void {
    const topic = this.#topics.use(name);
    topic.catchUp(since === LATEST ? topic.lastUnconfirmed : parsePosition(since ?? ""), ready);
  }

  /** What a client missed since its position; without a position nothing. */
  replay(name: string, since?: string): Resumed {
    return readAcrossGaps(this.#topics.get(name)?.log, since);
  }

  /** Whether the log of this node has a message with this id. */
  has(name: string, id: string): boolean {
    return this.#topics.get(name)?.log?.has(id) === true;
  }

  // ---- links

  /** A link has opened. */
  onLinked(peer: string): void {
    this.onLost(peer);
    this.#cluster.onLinked(peer);
    this.#announcer.announce(peer);
  }

  /** The link has closed, or the peer keeps no history. */
  onLost(peer: string): void {
    if (!this.#cluster.isLinked(peer)) return;

    const wasAnnounced = this.#cluster.stateOf(peer) !== undefined;
    this.#cluster.onLost(peer);
    this.#differing.onLost(peer);
    if (wasAnnounced) {
      this.#announcer.onChanged();
      this.#changeAll((topic) => topic.onLost(peer));
    } else {
      this.#proceed();
    }
  }

  /** The link is lost, but the peer may still run. Until a new link is open or abandoned, no term begins. */
  onStalled(peer: string): void {
    this.onLinked(peer);
  }

  /** A linked node has its first subscriber of a topic. */
  onSubscribed(peer: string, name: string): void {
    const topic = this.#differing.has(peer) ? this.#topics.get(name) : undefined;
    if (topic?.isUsed) this.#invite(topic);
  }

  onFrame(peer: string, name: string, frame: NodeFrame): void {
    if (frame.kind === "available") this.#onAnnouncement(peer, frame);
    else if (this.#cluster.stateOf(peer) !== undefined) this.#onTopicFrame(peer, name, frame);
  }

  #onAnnouncement(peer: string, announcement: Announcement): void {
    const cluster = this.#cluster;
    // The peer has created its store after the link had opened.
    if (!cluster.isLinked(peer)) this.onLinked(peer);

    const stateBefore = cluster.stateOf(peer);
    const pingBefore = cluster.viewOf(peer)?.ping ?? 0;
    const { view } = announcement;
    cluster.onAnnounced(peer, announcement.isAvailable, view);

    const hasChanged = cluster.stateOf(peer) !== stateBefore;
    if (hasChanged) this.#announcer.onChanged();
    // Before the pong, which would otherwise tell a new node that it is ready.
    if (hasChanged && announcement.isAvailable) this.#setUncopied([...this.#topics.all()]);
    if (view.ping > pingBefore) this.#announcer.announce(peer);

    if (stateBefore === undefined) this.#onFirstAnnouncement(peer, announcement);
    else if (hasChanged) this.#changeAll((topic) => topic.onClusterChanged());
    else this.#proceed();
  }

  #onFirstAnnouncement(peer: string, { keeps }: Announcement): void {
    this.#differing.onAnnounced(peer, keeps);
    const isDiffering = this.#differing.has(peer);

    this.#changeAll((topic) => {
      if (isDiffering && topic.isUsed) this.#differing.invite(topic);
      topic.onAnnounced(peer);
    });
  }

  #onTopicFrame(peer: string, name: string, frame: TopicFrame): void {
    const known = this.#topics.get(name);
    const isUse = frame.kind === "keep" || frame.kind === "push";

    if (known === undefined) {
      // A node creates a copy only when another one relies on it.
      if (isUse || (frame.kind === "follow" && frame.isMember)) this.#topics.use(name).receive(peer, frame);
      else if (frame.kind === "lead") this.#consentWithoutCopy(peer, name, frame.epoch);
      return;
    }

    if (isUse || (frame.kind === "log" && frame.entries.length > 0)) this.#topics.use(name);
    else this.#topics.markBusy(known);
    known.receive(peer, frame);
  }

  #consentWithoutCopy(peer: string, name: string, epoch: string): void {
    if (this.#cluster.leaderOf(textHash(name)) !== peer) return;

    this.#announcer.update(peer);
    this.#host.send(peer, name, { kind: "follow", epoch, isMember: false, at: undefined, entries: [] });
  }

  #invite(topic: TopicCopy): void {
    this.#differing.invite(topic);
    this.#topics.markBusy(topic);
  }

  /** The cluster may have become complete. */
  #proceed(): void {
    for (const topic of this.#topics.busy) topic.proceed();
  }

  #changeAll(change: (topic: TopicCopy) => void): void {
    for (const topic of this.#topics.all()) {
      this.#topics.markBusy(topic);
      change(topic);
    }
  }
}
