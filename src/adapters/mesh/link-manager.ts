import type { Link, LinkHandler, Network } from "../../cluster/network.js";
import type { Cancel } from "../../shared/clock.js";
import { PauseDetector } from "../../shared/pause-detector.js";
import { settlesWithin } from "../../shared/settles-within.js";
import type { MeshContext } from "./context.js";
import { Dialer, type Target } from "./dialer.js";
import type { Refusal } from "./handshake.js";
import { logUnreachable } from "./link-log.js";
import { type LinkOwner, PeerLink } from "./peer-link.js";
import { Relays } from "./relay.js";
import { encodeFrame, kinds } from "./wire.js";

/** Manages all connections of a node and decides which of them become links. */
export class LinkManager implements LinkOwner {
  readonly dialer: Dialer;
  readonly relays: Relays;
  /** Open links, by the peer's name. */
  readonly links = new Map<string, PeerLink>();
  readonly #context: MeshContext;
  readonly #network: Network;
  /** All connections, oldest first, until they are closed on both sides. */
  readonly #connections = new Set<PeerLink>();
  readonly #cancelTick: Cancel;
  /** Whether this node does not know any address, because discovery has never worked. */
  readonly #hasNoAddress: () => boolean;
  /** When a peer last left. */
  #leftAtMs = Number.NEGATIVE_INFINITY;
  #wasAlone = false;
  #stopping = false;

