import { SingleFlight } from "../../shared/single-flight.js";
import type { Ids, RoomContext } from "../room-context.js";
import { RESTORES_KEY } from "../storage/system-keys.js";
import { readSystemRecord, type SystemRecord, writeSystemRecord } from "../storage/system-records.js";
import type { RoomStore } from "../store.js";

/** The interval at which each node reads the record and one renews it, unless the idle period of the engine is longer. */
const PERIOD_MS = 2_000;

/** How long a node that can't judge a new epoch leaves that to the others. */
const OTHERS_MS = 6_000;

/** Writes in a row that may lose to those of the nodes. */
const CONFLICTS_MAX = 20;

/** What the store records about its own past. */
export interface Restores {
  /** When the latest restore was noticed. It only rises. 0: there was none. */
  readonly restoredAtMs: number;
  /** The epoch of the store up to which `restoredAtMs` holds. */
  readonly storeEpoch: string;
  readonly renewedAtMs: number;
  /** The patterns of the channels with `.save(…)`, for commands, which have no code. */
  readonly patterns: readonly string[];
}

export const NO_RESTORES: Restores = { restoredAtMs: 0, storeEpoch: "", renewedAtMs: 0, patterns: [] };

interface WatchingNode {
  /** See `Restores.patterns`. */
  readonly patterns: readonly string[];
  isAlone(): boolean;
  idlePeriodMs(): number;
}

/**
 * Tells a restore of the store from a crash or a failover, although each begins a new epoch. The nodes keep renewing one record. If the
 * store still has the renewal that a node saw before the new epoch, it hasn't gone back in time. See decision 35.
 */
export class RestoreWatch {
  /** As this node has last read or written it. */
  known: Restores | undefined = undefined;
  readonly #store: RoomStore;
  readonly #context: RoomContext;
  readonly #node: WatchingNode;
  readonly #looking = new SingleFlight();
  /** Both are monotonic. */
  #nextLookAtMs = Number.NEGATIVE_INFINITY;
  #undecidedSinceMs: number | undefined = undefined;

  constructor(store: RoomStore, context: RoomContext, node: WatchingNode) {
    this.#store = store;
    this.#context = context;
    this.#node = node;
  }

  /** Undefined until this node has learnt how the store has come to this epoch. */
  restoredAtMsIn(storeEpoch: string): number | undefined {
    return this.known?.storeEpoch === storeEpoch ? this.known.restoredAtMs : undefined;
  }

  /** Call it regularly. Rejects if the store fails. */
  async keep(): Promise<void> {
    if (this.#node.patterns.length > 0 && this.#context.clock.monotonic() >= this.#nextLookAtMs)
      await this.look();
  }

  /** Rejects if the store fails. */
  look(): Promise<void> {
    return this.#looking.run(() => this.#lookOnce());
  }

  get #periodMs(): number {
    return Math.max(PERIOD_MS, this.#node.idlePeriodMs());
  }

  async #lookOnce(): Promise<void> {
    const { clock, ids, logger } = this.#context;
    const { stored, storeEpoch } = await readWithEpoch(this.#store);
    const last = stored?.value ?? { ...NO_RESTORES, storeEpoch };

    const isRestored = this.#judge(last, storeEpoch);
    if (isRestored === undefined) return;

    const nowMs = Math.floor(clock.now());
    const patterns = [...new Set([...last.patterns, ...this.#node.patterns])];
    const isCurrent =
      !isRestored &&
      last.storeEpoch === storeEpoch &&
      patterns.length === last.patterns.length &&
      nowMs - last.renewedAtMs < this.#periodMs;

    const value = isCurrent ? last : { ...renewed(last, storeEpoch, nowMs, isRestored), patterns };
    // After a conflict, the next look shows what the other node has written.
    if (!isCurrent && !(await writeSystemRecord(this.#store, RESTORES_KEY, stored, { value }, ids))) return;

    this.known = value;
    this.#undecidedSinceMs = undefined;
    this.#nextLookAtMs = clock.monotonic() + this.#periodMs;

    if (isRestored)
      logger.warn("the store may have been restored, so each room compares itself with what it loads", {
        fix: "see docs/room-database.md#after-a-restore",
      });
  }

  /** Whether the store may have gone back in time since `last` was written. Undefined: another node may know. */
  #judge(last: Restores, storeEpoch: string): boolean | undefined {
    const { known } = this;
    if (known !== undefined && last.renewedAtMs < known.renewedAtMs) return true;
    if (last.storeEpoch === storeEpoch) return false;

    // A node that has missed many renewals may have missed later ones, too.
    const hasFollowed = known !== undefined && last.renewedAtMs - known.renewedAtMs <= 2 * this.#periodMs;
    if (hasFollowed) return false;

    const nowMs = this.#context.clock.monotonic();
    this.#undecidedSinceMs ??= nowMs;
    return this.#node.isAlone() || nowMs - this.#undecidedSinceMs >= OTHERS_MS ? true : undefined;
  }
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
  return { ...last, storeEpoch, renewedAtMs, restoredAtMs: isRestored ? renewedAtMs : last.restoredAtMs };
}

async function readWithEpoch(
  store: RoomStore,
): Promise<{ stored: SystemRecord<Restores> | undefined; storeEpoch: string }> {
  const { record, epoch } = await store.read(RESTORES_KEY);
  return { stored: record === undefined ? undefined : JSON.parse(record), storeEpoch: epoch };
}
