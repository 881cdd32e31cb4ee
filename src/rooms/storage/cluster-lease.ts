import { matches } from "../../channels/routes.js";
import { SingleFlight } from "../../shared/single-flight.js";
import type { RoomContext } from "../room-context.js";
import type { RoomStore } from "../store.js";
import { migrateStore } from "./store-format.js";
import { CLUSTER_LEASE_KEY } from "./system-keys.js";
import { readSystemRecord, type SystemRecord, writeSystemRecord } from "./system-records.js";

/** The interval at which one node of the cluster renews the lease, unless the idle period of the engine is longer. */
const PERIOD_MS = 10_000;

/** A secondary cluster takes the lease when it has seen no renewal for this many periods. */
const SILENT_PERIODS = 3;

/** The interval at which a secondary cluster reads the lease. */
const LOOK_MS = 1_000;

/** How long a new node waits before it reports that its cluster is secondary. It may not have heard its own cluster yet. */
const REPORT_AFTER_MS = 2_000;

/** The longest overlap of two releases. A secondary cluster that has waited longer leaves the primary time for a restart. */
const DEPLOY_MS = 120_000;

/** How long after a takeover the former primary cluster can start again and get the lease back. */
const RETURN_MS = 300_000;

const FIX =
  "give each cluster its own store or --prefix, and all nodes of one cluster the same SIMURGH_SECRET";

interface Lease {
  /** The cluster id of the node that has renewed the lease. Existing stores have the field under this name. */
  readonly mark: string;
  /** The identity of the store. In a copy, such as a restored backup, the lease is void. */
  readonly store: string;
  readonly node: string;
  /** The patterns of the channels with state. Another application may keep other rooms in the same store. */
  readonly patterns: readonly string[];
  readonly renewedAtMs: number;
  readonly periodMs: number;
  readonly isReleased?: boolean;
  /** A node of a secondary cluster, for the log. Existing stores have the field under this name. */
  readonly guest?: string;
  /** The cluster from which a secondary cluster has taken the lease. */
  readonly earlier?: { readonly mark: string; readonly untilMs: number } | undefined;
}

interface Secondary {
  readonly kind: "secondary";
  readonly lease: Lease;
  /** For how long the store has answered without a renewal. */
  silentMs: number;
  /** This time and the two below are monotonic. */
  readonly sinceMs: number;
  readonly lookedAtMs: number;
  reportedAtMs: number | undefined;
}

export interface LeaseUser {
  readonly node: string;
  readonly patterns: readonly string[];
  /** Undefined if no other cluster can reach the store. */
  readonly clusterIds:
    | {
        readonly own: string;
        readonly hasOthers: boolean;
        has(clusterId: string): boolean;
        ofLease: string | undefined;
      }
    | undefined;
  idlePeriodMs(): number;
}

/**
 * Which cluster runs the timers, tasks and migrations in a store. That is the primary cluster, and any other is secondary. See decision 24.
 */
export class ClusterLease {
  readonly #store: RoomStore;
  readonly #context: RoomContext;
  readonly #user: LeaseUser;
  #role: { readonly kind: "unknown" | "primary" } | Secondary;
  /** When the store first answered, by its clock. */
  #startedAtMs: number | undefined = undefined;
  /** Monotonic. */
  #nextLookAtMs = Number.NEGATIVE_INFINITY;
  #isStoreMigrated = false;
  readonly #looking = new SingleFlight();

  constructor(store: RoomStore, context: RoomContext, user: LeaseUser) {
    this.#store = store;
    this.#context = context;
    this.#user = user;
    this.#role = { kind: user.clusterIds === undefined ? "primary" : "unknown" };
  }

  /** Whether this node must leave the due work and the migrations of a channel to another cluster. */
  isSecondaryFor(pattern: string): boolean {
    const role = this.#role;
    if (role.kind !== "secondary") return role.kind === "unknown";

    return role.lease.patterns.some((other) => overlap(pattern, other));
  }

