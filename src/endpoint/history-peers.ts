import type { PubSub } from "../channels/delivery/pubsub.js";
import type { NodeStatuses } from "../cluster/node-statuses.js";
import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";
import { RELEASE } from "../cluster/releases.js";
import { type HistoryStatus, readStatus, STATUS_TOPIC } from "../cluster/status-message.js";
import { StoreConflict, type StoreUser } from "../cluster/store-conflict.js";
import type { HistoryCluster } from "../history/node-history.js";
import type { Cancel, Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import { pauseWhile } from "../shared/pause.js";

/** A broker lists no nodes, so a start waits this long for the answers to its first status. */
const ANSWER_MS = 250;

/** How often a node looks for nodes that have vanished. */
const CHECK_MS = 5_000;

/** Stand for the places of the previous release, whose nodes don't name them. They can't be fenced, so they always count as older. */
const OWN_REPLICATION = "the nodes of the previous release";
const UNNAMED_DATABASE = "the database of the previous release";

/** In this order, a new store gets the revocations, because even a fenced node copies them. */
const SWITCH =
  "give the new nodes a shared store, start them beside the old ones, and then stop all old ones";

const FIXES = {
  store: `give all nodes the same store: --store files on one machine, or --store postgres on several. To change the store of an application without rooms, ${SWITCH}`,
  release: `${SWITCH}. For a rolling deploy instead, add a database as the store before you upgrade`,
};

/** Where a node keeps its history. */
export interface HistoryPlace {
  /** Equal on nodes that share it. */
  readonly name: string;
  readonly kind: "database" | "engine" | "local";
}

interface Context {
  readonly pubsub: PubSub;
  readonly adapter: PubSubAdapter;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly keeps: string;
  onFenced(): void;
  onUnfenced(): void;
}

type Status = NonNullable<ReturnType<typeof readStatus>>;

/** Learns from the statuses of the other nodes where they keep their history, and of which events. */
export class HistoryPeers implements HistoryCluster {
  readonly #place: HistoryPlace;
  readonly #statuses: NodeStatuses;
  readonly #context: Context;
  readonly #conflict: StoreConflict;
  /** The latest status of each linked node. */
  readonly #heard = new Map<string, Status>();
  readonly #cancels: Cancel[];
  /** Whether the cluster's history is known to be in a store. */
  #isInStore = false;
  #wasFenced = false;

  constructor(place: HistoryPlace, statuses: NodeStatuses, context: Context) {
    const { pubsub, clock, logger } = context;
    this.#place = place;
    this.#statuses = statuses;
    this.#context = context;

    this.#conflict = new StoreConflict(place.name, clock, {
      onRival: (rival, isOlder) => this.#report(rival, isOlder),
      onUnfenced: () => {
        this.#wasFenced = false;
        logger.warn("no older node keeps the history elsewhere any more", { store: place.name });
        context.onUnfenced();
      },
    });

    this.#cancels = [
      pubsub.listen(STATUS_TOPIC, ({ payload }) => this.#hear(readStatus(payload))),
      pubsub.watch((event) => {
        if (event.type === "node_down") this.#onDown(event.node, event.reason);
        if (event.type === "node_up") this.#hear(this.#heard.get(event.node));
      }),
      clock.every(CHECK_MS, () => this.#forgetVanished()),
    ];
  }

  get status(): HistoryStatus {
    return { store: this.#place.name, storeAges: this.#conflict.ages, keeps: this.#context.keeps };
  }

  get isFenced(): boolean {
    return this.#conflict.isFenced;
  }

  hasOtherPlace(node: string): boolean {
    return this.#conflict.hasOtherStore(node);
  }

  get readsTopicsOfPositions(): boolean {
    return [...this.#heard.values()].every(
      ({ release = 0, storesHistory }) =>
        release >= RELEASE || (!storesHistory && this.#place.kind !== "engine"),
    );
  }

  needsCopies(node = ""): boolean {
    const status = this.#heard.get(node);
    if (status?.history?.keeps === this.#context.keeps) return false;
    if (this.#context.adapter.engine !== "redis" || this.#place.kind === "engine") return true;

    // Redis gives a copy to every node, and one of the previous release would deliver it beside the original from its store.
    return status !== undefined && ![...this.#heard.values()].some(isEarlierInStore);
  }

  /** Resolves when the linked nodes have answered, or have had the time for it. */
  async meet(isStarting: () => boolean): Promise<void> {
    const { pubsub, adapter, clock } = this.#context;
    const isBroker = pubsub.engine !== "mesh" && pubsub.engine !== "local";
    const answeredAtMs = clock.monotonic() + (isBroker ? ANSWER_MS : 0);

    const isUnknown = (status: Status) =>
      mayReplicate(status) && adapter.replicates?.(status.name) === undefined;
    // A broker doesn't report the stop of a node that it hasn't listed yet, so the fence would outlast that node.
    const mayMissStop = () =>
      this.isFenced && [...this.#heard.keys()].some((node) => !pubsub.nodes().includes(node));
    const isWaiting = () =>
      mayMissStop() ||
      clock.monotonic() < answeredAtMs ||
      pubsub.nodes().some((node) => !this.#heard.has(node)) ||
      [...this.#heard.values()].some(isUnknown);

    this.#statuses.publish();
    await pauseWhile(clock, this.#statuses.heardWithinMs, () => isStarting() && isWaiting());
  }

  stop(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
  }

  #hear(status: Status | undefined): void {
    if (status === undefined || status.name === this.#context.pubsub.nodeName) return;

    const { name: node, history } = status;
    this.#heard.set(node, status);
    this.#isInStore ||= status.storesHistory && status.stage === "ready";

    const earlierPlace = this.#otherPlaceOf(status);
    if (history !== undefined) this.#conflict.hear({ node, ...history });
    else if (earlierPlace === undefined) this.#conflict.forget(node);
    else this.#conflict.hear({ node, store: earlierPlace, storeAges: { [earlierPlace]: Infinity } });

    if (!this.isFenced || this.#wasFenced) return;
    this.#wasFenced = true;
    this.#context.onFenced();
  }

  /**
   * For a node of the previous release. With Redis as the engine, it doesn't say whether it has history at all, so it counts unless a ready
   * node has shown that the history is in a store.
   */
  #otherPlaceOf(status: Status): string | undefined {
    const { adapter } = this.#context;
    const { kind } = this.#place;
    if (isEarlierInStore(status)) return kind === "database" ? undefined : UNNAMED_DATABASE;
    if (!mayReplicate(status)) return undefined;

    const mayUseRedis = adapter.engine === "redis" && kind !== "engine" && !this.#isInStore;
    return mayUseRedis || adapter.replicates?.(status.name) ? OWN_REPLICATION : undefined;
  }

  #onDown(node: string, reason: string): void {
    this.#heard.delete(node);
    if (reason === "left") this.#conflict.forget(node);
  }

  #forgetVanished(): void {
    const running = this.#statuses.all().map(({ name }) => name);

    for (const node of this.#heard.keys()) if (!running.includes(node)) this.#heard.delete(node);
    this.#conflict.forgetVanished([...running, ...this.#context.pubsub.nodes()]);
  }

  #report({ node, store }: StoreUser, isOlder: boolean): void {
    const message = isOlder
      ? "nodes keep the history in different places, so this newer node is not ready"
      : "nodes keep the history in different places, so the newer peer is not ready";
    const fix = store === OWN_REPLICATION ? FIXES.release : FIXES.store;

    this.#context.logger.error(message, { store: this.#place.name, peer: node, peerStore: store, fix });
  }
}

function isEarlierInStore({ release = 0, storesHistory }: Status): boolean {
  return release < RELEASE && storesHistory;
}

function mayReplicate({ release = 0, storesHistory }: Status): boolean {
  return release < RELEASE && !storesHistory;
}
