import { SingleFlight } from "../../shared/single-flight.js";
import { PROCESS_LEASE_MS, ROOM_LEASE_MS } from "../jobs/attempts.js";
import type { Job } from "../record.js";
import type { RoomContext } from "../room-context.js";
import type { DueRoom, RoomStore } from "../store.js";
import { PROCESS_LEASE_PREFIX } from "./system-keys.js";
import { readSystemRecord, replaceSystemRecord, type SystemRecord } from "./system-records.js";

/** The interval at which a process renews its lease. */
const RENEW_MS = 1_500;

/** How long a process keeps a lease that it does not need. */
const UNUSED_MS = 10_000;

/** Of the time between two looks at a lease, only this much counts as silence. During the rest, the store may have stalled. */
const LOOK_MS_MAX = 1_000;

interface Look {
  readonly tag: string | undefined;
  /** Monotonic. */
  readonly atMs: number;
  readonly silentMs: number;
}

/**
 * Which processes are alive. A process with tasks or members renews one lease in the store, however many they are. If that lease runs
 * out, so do the long leases that the process has in rooms. Nodes with different versions of a state also hold leases, so that a broken
 * link is no reason to migrate.
 */
export class ProcessLeases {
  readonly #store: RoomStore;
  readonly #context: RoomContext;
  readonly #key: string;
  /** Its value is the end of the lease. Undefined: this process has none, or does not know it. */
  #own: SystemRecord<number> | undefined = undefined;
  /** Undefined while this process needs no lease. Monotonic. */
  #usedAtMs: number | undefined = undefined;
  readonly #changing = new SingleFlight();
  readonly #lost = new Map<string, number>();
  /** For `findDead`, by process. */
  #looks = new Map<string, Look>();

  constructor(store: RoomStore, context: RoomContext) {
    this.#store = store;
    this.#context = context;
    this.#key = PROCESS_LEASE_PREFIX + context.ids.process;
  }

  /** The end of each lease that has run out, by its process. */
  get lost(): ReadonlyMap<string, number> {
    return this.#lost;
  }

  read(process: string): Promise<SystemRecord<number> | undefined> {
    return readSystemRecord(this.#store, PROCESS_LEASE_PREFIX + process);
  }

  /** Call it no sooner than `ROOM_LEASE_MS` after the end of the lease. By then, its leases in rooms have run out by themselves. */
  remove(process: string, { tag }: SystemRecord<number>): Promise<void> {
    return this.#store.remove(PROCESS_LEASE_PREFIX + process, tag);
  }

  /** When a node should run a timer or task. */
  dueAtMsOf({ lease, dueAtMs }: Job): number {
    const lostAtMs = lease === undefined ? undefined : this.#lost.get(lease.holder);
    // With a later lease, the process has shown that it is back.
    const isLost = lostAtMs !== undefined && dueAtMs - ROOM_LEASE_MS <= lostAtMs;
    return isLost ? Math.min(lostAtMs, dueAtMs) : dueAtMs;
  }

  /** Resolves when this process has a lease. Call it before a commit gives the process a task. */
  async hold(): Promise<void> {
    this.#usedAtMs = this.#context.clock.monotonic();
    while (this.#leftMs < RENEW_MS) await this.#changing.run(() => this.#renew());
  }

  /** Call it regularly. Rejects if the store fails. */
  async keep(isNeeded: boolean): Promise<void> {
    const nowMs = this.#context.clock.monotonic();
    if (isNeeded) this.#usedAtMs = nowMs;
    if (this.#usedAtMs === undefined || this.#changing.current !== undefined) return;

    if (nowMs - this.#usedAtMs > UNUSED_MS) await this.release();
    else if (this.#leftMs <= PROCESS_LEASE_MS - RENEW_MS) await this.#changing.run(() => this.#renew());
  }

  /** Call it only if the process has no task and no member. */
  async release(): Promise<void> {
    const own = this.#own;
    if (own === undefined) this.#usedAtMs = undefined;
    if (own === undefined || this.#changing.current !== undefined) return;

    this.#own = undefined;
    this.#usedAtMs = undefined;
    await this.#changing.run(() => this.#store.remove(this.#key, own.tag));
  }

  /** Compares the leases that the store lists as due, and those that were lost before. Resolves with true if a further one is lost. */
  async review(due: readonly DueRoom[]): Promise<boolean> {
    const nowMs = this.#context.clock.now();
    const overdue = due.filter(
      ({ room, dueAtMs }) => room.startsWith(PROCESS_LEASE_PREFIX) && room !== this.#key && dueAtMs <= nowMs,
    );
    const processes = new Set([
      ...this.#lost.keys(),
      ...overdue.map(({ room }) => room.slice(PROCESS_LEASE_PREFIX.length)),
    ]);

    const news = await Promise.all([...processes].map((process) => this.#review(process, nowMs)));
    return news.includes(true);
  }

  /** Call it regularly. Resolves with those processes that have not renewed a lease for its whole length, while the store answered. */
  async findDead(processes: readonly string[]): Promise<string[]> {
    const earlier = this.#looks;
    this.#looks = new Map();
    if (processes.length === 0) return [];

    const tags = await this.#store.tags(processes.map((process) => PROCESS_LEASE_PREFIX + process));
    const atMs = this.#context.clock.monotonic();

    for (const [index, process] of processes.entries()) {
      const [last, tag] = [earlier.get(process), tags[index]];
      const isUnchanged = last !== undefined && last.tag === tag;
      const silentMs = isUnchanged ? last.silentMs + Math.min(atMs - last.atMs, LOOK_MS_MAX) : 0;
      this.#looks.set(process, { tag, atMs, silentMs });
    }
    return [...this.#looks]
      .filter(([, look]) => look.silentMs >= PROCESS_LEASE_MS)
      .map(([process]) => process);
  }

  async #review(process: string, nowMs: number): Promise<boolean> {
    const lease = await this.read(process);
    const wasLost = this.#lost.has(process);

    if (lease !== undefined && lease.value <= nowMs) this.#lost.set(process, lease.value);
    else this.#lost.delete(process);
    return !wasLost && this.#lost.has(process);
  }

  get #leftMs(): number {
    return this.#own === undefined ? 0 : this.#own.value - this.#context.clock.now();
  }

  async #renew(): Promise<void> {
    const { clock, ids } = this.#context;
    const nextEnd = () => {
      const dueAtMs = Math.ceil(clock.now()) + PROCESS_LEASE_MS;
      return { value: dueAtMs, dueAtMs };
    };

    this.#own = await replaceSystemRecord(this.#store, this.#key, this.#own, nextEnd, ids);
  }
}