  get isPrimary(): boolean {
    return this.#role.kind === "primary";
  }

  get #sharesRooms(): boolean {
    return this.#user.patterns.some((pattern) => this.isSecondaryFor(pattern));
  }

  /** Call it regularly. Rejects if the store fails. */
  async keep(): Promise<void> {
    const { clusterIds } = this.#user;
    const isTime = this.#context.clock.monotonic() >= this.#nextLookAtMs;
    if (clusterIds === undefined || this.#looking.current !== undefined || !isTime) return;

    try {
      await this.#looking.run(() => this.#keepOnce(clusterIds));
    } catch (cause) {
      // The primary cluster may be unable to write, too.
      if (this.#role.kind === "secondary") this.#role.silentMs = 0;
      throw cause;
    }
  }

  /** Lets the next cluster begin at once. `isLastNode` is asked late, because other nodes may be stopping at the same moment. */
  async release(isLastNode: () => boolean): Promise<void> {
    const { clusterIds } = this.#user;
    if (clusterIds === undefined) return;

    // `keep` already reports a failed look.
    await this.#looking.current?.catch(() => {});
    // A secondary cluster may write in between.
    for (let attempt = 0; attempt < 2 && this.#role.kind === "primary"; attempt++) {
      const stored = await readSystemRecord<Lease>(this.#store, CLUSTER_LEASE_KEY);
      if (stored === undefined || !clusterIds.has(stored.value.mark) || !isLastNode()) return;
      if (await this.#write(stored, { ...stored.value, isReleased: true })) return;
    }
  }

  async #keepOnce(clusterIds: NonNullable<LeaseUser["clusterIds"]>): Promise<void> {
    const { claim, clock } = this.#context;

    await claim?.look(this.#store, clusterIds.hasOthers);
    if (claim?.isExcluded) {
      this.#role = { kind: "unknown" };
      this.#nextLookAtMs = clock.monotonic() + PERIOD_MS;
      return;
    }

    await this.#look(clusterIds);
    await claim?.keep(this.#store, this.isPrimary);
    await this.#migrateStore();
  }

  async #look(clusterIds: NonNullable<LeaseUser["clusterIds"]>): Promise<void> {
    const { clock } = this.#context;
    const stored = await readSystemRecord<Lease>(this.#store, CLUSTER_LEASE_KEY);
    this.#startedAtMs ??= clock.now();
    // A store that has lost its lease has lost its format too.
    if (stored === undefined) this.#isStoreMigrated = false;

    if (stored === undefined || clusterIds.has(stored.value.mark)) {
      clusterIds.ofLease = stored?.value.mark;
      return this.#hold(stored, clusterIds.own);
    }

    if (stored.value.store !== this.#store.identity) {
      if (await this.#write(stored, this.#renewed(clusterIds.own, undefined))) this.#becomePrimary();
      return;
    }

    const { mark, earlier, isReleased, periodMs } = stored.value;
    const secondary = this.#watch(stored.value);
    const isBack =
      earlier !== undefined && clusterIds.has(earlier.mark) && this.#startedAtMs < earlier.untilMs;
    const mayBeNextRelease = secondary.lookedAtMs - secondary.sinceMs < DEPLOY_MS;
    const isFree = (isReleased && mayBeNextRelease) || secondary.silentMs >= SILENT_PERIODS * periodMs;
    if (!isBack && !isFree) return this.#staySecondary(stored, secondary);

    const returning = isBack ? undefined : { mark, untilMs: clock.now() + RETURN_MS };
    if (await this.#write(stored, this.#renewed(clusterIds.own, returning))) this.#becomePrimary();
  }

  /** Does nothing while another cluster holds the lease for any of this node's channels. After a failure, the next look tries again. */
  async #migrateStore(): Promise<void> {
    if (this.#isStoreMigrated || this.#sharesRooms) return;

    await migrateStore(this.#store, this.#context);
    this.#isStoreMigrated = true;
  }

  async #hold(stored: SystemRecord<Lease> | undefined, clusterId: string): Promise<void> {
    const { clock, logger } = this.#context;
    const lease = stored?.value;
    const beganAtMs = clock.monotonic();
    // The role changes before the write, because a full store needs the idle ends of its rooms.
    this.#becomePrimary();

    if (lease?.guest !== undefined) {
      logger.warn("another cluster uses this store, and waits to take over its timers and tasks", {
        peer: lease.guest,
        fix: FIX,
      });
    }

    const isFresh =
      lease !== undefined &&
      !lease.isReleased &&
      Math.abs(clock.now() - lease.renewedAtMs) < lease.periodMs - LOOK_MS;
    const current = isFresh ? lease : this.#renewed(clusterId, lease?.earlier);
    // After a conflict, the next call shows who has written.
    if (!isFresh && !(await this.#write(stored, current))) return;

    const mayLoseLease = clock.now() < (current.earlier?.untilMs ?? 0);
    this.#nextLookAtMs = beganAtMs + (mayLoseLease ? LOOK_MS : current.periodMs);
  }

  #becomePrimary(): void {
    if (this.#role.kind === "secondary" && this.#role.reportedAtMs !== undefined)
      this.#context.logger.warn("this cluster now runs the timers and tasks of its store", {
        before: this.#role.lease.node,
      });

    this.#role = { kind: "primary" };
  }

  #watch(lease: Lease): Secondary {
    const nowMs = this.#context.clock.monotonic();
    const last = this.#role.kind === "secondary" ? this.#role : undefined;

    // During a long gap between two looks, the store may have stalled.
    const isSilent = last?.lease.renewedAtMs === lease.renewedAtMs;
    const silentMs = isSilent ? last.silentMs + Math.min(nowMs - last.lookedAtMs, 2 * LOOK_MS) : 0;

    this.#role = {
      kind: "secondary",
      lease,
      silentMs,
      sinceMs: last?.sinceMs ?? nowMs,
      lookedAtMs: nowMs,
      reportedAtMs: last?.reportedAtMs,
    };
    return this.#role;
  }

  async #staySecondary(stored: SystemRecord<Lease>, secondary: Secondary): Promise<void> {
    const { lease, lookedAtMs, reportedAtMs, sinceMs } = secondary;
    this.#nextLookAtMs = lookedAtMs + LOOK_MS;

    const reportAtMs = reportedAtMs === undefined ? sinceMs + REPORT_AFTER_MS : reportedAtMs + lease.periodMs;
    if (lookedAtMs < reportAtMs || !this.#sharesRooms) return;

    secondary.reportedAtMs = lookedAtMs;
    this.#context.logger.warn(
      "another cluster was in this store first, so this one runs no timers, tasks or migrations",
      {
        peer: lease.node,
        takeOverAfterSilenceS: (SILENT_PERIODS * lease.periodMs) / 1_000,
        fix: FIX,
      },
    );

    // This write also shows that the store would take a renewal.
    await this.#write(stored, { ...lease, guest: this.#user.node });
  }

  #renewed(clusterId: string, earlier: Lease["earlier"]): Lease {
    const { node, patterns } = this.#user;
    const periodMs = Math.max(PERIOD_MS, this.#user.idlePeriodMs());
    const store = this.#store.identity;
    return {
      mark: clusterId,
      store,
      node,
      patterns,
      renewedAtMs: this.#context.clock.now(),
      periodMs,
      earlier,
    };
  }

  async #write(base: SystemRecord<Lease> | undefined, value: Lease): Promise<boolean> {
    return (
      (await writeSystemRecord(this.#store, CLUSTER_LEASE_KEY, base, { value }, this.#context.ids)) !==
      undefined
    );
  }
}

/** Whether a topic can match both patterns. */
function overlap(a: string, b: string): boolean {
  return matches(a, b) || matches(b, a);
}
