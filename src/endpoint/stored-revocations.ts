import type { EndpointAuth, RevocationStorage } from "../auth/endpoint-auth.js";
import { bucketCount } from "../auth/revocation-table.js";
import type { PubSub, Subscriber } from "../channels/delivery/pubsub.js";
import type { PubSubEvent } from "../cluster/pubsub-adapter.js";
import { commitsTopic } from "../rooms/cluster/wire.js";
import type { NodeRooms } from "../rooms/node-rooms.js";
import { LOG_MS } from "../rooms/record.js";
import { withTimeouts } from "../rooms/storage/open-store.js";
import type { StoreClaim } from "../rooms/storage/store-claim.js";
import { REVOCATIONS } from "../rooms/storage/system-keys.js";
import type { RoomStore, Store } from "../rooms/store.js";
import type { Cancel, Clock } from "../shared/clock.js";
import { isStoreRefusal, isStoreUnreachable, plainMessageOf, SimurghError } from "../shared/errors.js";
import type { Logger } from "../shared/logger.js";
import { pause } from "../shared/pause.js";
import type { Random } from "../shared/random.js";
import { settlesWithin } from "../shared/settles-within.js";
import { SingleFlight } from "../shared/single-flight.js";
import { RevocationRecords } from "./revocation-records.js";

/** How often a node looks for revocations that it has not saved. The store is asked only if there are some. */
const TICK_MS = 1_000;
/** How often a connected node reads the store. A revocation may come from a process that its engine doesn't reach. */
const READ_MS = 5_000;
/** A node that was lost counts as dead after this time. */
const LOST_MS_MAX = 86_400_000;

/** How long a node leaves a store alone that has refused it, unless a caller waits. */
const REFUSED_PAUSE_MS = 10_000;

/** Between the attempts of a reload. A connection may have broken while the node was frozen. */
const RELOAD_GAP_MS = 100;

/** The longest waits: for the store to open, for one request, for a caller of `revoke`, in a start or a reload, and in a stop. */
const OPEN_MS = 15_000;
const REQUEST_MS = 5_000;
const SAVE_MS = 10_000;
const START_MS = 3_000;
const STOP_MS = 2_000;

const ACCEPT_DATA_LOSS =
  "change the store's settings and restart the nodes, or accept the risk with rooms: { acceptDataLoss: true }";

interface StorageContext {
  readonly store: Store;
  /** Undefined: no channel has state. */
  readonly rooms: NodeRooms | undefined;
  readonly claim: StoreClaim | undefined;
  readonly acceptDataLoss: boolean;
  readonly pubsub: PubSub;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** A call of `revoke` that waits for the store. */
interface Caller {
  /** Those that are not saved yet. */
  readonly buckets: Set<number>;
  /** Without an error, the revocation is stored. */
  settle(error?: Error): void;
}

/**
 * Decides when a node syncs its revocations with the store. Every node saves all that it knows, whichever node has revoked it: that node
 * may have died first. The store is read at the start, regularly, and whenever a broadcast may have been lost.
 */
export class StoredRevocations implements RevocationStorage, Subscriber {
  hasLoaded = false;
  refusal: SimurghError | undefined = undefined;
  readonly #auth: EndpointAuth;
  readonly #context: StorageContext;
  readonly #records: RevocationRecords;
  readonly #callers = new Set<Caller>();
  readonly #round = new SingleFlight();
  readonly #cancels: Cancel[] = [];
  /** Undefined until it is needed, and on a node whose rooms have opened the store. */
  #ownStore: RoomStore | undefined = undefined;
  /** Set if the store can lose what it has confirmed, and the application hasn't accepted that. */
  #dataLossRisk: string | undefined = undefined;
  /** Whether the store may have records that this node has not read. */
  #mustLoad = true;
  /** When the latest read began, and the latest one that succeeded. Monotonic. */
  #loadedAtMs = 0;
  #completeAsOfMs = Number.NEGATIVE_INFINITY;
  #refusedAtMs = Number.NEGATIVE_INFINITY;
  /** The nodes that have gone without a word, and when. Monotonic. */
  readonly #lostNodes = new Map<string, number>();
  /** Why the latest round has failed. */
  #failure: string | undefined = undefined;
  #state: "running" | "stopping" | "stopped" = "running";

  constructor(auth: EndpointAuth, context: StorageContext) {
    this.#auth = auth;
    this.#context = context;
    this.#records = new RevocationRecords(auth, context);
  }

