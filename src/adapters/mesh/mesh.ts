import assert from "node:assert/strict";
import { Discovery } from "../../cluster/discovery/discovery.js";
import { engineSecrets, warnAboutPaddedSecret } from "../../cluster/engine-secrets.js";
import type { Address, Listener, Network } from "../../cluster/network.js";
import { formatHostPort } from "../../cluster/node-address.js";
import type { PubSubAdapter, PubSubHost } from "../../cluster/pubsub-adapter.js";
import { refuseExtra } from "../../options/option-checks.js";
import { SimurghError } from "../../shared/errors.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { createContext, type MeshContext } from "./context.js";
import { createCounters } from "./counters.js";
import { isAnnounceable } from "./interest-sync.js";
import { LinkManager } from "./link-manager.js";
import {
  type MeshOptions,
  type MeshSettings,
  type PeerAddress,
  parsePeer,
  peerAddress,
  resolveOptions,
} from "./options.js";
import { copyTo, publishTo } from "./publish.js";
import { tcpNetwork } from "./tcp-network.js";

/** The most discovered peers to track. The rest are ignored. */
const foundMax = 1_024;

/** An address that the mesh knows, and the state of its link. */
export interface MeshPeer {
  readonly address: string;
  readonly node: string | undefined;
  /** waiting: it is dialled later. linked: whichever side dialled. self: the address belongs to this node. */
  readonly state: "waiting" | "dialling" | "linked" | "self";
}

/** The mesh engine: every node has a direct link to every other node. */
export interface MeshAdapter extends PubSubAdapter {
  /** The address that this node listens at. Undefined while it is stopped. */
  readonly address: Address | undefined;
  /** Links this node to `name@host:port` or `host:port`, and links it again when the link is lost, until `disconnect`. */
  connect(peer: string): void;
  /** Closes the link to a node and stops dialling it. */
  disconnect(nodeName: string): void;
  peers(): readonly MeshPeer[];
}

interface MeshRun {
  readonly context: MeshContext;
  readonly manager: LinkManager;
  listener: Listener | undefined;
}

class Mesh implements MeshAdapter {
  readonly engine = "mesh";
  readonly #settings: MeshSettings;
  readonly #counters = createCounters();
  readonly #topics = new Set<string>();
  /** Peers from the options and from `connect`. They are kept when the mesh stops. */
  readonly #peers = new Map<string, PeerAddress>();
  readonly #network: Network;
  readonly #discovery: Discovery;
  readonly #hasDiscovery: boolean;
  #run: MeshRun | undefined;
  #stopped: Promise<void> = Promise.resolve();

