import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";
import type { Store } from "../rooms/store.js";
import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import { randomText } from "../shared/random.js";
import { signOfProduction } from "../system/production.js";
import type { EndpointCoreOptions } from "./endpoint.js";
import type { StoreUser } from "./open-stores.js";
import { OutboxEngine } from "./outbox-engine.js";
import { type HostParts, outboxHost } from "./outbox-host.js";
import { OutboxPeers } from "./outbox-peers.js";
import type { OpenedOutbox, OutboxNode, OutboxRelay } from "./outbox-relay.js";

/** The outbox of one node. It opens before the stores, because it can refuse the node, and can supply its engine and its history. */
export class NodeOutbox implements StoreUser {
  /** The engine that the node runs with. */
  readonly adapter: PubSubAdapter;
  /** The node's name on that engine. */
  readonly nodeName: string;
  /** A test's endpoint must not hear other endpoints, or find the history of an earlier test. */
  staysAlone = false;
  readonly #relay: OutboxRelay;
  readonly #node: Omit<OutboxNode, "isProduction" | "needsLink">;
  readonly #readerId: string;
  readonly #engine: OutboxEngine | undefined;
  #opened: OpenedOutbox | undefined = undefined;
  #peers: OutboxPeers | undefined = undefined;

  constructor(relay: OutboxRelay, options: EndpointCoreOptions, clock: Clock, logger: Logger) {
    const { adapter } = options;
    const claimIds = options.cluster?.claimIds ?? { own: undefined, known: [] };
    this.#relay = relay;
    this.#readerId = randomText(options.random, 8, "hex");

    const links = isLinkedByOutbox(options);
    // Nodes that expect to be alone can have the same name, such as the default of `simurgh node`.
    this.nodeName = links ? `${options.name}-${this.#readerId.slice(0, 8)}` : options.name;
    this.#node = { nodeName: this.nodeName, clock, logger, claimIds };
    this.#engine = links ? new OutboxEngine(adapter) : undefined;
    this.adapter = this.#engine ?? adapter;
  }

  /** The outbox's database, once it's open, if it links the nodes and can hold their history. */
  get historyStore(): Store | undefined {
    return this.#engine && this.#opened?.link?.store;
  }

  /** Whether the node can't start without the outbox's database as its engine. */
  get needsLink(): boolean {
    return this.#isProduction && this.#engine !== undefined;
  }

  get #isProduction(): boolean {
    return !this.staysAlone && signOfProduction() !== undefined;
  }

  async openStore(): Promise<void> {
    const isProduction = this.#isProduction;
    const { needsLink } = this;
    const opened = await this.#relay.open?.({ ...this.#node, isProduction, needsLink });
    this.#opened = opened && this.staysAlone ? { ...opened, link: undefined } : opened;
    if (this.#engine === undefined) return;

    this.#engine.offered = this.#opened?.link?.engine;
    this.#engine.isRequired = needsLink;
  }

  async closeStore(): Promise<void> {
    this.#opened?.close();
    this.#opened = undefined;
  }

  /** Call it last, because it broadcasts at once. */
  async start(parts: Pick<HostParts, "pubsub" | "messagesKept" | "mayClaim" | "onRefused">): Promise<void> {
    const readerId = this.#readerId;
    const peers = new OutboxPeers(parts.pubsub, readerId, this.#node.clock);
    this.#peers = peers;

    await peers.start();
    if (this.#peers === peers)
      await this.#relay.start(
        outboxHost({ ...this.#node, ...parts, peers, readerId, isProduction: this.#isProduction }),
      );
  }

  async stop(): Promise<void> {
    const peers = this.#peers;
    this.#peers = undefined;

    await this.#relay.stop();
    peers?.stop();
    await this.closeStore();
  }
}

/** Whether a node asks the outbox's database to link it to the other readers. */
export function isLinkedByOutbox(
  options: Pick<EndpointCoreOptions, "lacksEngine" | "outbox" | "sockets">,
): boolean {
  // Rooms depend on who is linked: a node whose rooms are in memory would stand back for an older one.
  return options.lacksEngine === true && options.outbox?.open !== undefined && !hasRooms(options.sockets);
}

function hasRooms(sockets: EndpointCoreOptions["sockets"]): boolean {
  const routes = Object.values(sockets).flatMap((given) => ("socket" in given ? given.socket : given).routes);
  return routes.some(([, route]) => route.callbacks.room !== undefined);
}