  async start(): Promise<void> {
    if (this.#state !== "running") return;
    const { clock, pubsub } = this.#context;

    this.#cancels.push(
      clock.every(TICK_MS, () => this.#tick()),
      pubsub.watch((event) => this.#follow(event)),
      () => pubsub.unsubscribe(commitsTopic(REVOCATIONS), this),
    );
    void pubsub.subscribe(commitsTopic(REVOCATIONS), this);

    const isInTime = await settlesWithin(clock, START_MS, this.#sync());
    if (!isInTime) this.#failed(`no answer within ${START_MS} ms`);
  }

  async reload(): Promise<void> {
    const { clock } = this.#context;
    const sinceMs = clock.monotonic();

    for (let leftMs = START_MS; leftMs > 0; leftMs = sinceMs + START_MS - clock.monotonic()) {
      this.#mustLoad = true;
      await settlesWithin(clock, leftMs, this.#sync());
      if (this.#completeAsOfMs >= sinceMs) return;

      await pause(clock, RELOAD_GAP_MS);
    }

    this.#failed(this.#failure ?? `no answer within ${START_MS} ms`);
  }

  /** A command has added revocations to the store. */
  receive(): void {
    this.#mustLoad = true;
    void this.#sync();
  }

  #follow(event: PubSubEvent): void {
    if (event.type === "node_down" || event.type === "engine_up") this.#mustLoad = true;

    if (event.type === "node_up") this.#lostNodes.delete(event.node);
    if (event.type === "node_down" && event.reason !== "left")
      this.#lostNodes.set(event.node, this.#context.clock.monotonic());
  }

  #tick(): void {
    const { clock, pubsub } = this.#context;
    const nowMs = clock.monotonic();
    for (const [node, sinceMs] of this.#lostNodes)
      if (nowMs > sinceMs + LOST_MS_MAX) this.#lostNodes.delete(node);

    // A lost node may be cut off, and still revoke tokens. A node of the mesh that is alone may have started behind a partition.
    const mayBeApart = this.#lostNodes.size > 0 || (pubsub.engine === "mesh" && pubsub.nodes().length === 0);
    // A metered store counts each bucket as a request.
    const idleMs = pubsub.idlePeriodMs * (mayBeApart ? 1 : bucketCount);
    if (!pubsub.healthy || nowMs >= this.#loadedAtMs + Math.max(READ_MS, idleMs)) this.#mustLoad = true;

    if (this.#callers.size > 0 || nowMs >= this.#refusedAtMs + REFUSED_PAUSE_MS) void this.#sync();
  }

  save(buckets: readonly number[]): Promise<void> {
    // No round would ever settle this caller.
    if (this.#state === "stopped") return Promise.reject(this.#notStored());

    const saved = new Promise<void>((resolve, reject) => {
      const caller = {
        buckets: new Set(buckets),
        settle: (error?: Error): void => {
          this.#callers.delete(caller);
          cancel();
          if (error === undefined) resolve();
          else reject(error);
        },
      };
      const cancel = this.#context.clock.after(SAVE_MS, () => caller.settle(this.#notStored()));
      this.#callers.add(caller);
    });
    void this.#sync();
    return saved;
  }

  async stop(): Promise<void> {
    if (this.#state !== "running") return;
    this.#state = "stopping";
    for (const cancel of this.#cancels.splice(0)) cancel();

    const { clock, logger } = this.#context;
    if (this.#hasUnsaved)
      await settlesWithin(
        clock,
        STOP_MS,
        this.#sync().then(() => this.#sync()),
      );
    if (this.#hasUnsaved)
      logger.warn("stopped with revocations that are not stored", {
        reason: this.#failure,
        fix: "if no other node is running, repeat your recent revocations once the store is back",
      });

    this.#state = "stopped";
    for (const caller of [...this.#callers]) caller.settle(this.#notStored());
    await this.#close(this.#ownStore);
  }

  get #hasUnsaved(): boolean {
    return this.#callers.size > 0 || this.#records.unsavedBuckets().length > 0;
  }

  /** Never rejects. */
  async #sync(): Promise<void> {
    if (!this.#mustLoad && !this.#hasUnsaved) return;

    try {
      // A caller that arrives during a round needs the next one.
      do await this.#round.run(() => this.#syncOnce());
      while (this.#callers.size > 0);
      this.#succeeded();
    } catch (cause) {
      this.#failed(plainMessageOf(cause));
    }
  }

  async #syncOnce(): Promise<void> {
    if (this.#state === "stopped") return;

    const store = this.#context.rooms?.served?.host.store ?? this.#ownStore ?? (await this.#openOwnStore());
    if (this.#mustLoad) await this.#load(store);

    const callers = [...this.#callers];
    const buckets = new Set([
      ...this.#records.unsavedBuckets(),
      ...callers.flatMap((caller) => [...caller.buckets]),
    ]);
    await allSettled(buckets, async (bucket) => {
      await this.#records.save(store, bucket);
      for (const caller of callers)
        if (caller.buckets.delete(bucket) && caller.buckets.size === 0) caller.settle(this.#notDurable());
    });
  }

  /** It writes nothing, so that a store that is full or read-only doesn't keep the node from admitting tokens. */
  async #load(store: RoomStore): Promise<void> {
    this.#mustLoad = false;
    this.#loadedAtMs = this.#context.clock.monotonic();
    try {
      await allSettled(await this.#records.changedBuckets(store), (bucket) =>
        this.#records.load(store, bucket),
      );
    } catch (cause) {
      this.#mustLoad = true;
      throw isStoreRefusal(cause) ? this.#refused(cause) : cause;
    }
    this.hasLoaded = true;
    this.#completeAsOfMs = this.#loadedAtMs;
    this.refusal = undefined;
  }

  async #openOwnStore(): Promise<RoomStore> {
    const { acceptDataLoss, clock, logger } = this.#context;
    const opening = this.#connect();

    if (!(await settlesWithin(clock, OPEN_MS, opening)) || this.#state === "stopped") {
      // A failure that comes this late is no news.
      opening.then((late) => this.#close(late)).catch(() => {});
      throw new Error(`no answer within ${OPEN_MS} ms`);
    }

    const opened = await opening;
    this.#dataLossRisk = acceptDataLoss ? undefined : opened.dataLossRisk;
    if (this.#dataLossRisk !== undefined)
      logger.warn("store can lose revocations, so revokeAndWait rejects", {
        reason: this.#dataLossRisk,
        fix: ACCEPT_DATA_LOSS,
      });

    this.#ownStore = withTimeouts(opened, clock, REQUEST_MS);
    return this.#ownStore;
  }

  async #connect(): Promise<RoomStore> {
    const { store, claim, clock, logger } = this.#context;

    let opened: RoomStore | undefined;
    try {
      opened = await store.rooms({ clock, logger, logMs: LOG_MS });
      await claim?.join(withTimeouts(opened, clock, REQUEST_MS));
      return opened;
    } catch (cause) {
      await this.#close(opened);
      throw isStoreUnreachable(cause) ? cause : this.#refused(cause);
    }
  }

  /** Returns the cause. */
  #refused(cause: unknown): unknown {
    const message = `a node that accepts tokens keeps its revocations in the store: ${plainMessageOf(cause)}`;
    this.refusal = new SimurghError("store_unusable", message, { cause });
    this.#refusedAtMs = this.#context.clock.monotonic();
    return cause;
  }

  async #close(store: RoomStore | undefined): Promise<void> {
    await store?.close().catch((cause: unknown) => {
      this.#context.logger.warn("store of the revocations not closed", { error: String(cause) });
    });
  }

  #succeeded(): void {
    if (this.#failure !== undefined)
      this.#context.logger.info("revocations are in sync with the store again");
    this.#failure = undefined;
  }

  /** Logs a failure once, until its reason changes. */
  #failed(reason: string): void {
    if (this.#state === "stopped" || reason === this.#failure) return;
    this.#failure = reason;

    const { store, logger } = this.#context;
    const message = this.#auth.admitsTokens()
      ? "revocations are not in sync with the store"
      : "stored revocations cannot be read, so tokens get 503";
    logger.warn(message, { store: store.name, reason, fix: "check the store; the node keeps trying" });
  }

  #notDurable(): SimurghError | undefined {
    if (this.#dataLossRisk === undefined) return undefined;

    const message = `the revocation is in effect, but a restart of the store and all nodes can undo it: ${this.#dataLossRisk}`;
    return new SimurghError("store_unusable", `${message}. To fix this, ${ACCEPT_DATA_LOSS}`);
  }

  #notStored(): SimurghError {
    const reason = this.#failure ?? "the store has not answered";
    const message = `the revocation is in effect, but until a node has stored it, a restart of all nodes undoes it: ${reason}`;
    return new SimurghError("revocation_not_stored", message);
  }
}

/** Works on all buckets at once. Rejects with the first failure, but only when all are done. */
async function allSettled(
  buckets: Iterable<number>,
  work: (bucket: number) => Promise<unknown>,
): Promise<void> {
  const results = await Promise.allSettled([...buckets].map(work));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}