  constructor(options: MeshOptions) {
    this.#settings = resolveOptions(options);
    engineSecrets.set(this, this.#settings.secrets);
    const { network, certificates, timing, peers } = this.#settings;
    const onFault = (host: string, reason: string) => this.#onNetworkFault(host, reason);
    this.#network = network ?? tcpNetwork({ certificates, tlsTimeoutMs: timing.handshakeTimeoutMs, onFault });

    for (const peer of peers) this.#peers.set(peer.key, peer);
    this.#hasDiscovery = (options.discover?.length ?? 0) > 0;
    this.#discovery = new Discovery(options.discover ?? [], (nodes) => {
      const found = nodes.slice(0, foundMax).map(({ address, name }) => peerAddress(address, name));
      this.#run?.manager.dialer.setFound(found);
    });
  }

  get healthy(): boolean {
    return this.#run?.listener !== undefined && this.#run.manager.state !== "cut off";
  }

  get address(): Address | undefined {
    return this.#run?.listener?.address;
  }

  async start(host: PubSubHost): Promise<void> {
    assert(this.#run === undefined, "the mesh is already started");
    await this.#stopped;
    warnAboutPaddedSecret(this.engine, this.#settings.secrets, host.logger);

    const context = createContext(this.#settings, host, this.#counters, this.#topics);
    const manager = new LinkManager(context, this.#network, () => this.#discovery.hasOnlyFailed);
    const run: MeshRun = { context, manager, listener: undefined };
    this.#run = run;

    try {
      run.listener = await this.#listen(run);
      // `stop` was called meanwhile, and it does not know about this listener.
      if (this.#run !== run) return await run.listener.close();

      const { nodeName, clock, random, logger } = host;
      const { secrets, timing } = this.#settings;
      for (const peer of this.#peers.values()) manager.dialer.add(peer);
      const { address } = run.listener;
      await this.#discovery.start({ nodeName, address, secrets, clock, random, logger });
      if (this.#hasDiscovery) await this.#waitForDiscovery(host);

      const tried = [...manager.dialer.targets].map((target) => target.tried);
      await settlesWithin(clock, timing.startTimeoutMs, Promise.all(tried));
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /** Until discovery answers, this node cannot tell whether it is the first one. Its clients would miss the broadcasts of the others. */
  async #waitForDiscovery({ clock, logger }: PubSubHost): Promise<void> {
    const { aloneAfterMs } = this.#settings.timing;
    const hasAnswered = await settlesWithin(clock, aloneAfterMs, this.#discovery.answered);
    if (!hasAnswered)
      logger.warn("starting before discovery has answered", {
        aloneAfterMs,
        fix: "check the discovery settings and the name server, or raise the mesh's timing.aloneAfterMs",
      });
  }

  stop(): Promise<void> {
    const run = this.#run;
    this.#run = undefined;
    if (run !== undefined) this.#stopped = this.#end(run);
    return this.#stopped;
  }

  subscribe(topic: string): Promise<void> | undefined {
    if (!isAnnounceable(topic)) return undefined;
    this.#topics.add(topic);
    return this.#run?.context.interest.change(topic, true);
  }

  unsubscribe(topic: string): void {
    if (this.#topics.delete(topic)) void this.#run?.context.interest.change(topic, false);
  }

  publish(topic: string, data: Uint8Array): void {
    publishTo(this.#run?.context, this.#settings.limits.frameBytesMax, topic, data);
  }

  publishCopy(topic: string, data: Uint8Array, needsIt: (node: string) => boolean): void {
    if (this.#run !== undefined) copyTo(this.#run.context, topic, data, needsIt);
  }

  nodes(): readonly string[] {
    return this.#run?.manager.upNames ?? [];
  }

  stats(): Readonly<Record<string, number>> {
    const { manager, context } = this.#run ?? {};
    const links = [...(manager?.links.values() ?? [])];
    return {
      ...this.#counters,
      links_up: this.nodes().length,
      links_open: links.length,
      links_relayed: links.filter(({ relay }) => relay !== undefined).length,
      handshakes_open: manager?.handshakes ?? 0,
      peers_known: this.peers().length,
      topics_local: this.#topics.size,
      topics_remote: context?.remote.topics.size ?? 0,
      queued_bytes: links.reduce((sum, { sendQueue }) => sum + sendQueue.queuedBytes, 0),
      ...this.#discovery.stats(),
    };
  }

  connect(peer: string): void {
    const parsed = parsePeer(peer);
    this.#peers.set(parsed.key, parsed);
    this.#run?.manager.dialer.add(parsed);
  }

  disconnect(nodeName: string): void {
    const named = [...this.#peers.values()].filter(({ names }) => names.includes(nodeName));
    const keys = this.#run?.manager.disconnect(nodeName) ?? named.map(({ key }) => key);
    for (const key of keys) this.#peers.delete(key);
  }

  peers(): readonly MeshPeer[] {
    const dialer = this.#run?.manager.dialer;
    return [...(dialer?.targets ?? [])].map((target) => ({
      address: target.remote,
      node: target.node ?? target.names[0],
      state: dialer?.stateOf(target) ?? "waiting",
    }));
  }

  replicates(node: string): boolean | undefined {
    return this.#run?.manager.links.get(node)?.replicates;
  }

  async #listen({ manager }: MeshRun): Promise<Listener> {
    const { listen } = this.#settings;
    try {
      return await this.#network.listen(listen, (link) => manager.addConnection(link));
    } catch (cause) {
      const what = `cannot listen on ${formatHostPort(listen)} for other nodes`;
      throw new SimurghError("mesh_bind_failed", `${what}: ${String(cause)}`, { cause });
    }
  }

  async #end({ manager, listener }: MeshRun): Promise<void> {
    this.#topics.clear();
    // Stop discovery first, so that no node dials this one while it stops.
    await this.#discovery.stop();
    await manager.stop();
    await listener?.close();
  }

  #onNetworkFault(host: string, reason: string): void {
    this.#counters.tls_faults += 1;
    this.#run?.context.log.warn("mesh connection refused", { remote: host, reason }, `tls ${host}`);
  }
}

/**
 * Links the nodes of a cluster directly, without a broker. Made for one machine or a small cluster. Throws
 * `mesh_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * const pubsub = mesh({
 *   secret: process.env.SIMURGH_SECRET,
 *   listen: { host: "10.0.0.1", port: 4500 },
 *   peers: ["10.0.0.2:4500", "10.0.0.3:4500"],
 * });
 *
 * createEndpoint({ sockets: { "/socket": app }, pubsub });
 * ```
 */
export function mesh(options: MeshOptions): MeshAdapter;
export function mesh(options: MeshOptions, extra?: unknown): MeshAdapter {
  refuseExtra("mesh", extra);

  return new Mesh(options);
}
