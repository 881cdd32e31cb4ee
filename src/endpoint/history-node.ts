import { memoryStore } from "../adapters/memory/memory-store.js";
import type { ClaimIds } from "../cluster/claim.js";
import { storesBehindEngines } from "../cluster/engine-secrets.js";
import type { NodeStatuses } from "../cluster/node-statuses.js";
import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";
import type { HistoryStatus } from "../cluster/status-message.js";
import type { HistoryContext, NodeHistory } from "../history/node-history.js";
import { Notices } from "../history/notices.js";
import type { HistoryStore } from "../history/store.js";
import { invalid } from "../options/option-checks.js";
import type { NodeRooms } from "../rooms/node-rooms.js";
import { Ids } from "../rooms/room-context.js";
import { StoreClaim } from "../rooms/storage/store-claim.js";
import type { Store } from "../rooms/store.js";
import { silentLogger } from "../system/logger.js";
import { HistoryPeers, type HistoryPlace } from "./history-peers.js";
import { checkClaimBehindEngine, claimLook, identifyStore, type StoreUser } from "./open-stores.js";
import type { NodeOutbox } from "./outbox-node.js";

/** These stores reach no further than one machine, so a server that can keep the history wins over them. */
function isLocal(store: Store | undefined): boolean {
  return store?.name === "files" || store?.name === "memory";
}

interface Context extends Omit<HistoryContext, "eventsOf" | "missed"> {
  readonly adapter: PubSubAdapter;
  readonly store: Store | undefined;
  readonly rooms: NodeRooms | undefined;
  readonly claim: StoreClaim | undefined;
  readonly claimIds: ClaimIds | undefined;
  readonly outbox: NodeOutbox | undefined;
  /** Equal on nodes whose channels keep the same events. */
  readonly keeps: string;
  readonly isLinkedWorker: boolean;
  onFenced(): void;
  onUnfenced(): void;
}

interface Opened extends HistoryPlace {
  readonly store: HistoryStore;
}

/** Decides where a node keeps its history: in a store on a server, in the outbox's database, in the engine, in files, or in memory. */
export class HistoryNode implements StoreUser {
  /** Whether the history is in the endpoint's store. */
  usesStore = false;
  readonly #history: NodeHistory;
  readonly #context: Context;
  readonly #notices: Notices;
  #opening: Promise<Opened | undefined> | undefined = undefined;
  #peers: HistoryPeers | undefined = undefined;

  constructor(history: NodeHistory, context: Context) {
    this.#history = history;
    this.#context = context;
    this.#notices = new Notices(context.pubsub);
  }

  /** Whether `openStore` opens the endpoint's store, and so checks its claim. */
  get opensEarly(): boolean {
    const { store } = this.#context;
    return store?.history !== undefined && !isLocal(store);
  }

  /** Undefined until the history has started, and on a single node. */
  get status(): HistoryStatus | undefined {
    return this.#peers?.status;
  }

  async openStore(): Promise<void> {
    this.#opening = this.#openEarly();
    await this.#opening;
  }

  async closeStore(): Promise<void> {
    const opening = this.#opening;
    this.#opening = undefined;

    // A store that could not be opened has told the caller of `openStore` or `start`.
    const opened = await opening?.catch(() => undefined);
    await opened?.store.stop();
  }

  /** Call it after the engine has started. `statuses` is undefined for a single node. */
  async start(statuses: NodeStatuses | undefined): Promise<void> {
    const opening = this.#opening?.then((opened) => opened ?? this.#openLate());
    this.#opening = opening;

    const [opened] = await Promise.all([opening, this.#notices.start()]);
    // It was stopped meanwhile.
    if (opened === undefined || this.#opening !== opening) return;

    this.#peers = statuses && new HistoryPeers(opened, statuses, this.#context);
    this.#history.start(opened.store, this.#peers);
  }

  /** Resolves when the node knows whether the others keep their history in the same place. */
  async meetOthers(isStarting: () => boolean): Promise<void> {
    await this.#peers?.meet(isStarting);
  }

  /** Call it before the engine stops. */
  async stop(): Promise<void> {
    this.#peers?.stop();
    await this.closeStore();
    this.#history.stop();
  }

  /** Undefined if the engine may keep the history, which it can only tell once it has started. */
  async #openEarly(): Promise<Opened | undefined> {
    const { adapter, store, outbox } = this.#context;
    const opened = await (this.opensEarly
      ? this.#openOwn(store)
      : this.#open(outbox?.historyStore, "outbox"));

    if (opened !== undefined) return opened;
    if (adapter.history === undefined) return this.#openLocal();

    // Otherwise, a laptop that names only production's engine would read and write the history of its store.
    // Most engines have no store behind them, so a failed look is no news.
    const behind = this.#behindEngine();
    if (behind !== undefined)
      await claimLook(behind.store, behind.claim, { ...this.#context, logger: silentLogger }).openStore();
    return undefined;
  }

  #behindEngine(): { readonly store: Store; readonly claim: StoreClaim } | undefined {
    const { adapter, claimIds, random, logger } = this.#context;
    const store = storesBehindEngines.get(adapter);
    if (store === undefined || claimIds === undefined) return undefined;

    return { store, claim: new StoreClaim({ store, claimIds, ids: new Ids(random), logger }) };
  }

  async #openLate(): Promise<Opened | undefined> {
    const { adapter, limits } = this.#context;
    const ofEngine = await adapter.history?.(this.#history.listener, limits);
    if (ofEngine === undefined) return this.#openLocal();

    // The early look lets the node pass if it gets no answer.
    const behind = ofEngine.isMarkedAsClaimed ? this.#behindEngine() : undefined;
    try {
      if (behind !== undefined) await checkClaimBehindEngine(behind.store, behind.claim, this.#context);
    } catch (cause) {
      await ofEngine.stop();
      throw cause;
    }
    return { store: ofEngine, name: `engine: ${adapter.engine}`, kind: "engine" };
  }

  async #openLocal(): Promise<Opened | undefined> {
    const { store, isLinkedWorker } = this.#context;
    // Fencing would not help: workers share a port, so a fenced one still gets its share of the clients.
    if (isLinkedWorker && store?.name !== "files")
      throw invalid(
        "linked workers can't share their history in memory: pass store: fileStore({ folder }), or a database",
      );

    const local = this.opensEarly ? undefined : await this.#openOwn(store);
    return local ?? this.#openOwn(memoryStore());
  }

  async #openOwn(store: Store | undefined): Promise<Opened | undefined> {
    if (store?.history === undefined) return undefined;

    const isOfEndpoint = store === this.#context.store;
    this.usesStore = isOfEndpoint;
    const { rooms, claim } = isOfEndpoint ? this.#context : {};
    const identity = (await rooms?.storeIdentity()) ?? (await identifyStore(store, claim, this.#context));
    return this.#open(store, `${store.name}: ${identity}`);
  }

  async #open(store: Store | undefined, name: string): Promise<Opened | undefined> {
    const { clock, random, logger, limits } = this.#context;
    const { publish, subscribe } = this.#notices;
    const { listener } = this.#history;

    const opened = await store?.history?.({ clock, random, logger, limits, listener, publish, subscribe });
    return opened && { store: opened, name, kind: isLocal(store) ? "local" : "database" };
  }
}