  constructor(context: MeshContext, network: Network, hasNoAddress: () => boolean) {
    this.#context = context;
    this.#network = network;
    this.#hasNoAddress = hasNoAddress;
    this.dialer = new Dialer(context, this.links, (target) => this.#dial(target));
    this.relays = new Relays(context, this);

    const { clock, settings } = context;
    const { heartbeatPeriodMs } = settings.timing;
    const pauses = new PauseDetector(clock.monotonic());
    this.#cancelTick = clock.every(heartbeatPeriodMs, () => {
      const wasPaused = pauses.tick(clock.monotonic(), 2 * heartbeatPeriodMs) > 0;

      for (const link of [...this.links.values()]) link.tick(wasPaused);
      this.#reportAlone();
      settings.certificates?.report(clock.now(), context.logger);
    });
  }

  /** Names of the nodes that messages are exchanged with. */
  get upNames(): readonly string[] {
    const names: string[] = [];
    for (const [name, link] of this.links) if (link.up) names.push(name);
    return names;
  }

  /**
   * - cut off: clients should use other nodes, because those refuse this node or may run without it.
   * - alone: no other node has answered for so long that this one may be the last.
   */
  get state(): "normal" | "cut off" | "alone" {
    if (this.upNames.length > 0) return "normal";

    const { problems } = this.dialer;
    if (problems.includes("refused")) return "cut off";

    // One silent peer may have crashed. Two at the same time suggest a problem on this side.
    const areSeveralSilent = problems.filter((problem) => problem === "silent").length > 1;
    const missesOthers = areSeveralSilent || problems.includes("unmet") || this.#hasNoAddress();
    if (!missesOthers) return "normal";

    const { clock, settings } = this.#context;
    const silentMs = clock.monotonic() - this.dialer.answeredMs;
    return silentMs < settings.timing.aloneAfterMs ? "cut off" : "alone";
  }

  get handshakes(): number {
    return this.#connections.size - this.links.size;
  }

  /** Adds a new connection. `target`: the peer that was dialled, if it is outgoing. */
  addConnection(link: Link, target?: Target): LinkHandler {
    if (target === undefined) this.#limitIncoming();

    const connection = new PeerLink(this.#context, this, link, target);
    this.#connections.add(connection);
    void connection.gone.then(() => this.#connections.delete(connection));

    if (this.#stopping) connection.close("stopped");
    return connection;
  }

  /** Closes the link to a node and stops dialling it. Returns the keys of the peers that led to it. */
  disconnect(name: string): readonly string[] {
    const keys = this.dialer.removeName(name);
    for (const connection of [...this.#connections]) {
      if (connection.peer?.name === name) connection.leave("disconnected");
    }
    return keys;
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    this.#cancelTick();
    this.dialer.stop();
    const { clock, settings } = this.#context;

    // The newest first: relayed ones send their last frames through earlier ones.
    const connections = [...this.#connections].reverse();
    for (const connection of connections) connection.leave("stopped");

    const gone = Promise.all(connections.map((connection) => connection.gone));
    if (await settlesWithin(clock, settings.timing.stopTimeoutMs, gone)) return;

    for (const connection of connections) connection.close("stopped");
    await gone;
  }

  /** An incoming connection is authenticated. This node accepts or refuses it. */
  onProven(link: PeerLink): void {
    if (!this.#admit(link)) return;

    const relay = this.#continuableBy(link)?.relay ?? "";
    link.accept(relay);
    // With a relayed link, the dialler first answers whether it has the same one.
    if (relay === "") this.#promote(link);
  }

  onAccepted(link: PeerLink, offeredRelay: string): void {
    if (!this.#admit(link)) return;

    // A direct connection continues the relayed link if both nodes have it.
    const relayed = this.#continuableBy(link);
    const continued = relayed?.relay === offeredRelay ? relayed : undefined;
    const isDialler = link.target !== undefined;

    if (offeredRelay === "") this.#promote(link);
    else if (isDialler) {
      link.accept(continued?.relay ?? "");
      this.#promote(link, continued);
    } else if (continued !== undefined) this.#promote(link, continued);
    // The dialler continues a link that this node has lost since it made the offer.
    else link.close("the relayed link is lost");
  }

  /** Closes an authenticated connection that must not become a link. Returns whether it may. */
  #admit(link: PeerLink): boolean {
    if (link.target !== undefined && !this.dialer.has(link.target)) {
      link.close("no longer needed");
      return false;
    }

    const refusal = this.#refusalOf(link);
    if (refusal !== undefined) link.refuse(refusal);
    return refusal === undefined;
  }

  /** The working relayed link to the peer of a direct connection. */
  #continuableBy(link: PeerLink): PeerLink | undefined {
    const existing = this.links.get(link.peerName);
    const canContinue = link.relay === undefined && existing?.relay !== undefined && !existing.isSilent;
    return canContinue ? existing : undefined;
  }

  /** Makes a connection the link to its peer. It continues the link until now if that is `continued`, and otherwise replaces it. */
  #promote(link: PeerLink, continued?: PeerLink): void {
    const { peerName: name, target } = link;
    const existing = this.links.get(name);
    if (continued !== undefined) this.relays.onLost(continued);
    else existing?.close(existing.isSilent ? "silent" : "replaced");

    this.links.set(name, link);
    link.open(continued);

    this.dialer.onLinked(name, target);
  }

  onUp({ peerName: name, remote }: PeerLink): void {
    const { logger, log, changed } = this.#context;
    logger.info("mesh node up", { node: name, remote });
    log.forget(`unreachable ${remote}`);

    this.dialer.onUp(name);
    this.#tellOthers(name);
    changed({ type: "node_up", node: name });
  }

  onPeerUp(name: string): void {
    this.dialer.onRunning(name);
  }

  /**
   * A node that returns may not know the addresses of all others, and those would wait before they dial it. They wait only after a leave,
   * so the many links of a cluster that starts cause no such frames.
   */
  #tellOthers(name: string): void {
    const { clock, settings } = this.#context;
    if (clock.monotonic() - this.#leftAtMs > settings.timing.redialAfterLeaveMs) return;

    const frame = encodeFrame(kinds.peerUp, name);
    for (const [other, link] of this.links) {
      if (other !== name) link.sendFrame(frame);
    }
  }

  onClosed(link: PeerLink, reason: string, wasOpen: boolean): void {
    const { peerName: name, target } = link;
    if (!wasOpen) {
      if (target !== undefined) this.dialer.onFailed(target, reason, link.peer?.name);
      return;
    }

    const { clock, changed } = this.#context;
    this.links.delete(name);
    this.relays.onLost(link);
    if (reason === "left") this.#leftAtMs = clock.monotonic();

    const lastedMs = link.up ? clock.monotonic() - link.upAtMs : 0;
    // Another link takes its place.
    if (reason !== "replaced") this.dialer.onUnlinked(name, reason === "left", lastedMs);

    if (!link.up) return;
    this.#logDown(link, reason, lastedMs);
    changed({ type: "node_down", node: name, reason });
  }

  #reportAlone(): void {
    const { logger, settings } = this.#context;
    const isAlone = this.state === "alone";
    if (isAlone && !this.#wasAlone)
      logger.warn("no other mesh node answers: this node serves clients alone", {
        seconds: settings.timing.aloneAfterMs / 1_000,
        fix: "if other nodes are running, check the network and this node's peers and discovery settings",
      });
    this.#wasAlone = isAlone;
  }

  #logDown({ peerName: node, remote }: PeerLink, reason: string, lastedMs: number): void {
    const { counters, logger, settings } = this.#context;
    if (reason === "replaced") {
      logger.info("mesh link replaced", { node, remote });
      return;
    }
    if (["left", "stopped", "disconnected"].includes(reason)) {
      logger.info("mesh node left", { node, remote, reason });
      return;
    }

    counters.links_lost += 1;
    // On a network that drops large packets, each new link falls silent with its first large message.
    const dropsLarge = reason === "silent" && lastedMs < 2 * settings.timing.heartbeatTimeoutMs;
    const fix = "if this repeats, large packets may be getting lost: check the network's MTU";
    logger.warn("mesh node lost", { node, remote, reason, fix: dropsLarge ? fix : undefined });
  }

  #dial(target: Target): void {
    const { counters, settings } = this.#context;
    counters.dials += 1;

    const onLink = (link: Link) => this.addConnection(link, target);
    this.#network.dial(target.address, settings.timing.dialTimeoutMs, onLink).catch((error: unknown) => {
      this.#onDialFailed(target, error instanceof Error ? error.message : String(error));
    });
  }

  #onDialFailed(target: Target, reason: string): void {
    this.#context.counters.dials_failed += 1;
    const isWanted = this.dialer.has(target);
    if (isWanted) logUnreachable(this.#context, target, reason);

    // The attempt continues through another node, unless there is a link already.
    const isRelayed =
      isWanted && this.dialer.stateOf(target) !== "linked" && this.relays.dial(target, reason);
    if (!isRelayed) this.dialer.onFailed(target, reason);
  }

  /** Why an authenticated connection does not become the link to its peer. */
  #refusalOf({ target, peer, peerName: name, relay }: PeerLink): Refusal | undefined {
    const { nodeName: self, settings } = this.#context;
    if (this.#stopping) return "leaving";
    if (name === self) return peer?.incarnation === this.#context.incarnation ? "self" : "duplicate_name";
    const existing = this.links.get(name);
    if (existing === undefined) return this.links.size < settings.limits.linksMax ? undefined : "links_full";
    if (existing.isSilent) return undefined;
    if (existing.peer?.incarnation !== peer?.incarnation) return "duplicate_name";

    // Both connections lead to the same running node. A relayed one never replaces a direct one.
    if (existing.relay === undefined && relay !== undefined) return "already_linked";

    // The nodes may have dialled each other at the same time. Both keep the connection that the smaller name has dialled.
    const isDialler = target !== undefined;
    if (isDialler && self < name) return undefined;
    if (isDialler && this.#isAccepting(name)) return "already_linked";

    const replacesRelayed = existing.relay !== undefined && relay === undefined;
    return replacesRelayed ? undefined : "already_linked";
  }

  /** Whether this node has accepted a connection of a peer, and waits for its answer. */
  #isAccepting(name: string): boolean {
    return [...this.#connections].some(
      ({ target, phase, peerName }) => target === undefined && phase === "proven" && peerName === name,
    );
  }

  /** Closes the oldest incoming connection that is not a link if there are too many. */
  #limitIncoming(): void {
    const { counters, settings } = this.#context;
    const isWaiting = ({ target, phase }: PeerLink) => target === undefined && phase !== "open";
    const waiting = [...this.#connections].filter(isWaiting);
    const [oldest] = waiting;
    if (oldest === undefined || waiting.length < settings.limits.handshakesMax) return;

    counters.handshakes_evicted += 1;
    this.#connections.delete(oldest);
    oldest.close("too many handshakes");
  }
}
