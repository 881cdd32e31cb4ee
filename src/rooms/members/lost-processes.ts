import { MEMBERS_CAPABILITY } from "../cluster/peers.js";
import { PROCESS_LEASE_MS, ROOM_LEASE_MS, retryDelayMs } from "../jobs/attempts.js";
import { SEARCHING_NODES } from "../jobs/due-work.js";
import type { RoomHost } from "../room-host.js";
import type { RoomRoutes } from "../room-routes.js";
import type { MemberConnections } from "./member-connections.js";
import { readRoomsWithMembers } from "./rooms-with-members.js";

/** Rooms that are read at once. */
const BATCH = 100;

/** How long each node leaves the last sweep to the node before it. */
const STAGGER_MS = 10_000;

/** How long a lost process is remembered if no node has the code for the members of its rooms, as after a rollback. */
const KEPT_MS = 7 * 86_400_000;

interface Progress {
  /** The end of the lease. */
  readonly lostAtMs: number;
  nextSweepAtMs: number;
  failedSweeps: number;
}

/**
 * Cleans up after processes whose lease has run out. A first sweep disconnects their members. A last one, when no operation of the
 * process can commit any more, does so again, and removes its list of rooms and its lease.
 */
export class LostProcesses {
  readonly #host: RoomHost;
  readonly #routes: RoomRoutes;
  readonly #open: (topic: string) => MemberConnections | undefined;
  /** The pattern of any one channel with members. */
  readonly #pattern: string | undefined;
  readonly #progress = new Map<string, Progress>();

  /** `open` returns undefined if the node cannot open the room now. */
  constructor(host: RoomHost, routes: RoomRoutes, open: (topic: string) => MemberConnections | undefined) {
    this.#host = host;
    this.#routes = routes;
    this.#open = open;
    this.#pattern = routes.all.find(({ definition }) => definition.members !== undefined)?.pattern;
  }

  tick(): void {
    const { context, leases, uptime } = this.#host;

    for (const [process, { lostAtMs }] of this.#progress) {
      if (leases.lost.get(process) !== lostAtMs) this.#progress.delete(process);
    }

    // After an outage, a process that lives gets the time to renew its lease.
    if (uptime.ms < PROCESS_LEASE_MS) return;

    for (const [process, lostAtMs] of leases.lost) {
      const firstAtMs = this.#pattern === undefined ? lostAtMs + ROOM_LEASE_MS : lostAtMs;
      const progress = this.#progress.get(process) ?? { lostAtMs, nextSweepAtMs: firstAtMs, failedSweeps: 0 };

      this.#progress.set(process, progress);
      if (progress.nextSweepAtMs <= context.clock.now()) void this.#proceed(process, progress);
    }
  }

  async #proceed(process: string, progress: Progress): Promise<void> {
    const { context, storeHealth } = this.#host;
    const rank = this.#pattern === undefined ? 0 : this.#rankFor(process, this.#pattern);
    const lastAtMs = progress.lostAtMs + ROOM_LEASE_MS + rank * STAGGER_MS;
    const isLast = context.clock.now() >= lastAtMs;

    progress.nextSweepAtMs = Number.POSITIVE_INFINITY;
    const isDone = await this.#sweep(process, progress.lostAtMs, isLast).catch((cause: unknown) => {
      storeHealth.failed(cause);
      return false;
    });

    if (!isDone) progress.nextSweepAtMs = context.clock.now() + retryDelayMs(++progress.failedSweeps);
    else progress.nextSweepAtMs = isLast ? context.clock.now() + ROOM_LEASE_MS : lastAtMs;
  }

  /** Resolves with false if it must be tried again soon. */
  async #sweep(process: string, lostAtMs: number, isLast: boolean): Promise<boolean> {
    const { context, leases, store } = this.#host;

    // In this order: a process that returns renews its lease, and then gives its pages new tags.
    const pages = await readRoomsWithMembers(store, process);
    const lease = await leases.read(process);
    if (lease?.value !== lostAtMs) return true;

    const listed = pages.flatMap(({ value }) => value);
    const topics = listed.filter((topic) => {
      const route = this.#routes.find(topic);
      if (route?.definition.members === undefined) return false;
      return isLast || this.#rankFor(topic, route.pattern) < SEARCHING_NODES;
    });
    if (!(await this.#disconnect(process, topics))) return false;

    const lacksCode = topics.length < listed.length && context.clock.now() < lostAtMs + KEPT_MS;
    if (!isLast || lacksCode) return true;

    await Promise.all(pages.map(({ key, tag }) => store.remove(key, tag)));
    await leases.remove(process, lease);
    return true;
  }

  async #disconnect(process: string, topics: readonly string[]): Promise<boolean> {
    let isDone = true;

    for (let first = 0; first < topics.length; first += BATCH) {
      if (this.#host.isStopping() || !this.#host.leases.lost.has(process)) return false;

      const batch = topics.slice(first, first + BATCH);
      const results = await Promise.all(batch.map((topic) => this.#open(topic)?.disconnectProcess(process)));
      isDone &&= results.every((result) => result === true);
    }
    return isDone;
  }

  /** How many nodes come before this one. */
  #rankFor(topic: string, pattern: string): number {
    const { peers, pubsub } = this.#host;
    const stateVersion =
      this.#routes.all.find((route) => route.pattern === pattern)?.definition.stateVersion ?? 0;

    return Math.max(
      peers
        .rank({ topic, pattern, stateVersion, capabilities: [MEMBERS_CAPABILITY] })
        .indexOf(pubsub.nodeName),
      0,
    );
  }
}
