import type { PubSub } from "../../channels/delivery/pubsub.js";
import { SingleFlight } from "../../shared/single-flight.js";
import type { Ids, RoomContext } from "../room-context.js";
import { RESTORES_KEY } from "../storage/system-keys.js";
import { readSystemRecord, type SystemRecord, writeSystemRecord } from "../storage/system-records.js";
import type { RoomStore } from "../store.js";

const TOPIC = "phx_restores";

/** The interval at which each node reads the record, unless the engine's idle period is longer. Saves renew it as often. */
const PERIOD_MS = 2_000;

/** How old a look can be for a save to rely on it. The changes that the save writes have waited as long. */
const LOOK_AGE_MS_MAX = 1_000;

/** How long a node that can't judge a new epoch leaves that to the others. */
const OTHERS_MS = 6_000;

/** Writes in a row that may lose to those of other nodes. */
const CONFLICTS_MAX = 20;

/** What the store records about its own past. */
export interface Restores {
  /** When the latest restore was noticed. It only rises. 0: there was none. */
  readonly restoredAtMs: number;
  /** The epoch of the store up to which `restoredAtMs` holds. */
  readonly storeEpoch: string;
  readonly renewedAtMs: number;
  /** The last renewal that the store has kept from its previous epoch. */
  readonly keptUntilMs: number;
  /** The patterns of the channels with `.save(…)`, for commands, which have no code. */
  readonly patterns: readonly string[];
}

export const NO_RESTORES: Restores = {
  restoredAtMs: 0,
  storeEpoch: "",
  renewedAtMs: 0,
  keptUntilMs: 0,
  patterns: [],
};

interface Announcement {
  readonly store: string;
  /** Undefined: the sender can't judge a new epoch, and asks the others to look. */
  readonly written: Restores | undefined;
}

interface WatchingNode {
  /** See `Restores.patterns`. */
  readonly patterns: readonly string[];
  readonly pubsub: PubSub;
  isAlone(): boolean;
}

/**
 * Tells a restore of the store from a crash or a failover, although each begins a new epoch. The nodes renew one record before
 * they save. If the store still has the last renewal that they saw, it has forgotten no save. See decision 35.
 */
export class RestoreWatch {
  /** The latest that this node has read, written or heard of. */
  known: Restores | undefined = undefined;
  readonly #store: RoomStore;
  readonly #context: RoomContext;
  readonly #node: WatchingNode;
  readonly #looking = new SingleFlight();
  /** When the look began that has set `known`. Monotonic, like the next time. */
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  #undecidedSinceMs: number | undefined = undefined;
  /** Up to when this node knows of all renewals, by the store's clock. */
  #knownAtMs = 0;
  /** The next look renews a record that is older than this. */
  #renewalNeededMs = 0;

  constructor(store: RoomStore, context: RoomContext, node: WatchingNode) {
    this.#store = store;
    this.#context = context;
    this.#node = node;
  }

