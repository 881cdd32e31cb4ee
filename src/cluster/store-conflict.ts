import type { Clock } from "../shared/clock.js";

/** How long a node that has vanished without a stop is remembered, because it may be restarting or cut off. */
const VANISHED_MS = 15_000;

/** For how many milliseconds linked nodes have used each store. Unlike times, ages do not depend on a correct clock. */
export type StoreAges = Readonly<Record<string, number>>;

export interface StoreUser {
  readonly node: string;
  readonly process?: string;
  readonly store: string;
  readonly storeAges: StoreAges;
}

export interface ConflictListener {
  /** Called whenever a node with another store is heard. `isOlder`: this node yields to it. */
  onRival(rival: StoreUser, isOlder: boolean): void;
  onUnfenced(): void;
}

/**
 * If linked nodes used different stores, a room or a topic's history would exist twice. So only the nodes with the store that has been in
 * use for longest serve them. The others are fenced, and are not ready.
 *
 * The other lists of nodes cannot serve: they drop a node with its link. A short break of the link would then let both stores serve.
 */
export class StoreConflict {
  readonly #store: string;
  readonly #clock: Clock;
  readonly #listener: ConflictListener;
  /** By store. Monotonic. */
  readonly #usedSinceMs = new Map<string, number>();
  /** By node, also those with the store of this one. */
  readonly #users = new Map<string, { readonly user: StoreUser; vanishedAtMs?: number }>();
  #isFenced = false;

  constructor(store: string, clock: Clock, listener: ConflictListener) {
    this.#store = store;
    this.#clock = clock;
    this.#listener = listener;
    this.#usedSinceMs.set(store, clock.monotonic());
  }

  get isFenced(): boolean {
    return this.#isFenced;
  }

  get ages(): StoreAges {
    const nowMs = this.#clock.monotonic();
    return Object.fromEntries([...this.#usedSinceMs].map(([store, sinceMs]) => [store, nowMs - sinceMs]));
  }

  /** Undefined: the node is unknown, or has vanished. */
  processOf(node: string): string | undefined {
    const known = this.#users.get(node);
    return known?.vanishedAtMs === undefined ? known?.user.process : undefined;
  }

  hasOtherStore(node: string): boolean {
    return (this.#users.get(node)?.user.store ?? this.#store) !== this.#store;
  }

  hear(user: StoreUser): void {
    const { node, store, storeAges } = user;
    this.#users.set(node, { user });

    // A node adopts the age of its store, so that neither a deploy nor a restart makes a cluster young.
    const nowMs = this.#clock.monotonic();
    for (const one of [store, this.#store]) {
      const sinceMs = nowMs - (storeAges[one] ?? 0);
      this.#usedSinceMs.set(one, Math.min(sinceMs, this.#usedSinceMs.get(one) ?? sinceMs));
    }

    this.#decide();
    if (store !== this.#store) this.#listener.onRival(user, this.#yieldsTo(user));
  }

  forget(node: string): void {
    this.#users.delete(node);
    this.#decide();
  }

  /** Call it regularly. */
  forgetVanished(linked: readonly string[]): void {
    const nowMs = this.#clock.monotonic();

    for (const [node, known] of this.#users) {
      if (linked.includes(node)) continue;

      known.vanishedAtMs ??= nowMs;
      if (nowMs - known.vanishedAtMs >= VANISHED_MS) this.forget(node);
    }
  }

  #decide(): void {
    const rivals = [...this.#users.values()]
      .map(({ user }) => user)
      .filter(({ store }) => store !== this.#store);
    const inUse = new Set([this.#store, ...rivals.map(({ store }) => store)]);
    for (const store of this.#usedSinceMs.keys()) if (!inUse.has(store)) this.#usedSinceMs.delete(store);

    const wasFenced = this.#isFenced;
    this.#isFenced = rivals.some((rival) => this.#yieldsTo(rival));
    if (wasFenced && !this.#isFenced) this.#listener.onUnfenced();
  }

  #yieldsTo({ store, storeAges }: StoreUser): boolean {
    const ownView = isOlder(store, this.#store, this.ages);
    const rivalsView = this.#store in storeAges ? isOlder(store, this.#store, storeAges) : ownView;

    // Nodes that have started within the travel time of a message each find themselves older.
    return ownView === rivalsView ? ownView : store < this.#store;
  }
}

function isOlder(store: string, other: string, ages: StoreAges): boolean {
  const leadMs = (ages[store] ?? 0) - (ages[other] ?? 0);
  return leadMs === 0 ? store < other : leadMs > 0;
}
