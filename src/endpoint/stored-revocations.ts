import type { EndpointAuth, RevocationStorage } from "../auth/endpoint-auth.js";
import type { PubSub } from "../channels/delivery/pubsub.js";
import type { NodeHistory } from "../history/node-history.js";
import type { NodeRooms } from "../rooms/node-rooms.js";
import { LOG_MS } from "../rooms/record.js";
import { withTimeouts } from "../rooms/storage/open-store.js";
import type { RoomStore, Store } from "../rooms/store.js";
import type { Cancel, Clock } from "../shared/clock.js";
import { isStoreUnreachable, plainMessageOf, SimurghError } from "../shared/errors.js";
import type { Logger } from "../shared/logger.js";
import type { Random } from "../shared/random.js";
import { settlesWithin } from "../shared/settles-within.js";
import { SingleFlight } from "../shared/single-flight.js";
import { RevocationRecords } from "./revocation-records.js";

/** How often a node looks for revocations that it has not saved. The store is asked only if there are some. */
const TICK_MS = 1_000;
/** A store that refuses to open so many times in a row counts as unusable. It is then tried once a minute, and for each caller. */
const REFUSALS_MAX = 3;
const UNUSABLE_PAUSE_MS = 60_000;

/** The longest waits: for the store to open, for one request, for a caller of `revoke`, in a start, and in a stop. */
const OPEN_MS = 15_000;
const REQUEST_MS = 5_000;
const SAVE_MS = 10_000;
const START_MS = 3_000;
const STOP_MS = 2_000;

interface StorageContext {
  readonly store: Store;
  /** Undefined: no channel has state. */
  readonly rooms: NodeRooms | undefined;
  readonly pubsub: PubSub<NodeHistory>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** A call of `revoke` that waits for the store. */
interface Caller {
  readonly bucket: number;
  /** Without an error, the revocation is stored. */
  settle(error?: Error): void;
}

/**
 * Decides when a node syncs its revocations with the store. Every node saves all that it knows, whichever node has revoked it: that node
 * may have died first. The store is read at the start, and whenever a broadcast may have been lost.
 */
export class StoredRevocations implements RevocationStorage {
  readonly #context: StorageContext;
  readonly #records: RevocationRecords;
  readonly #callers = new Set<Caller>();
  readonly #round = new SingleFlight();
  readonly #cancels: Cancel[] = [];
  /** Undefined until it is needed, and on a node whose rooms have opened the store. */
  #ownStore: RoomStore | undefined = undefined;
  /** Whether the store may have records that this node has not read. */
  #mustLoad = true;
  #hasLoaded = false;
  /** How often in a row the store has refused to open, and when it last did. Monotonic. */
  #refusals = { count: 0, atMs: 0 };
  /** Why the latest round has failed. */
  #failure: { readonly reason: string; readonly admitsTokens: boolean } | undefined = undefined;
  #state: "running" | "stopping" | "stopped" = "running";

  constructor(auth: EndpointAuth, context: StorageContext) {
    this.#context = context;
    this.#records = new RevocationRecords(auth, context);
  }

  /** A node that needs its store for nothing else must not depend on it. The same holds for a store that can keep only history. */
  get admitsTokens(): boolean {
    const { rooms, pubsub } = this.#context;
    const needsStore = rooms !== undefined || pubsub.history?.isInStore === true;
    return this.#hasLoaded || !needsStore || this.#isUnusable;
  }

  get #isUnusable(): boolean {
    return this.#refusals.count >= REFUSALS_MAX;
  }

