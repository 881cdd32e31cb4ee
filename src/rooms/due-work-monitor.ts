/** Measures the work of rooms that is due and has not begun, for the metrics. */

import { decodeRecord, nameOfFirstDue } from "./codec.js";
import { OVERDUE_MS, type RoomMaintenance } from "./maintenance.js";
import type { RoomHost } from "./room-host.js";
import type { RoomRoutes } from "./room-routes.js";
import { endedTopicOf, isSystemKey } from "./storage/system-keys.js";
import type { DueRoom } from "./store.js";

/** Maximum rooms without a channel that are read in one round, and in all. Beyond the total, each counts as overdue. */
const READS_MAX = 20;
const ORPHANS_MAX = 50_000;

/** What one round of the watch has found, the earliest first. A long list takes several rounds. */
export interface DueRange {
  readonly rooms: readonly DueRoom[];
  readonly fromMs: number;
  /** Where the next round continues. 0: the list has ended. */
  readonly nextMs: number;
}

export class DueWorkMonitor {
  readonly #host: RoomHost;
  readonly #routes: RoomRoutes;
  /** Whether a room without a channel has a due job, by its due time and name. If only its end is due, nobody waits for it. */
  readonly #orphans = new Map<string, boolean>();
  #oldestDueAtMs: number | undefined = undefined;

  constructor(host: RoomHost, routes: RoomRoutes) {
    this.#host = host;
    this.#routes = routes;
  }

  /** The age of the oldest due work in the store, whether or not this node could do it. */
  get overdueMs(): number {
    const nowMs = this.#host.context.clock.now();
    return Math.max(0, nowMs - (this.#oldestDueAtMs ?? nowMs));
  }

  /** Only the owner of a room counts its tasks. The watch keeps a due room open there. */
  countWaitingTasks(open: Iterable<RoomMaintenance>): number {
    const { clusterLease, context, leases, peers, pubsub } = this.#host;
    const nowMs = context.clock.now();
    let count = 0;

    for (const { room } of open) {
      const jobs = room.record?.jobs ?? [];
      const waiting = jobs.filter(
        (job) => room.definition.tasks.has(job.name) && leases.dueAtMsOf(job) <= nowMs,
      );
      if (waiting.length === 0) continue;

      const requirements = room.requirements();
      const isOwner =
        peers.rank(requirements)[0] === pubsub.nodeName && !clusterLease.isSecondaryFor(requirements.pattern);
      if (isOwner) count += waiting.length;
    }
    return count;
  }

  /** Rejects if the store fails. */
  async review({ rooms, fromMs, nextMs }: DueRange): Promise<void> {
    const knownMs = this.#oldestDueAtMs;
    if (knownMs !== undefined && knownMs < fromMs) return;

    const oldest = await this.#findOldest(rooms);
    const isInLaterRound = knownMs !== undefined && nextMs > 0 && knownMs >= nextMs;
    if (oldest !== undefined || !isInLaterRound) this.#oldestDueAtMs = oldest?.dueAtMs;
  }

  async #findOldest(rooms: readonly DueRoom[]): Promise<DueRoom | undefined> {
    const nowMs = this.#host.context.clock.now();
    let reads = 0;

    for (const due of rooms) {
      const { room, dueAtMs } = due;
      if (dueAtMs > nowMs) break;
      if (isSystemKey(endedTopicOf(room) ?? room)) continue;
      if (this.#routes.findStored(room) !== undefined) return due;

      // Another node may have the channel.
      if (dueAtMs > nowMs - OVERDUE_MS) continue;

      const key = `${dueAtMs} ${room}`;
      if (!this.#orphans.has(key) && reads < READS_MAX) {
        if (this.#orphans.size >= ORPHANS_MAX) return due;

        reads++;
        await this.#readOrphan(room, key);
      }
      if (this.#orphans.get(key) === true) return due;
    }
    return undefined;
  }

  async #readOrphan(room: string, key: string): Promise<void> {
    const { context, store } = this.#host;
    const { record } = await store.read(room);

    // A record that cannot be parsed counts, and fails only this round.
    this.#orphans.set(key, true);
    const isDue = (dueAtMs: number): boolean => dueAtMs <= context.clock.now();
    const name = record === undefined ? undefined : nameOfFirstDue(decodeRecord(JSON.parse(record)), isDue);
    this.#orphans.set(key, name !== undefined);
    if (name === undefined) return;

    context.logger.warn("timer or task without code", {
      topic: endedTopicOf(room) ?? room,
      name,
      fix: "add its channel back, or run simurgh rooms erase",
    });
  }
}