  async start(): Promise<void> {
    if (this.#node.patterns.length > 0) await this.#node.pubsub.subscribe(TOPIC, this);
  }

  stop(): void {
    this.#node.pubsub.unsubscribe(TOPIC, this);
  }

  /** Without these messages, a node might not read a renewal before the next epoch, as during an idle period. */
  receive({ payload }: { readonly payload: unknown }): void {
    // Only nodes can publish on this topic.
    const { store, written } = payload as Announcement;
    if (store !== this.#store.identity) return;

    if (written === undefined) this.#lookedAtMs = Number.NEGATIVE_INFINITY;
    else this.#learn(written);
  }

  #learn(written: Restores): void {
    const { restoredAtMs, renewedAtMs } = this.known ?? NO_RESTORES;
    if (written.restoredAtMs < restoredAtMs || written.renewedAtMs <= renewedAtMs) return;

    // Its writer may have missed a restore. What this node knows is then the only evidence, so it looks for itself.
    if (hasLostRenewal(this.known, written)) {
      this.#lookedAtMs = Number.NEGATIVE_INFINITY;
      return;
    }

    this.known = written;
    this.#knownAtMs = Math.max(this.#knownAtMs, written.renewedAtMs);
  }

  #announce(written: Restores | undefined): void {
    const announcement: Announcement = { store: this.#store.identity, written };
    this.#node.pubsub.sendToOthers(TOPIC, "restores", announcement);
  }

  /** Undefined until this node has learnt how the store has come to this epoch. */
  restoredAtMsIn(storeEpoch: string): number | undefined {
    return this.known?.storeEpoch === storeEpoch ? this.known.restoredAtMs : undefined;
  }

  /** Call it regularly. Rejects if the store fails. */
  async keep(): Promise<void> {
    const periodMs = Math.max(PERIOD_MS, this.#node.pubsub.idlePeriodMs);
    const isDue = this.#context.clock.monotonic() >= this.#lookedAtMs + periodMs;
    if (this.#node.patterns.length > 0 && isDue) await this.look();
  }

  /** Call it before each save. Resolves with the time of the latest restore. Rejects if that is unknown, or the store fails. */
  async confirm(): Promise<number> {
    const { clock } = this.#context;
    const lookNeededMs = clock.monotonic() - LOOK_AGE_MS_MAX;
    const renewalNeededMs = Math.floor(clock.now()) - PERIOD_MS;
    this.#renewalNeededMs = renewalNeededMs;

    for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
      const { known } = this;
      if (known !== undefined && known.renewedAtMs >= renewalNeededMs && this.#lookedAtMs >= lookNeededMs)
        return known.restoredAtMs;

      await this.look();
    }
    throw new Error("this node can't tell yet whether the store was restored");
  }

  /** Rejects if the store fails. */
  look(): Promise<void> {
    return this.#looking.run(() => this.#lookOnce());
  }

  async #lookOnce(): Promise<void> {
    const { clock, ids, logger } = this.#context;
    const [beganAtMs, nowMs] = [clock.monotonic(), Math.floor(clock.now())];
    // A renewal that is announced during the read may be missing from it.
    const { known } = this;
    const { stored, storeEpoch } = await readWithEpoch(this.#store);
    const last = stored?.value ?? { ...NO_RESTORES, storeEpoch };

    const isRestored = this.#judge(known, last, storeEpoch);
    if (isRestored === undefined) return this.#announce(undefined);

    const patterns = [...new Set([...last.patterns, ...this.#node.patterns])];
    const isCurrent =
      !isRestored &&
      last.storeEpoch === storeEpoch &&
      patterns.length === last.patterns.length &&
      last.renewedAtMs >= this.#renewalNeededMs;

    const value = isCurrent ? last : { ...renewed(last, storeEpoch, nowMs, isRestored), patterns };
    // After a conflict, the next look shows what the other node has written.
    if (!isCurrent && !(await writeSystemRecord(this.#store, RESTORES_KEY, stored, { value }, ids))) return;

    const heard = this.known === known ? undefined : this.known;
    this.known = value;
    this.#lookedAtMs = beganAtMs;
    this.#knownAtMs = nowMs;
    this.#undecidedSinceMs = undefined;

    if (heard !== undefined) this.#learn(heard);
    if (!isCurrent) this.#announce(value);

    if (isRestored)
      logger.warn("the store may have been restored, so each room compares itself with what it loads", {
        fix: "see docs/room-database.md#after-a-restore",
      });
  }

  /** Whether the store may have gone back in time, and `last` doesn't say so yet. Undefined: another node may know. */
  #judge(known: Restores | undefined, last: Restores, storeEpoch: string): boolean | undefined {
    if (hasLostRenewal(known, last)) return true;
    if (last.storeEpoch === storeEpoch) return false;

    // A node that has missed many renewals may have missed later ones, too.
    if (known !== undefined && last.renewedAtMs - this.#knownAtMs <= 2 * PERIOD_MS) return false;

    const nowMs = this.#context.clock.monotonic();
    this.#undecidedSinceMs ??= nowMs;
    return this.#node.isAlone() || nowMs - this.#undecidedSinceMs >= OTHERS_MS ? true : undefined;
  }
}

/** Whether `record` lacks a renewal that a node has seen, and reports no restore for that. */
function hasLostRenewal(known: Restores | undefined, record: Restores): boolean {
  if (known === undefined || record.restoredAtMs > known.restoredAtMs) return false;

  // Another node may have renewed the record in the new epoch, and known less.
  const keptMs = record.storeEpoch === known.storeEpoch ? record.renewedAtMs : record.keptUntilMs;
  return keptMs < known.renewedAtMs;
}

export async function readRestores(store: RoomStore): Promise<Restores> {
  return (await readSystemRecord<Restores>(store, RESTORES_KEY))?.value ?? NO_RESTORES;
}

/** For an operator who says that the store was restored. Call it after the new epoch has begun. */
export async function recordRestore(store: RoomStore, nowMs: number, ids: Ids): Promise<void> {
  for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
    const { stored, storeEpoch } = await readWithEpoch(store);
    const value = renewed(stored?.value ?? NO_RESTORES, storeEpoch, nowMs, true);
    if (await writeSystemRecord(store, RESTORES_KEY, stored, { value }, ids)) return;
  }
  throw new Error(`the nodes keep changing ${RESTORES_KEY}`);
}

/** Both times rise, even if the clock has gone back. */
function renewed(last: Restores, storeEpoch: string, nowMs: number, isRestored: boolean): Restores {
  const renewedAtMs = Math.max(nowMs, last.renewedAtMs + 1);
  const keptUntilMs = last.storeEpoch === storeEpoch ? last.keptUntilMs : last.renewedAtMs;
  const restoredAtMs = isRestored ? renewedAtMs : last.restoredAtMs;
  return { ...last, storeEpoch, renewedAtMs, keptUntilMs, restoredAtMs };
}

async function readWithEpoch(
  store: RoomStore,
): Promise<{ stored: SystemRecord<Restores> | undefined; storeEpoch: string }> {
  const { record, epoch } = await store.read(RESTORES_KEY);
  return { stored: record === undefined ? undefined : JSON.parse(record), storeEpoch: epoch };
}