  async start(): Promise<void> {
    if (this.#state !== "running") return;
    const { clock, pubsub } = this.#context;

    this.#cancels.push(
      clock.every(TICK_MS, () => void this.#sync()),
      pubsub.watch(({ type }) => {
        if (type === "node_down" || type === "engine_up") this.#mustLoad = true;
      }),
    );

    const isInTime = await settlesWithin(clock, START_MS, this.#sync());
    if (!isInTime) this.#failed(`no answer within ${START_MS} ms`);
  }

  save(bucket: number): Promise<void> {
    const saved = new Promise<void>((resolve, reject) => {
      const caller = {
        bucket,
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
        reason: this.#failure?.reason,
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
    if (!this.#hasWork) return;

    try {
      // A caller that arrives during a round needs the next one.
      do await this.#round.run(() => this.#syncOnce());
      while (this.#callers.size > 0);
      this.#succeeded();
    } catch (cause) {
      this.#failed(plainMessageOf(cause));
    }
  }

  get #hasWork(): boolean {
    const isUrgent = this.#callers.size > 0 || this.#state === "stopping";
    const isPaused =
      this.#isUnusable && this.#context.clock.monotonic() < this.#refusals.atMs + UNUSABLE_PAUSE_MS;
    return (isUrgent || !isPaused) && (this.#mustLoad || this.#hasUnsaved);
  }

  async #syncOnce(): Promise<void> {
    if (this.#state === "stopped") return;

    const store = this.#context.rooms?.served?.host.store ?? this.#ownStore ?? (await this.#openOwnStore());
    if (this.#mustLoad) await this.#load(store);

    const callers = [...this.#callers];
    const buckets = new Set([...this.#records.unsavedBuckets(), ...callers.map(({ bucket }) => bucket)]);
    await allSettled(buckets, async (bucket) => {
      await this.#records.save(store, bucket);
      for (const caller of callers) if (caller.bucket === bucket) caller.settle();
    });
  }

  /** It writes nothing, so that a store that is full or read-only doesn't keep the node from admitting tokens. */
  async #load(store: RoomStore): Promise<void> {
    this.#mustLoad = false;
    try {
      await allSettled(await this.#records.changedBuckets(store), (bucket) =>
        this.#records.load(store, bucket),
      );
    } catch (cause) {
      this.#mustLoad = true;
      throw cause;
    }
    this.#hasLoaded = true;
  }

  async #openOwnStore(): Promise<RoomStore> {
    const { clock, logger } = this.#context;
    const opening = this.#connect();

    if (!(await settlesWithin(clock, OPEN_MS, opening)) || this.#state === "stopped") {
      // A failure that comes this late is no news.
      opening.then((late) => this.#close(late)).catch(() => {});
      throw new Error(`no answer within ${OPEN_MS} ms`);
    }

    const opened = await opening;
    const { dataLossRisk } = opened;
    if (dataLossRisk !== undefined) logger.warn("store can lose revocations", { reason: dataLossRisk });

    this.#ownStore = withTimeouts(opened, clock, REQUEST_MS);
    return this.#ownStore;
  }

  async #connect(): Promise<RoomStore> {
    const { store, clock, logger } = this.#context;

    try {
      const opened = await store.rooms({ clock, logger, logMs: LOG_MS });
      this.#refusals.count = 0;
      return opened;
    } catch (cause) {
      if (!isStoreUnreachable(cause))
        this.#refusals = { count: this.#refusals.count + 1, atMs: clock.monotonic() };
      throw cause;
    }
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

  /** Logs a failure once, until its reason or its effect changes. */
  #failed(reason: string): void {
    const { admitsTokens } = this;
    const isKnown = reason === this.#failure?.reason && admitsTokens === this.#failure.admitsTokens;
    if (this.#state === "stopped" || isKnown) return;
    this.#failure = { reason, admitsTokens };

    const { store, logger } = this.#context;
    if (this.#hasLoaded) {
      logger.warn("revocations are not in sync with the store", {
        store: store.name,
        reason,
        fix: "check the store; the node keeps trying",
      });
      return;
    }

    const effect = admitsTokens ? "tokens that were revoked earlier may be admitted" : "tokens get 503";
    logger.warn("stored revocations cannot be read", {
      store: store.name,
      reason: `${reason}; ${effect}`,
      fix: "check the store; the node keeps trying",
    });
  }

  #notStored(): SimurghError {
    const reason = this.#failure?.reason ?? "the store has not answered";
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
