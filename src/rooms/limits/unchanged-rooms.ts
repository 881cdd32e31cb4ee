import { hasCallersId } from "../operations.js";
import { type Commit, hasJobsOrMembers, LOG_MS, type RoomRecord } from "../record.js";
import type { Change } from "../state/changes.js";
import type { Store } from "../store.js";

/** The parts of a `Proposal` that the store has accepted. */
interface Accepted {
  readonly record: RoomRecord;
  readonly commit: Commit;
  readonly changes: readonly Change[];
  readonly hasActions: boolean;
}

/** A node that uses the store. */
export interface RoomUser {
  /** Whether a client, a subscriber or a request needs the room. The node MUST call `offer` when that has ended. */
  isUsing(topic: string): boolean;
  /** Drops the node's copy of a room that it isn't using. */
  closeRoom(topic: string): void;
}

interface Unchanged {
  /** The room is removed only by this tag, so a commit that this class hasn't seen, such as an operator's, keeps it. */
  readonly tag: string;
  /** Whether it has members, timers, tasks or unsent broadcasts. */
  readonly hasWork: boolean;
}

/** Endpoints of one process can share a store. */
const byStore = new WeakMap<Store, UnchangedRooms>();

/**
 * The rooms in a memory store that a join has created, and whose state no commit has changed. The next join can create such a room again,
 * so it makes way when the store is full, unless somebody has it open.
 */
export class UnchangedRooms {
  readonly users = new Set<RoomUser>();
  readonly #rooms = new Map<string, Unchanged>();
  /** The rooms that may be free to go, the least recently used first. One that isn't leaves this set until it's offered again. */
  readonly #offered = new Set<string>();
  /** Rooms whose logs have replies that a retry may need, with the monotonic time at which those expire. The earliest first. */
  readonly #withReplies = new Map<string, number>();

  static of(store: Store): UnchangedRooms {
    const rooms = byStore.get(store) ?? new UnchangedRooms();
    byStore.set(store, rooms);
    return rooms;
  }

  /** Call it for each commit that the store has accepted. */
  follow(topic: string, base: RoomRecord | undefined, accepted: Accepted, nowMs: number): void {
    const { record, commit, changes, hasActions } = accepted;
    const isNew = base?.status !== "open";
    const isUnchanged = isNew
      ? !hasActions
      : changes.length === 0 && this.#rooms.get(topic)?.tag === base.tag;
    if (record.status !== "open" || !isUnchanged) {
      this.#forget(topic);
      return;
    }

    const hasWork = hasJobsOrMembers(record) || record.failedJobs.length + record.outbox.length > 0;
    this.#rooms.set(topic, { tag: record.tag, hasWork });
    this.offer(topic);

    // A client's retry names its room, and cannot run in the next one. The server's retry would.
    const inheritsReplies = isNew && base !== undefined;
    if (inheritsReplies || commit.replies.some(([id]) => hasCallersId(id))) {
      this.#withReplies.delete(topic);
      this.#withReplies.set(topic, nowMs + LOG_MS);
    }
  }

  /** Somebody has stopped using the room. */
  offer(topic: string): void {
    this.#offered.delete(topic);
    if (this.#rooms.has(topic)) this.#offered.add(topic);
  }

  /** Whether `take` would yield a room. */
  canMakeWay(nowMs: number): boolean {
    return this.#free(nowMs).next().done !== true;
  }

  /** Yields the rooms that can go, each closed on all nodes. The caller MUST remove each one from the store. */
  *take(nowMs: number): Generator<readonly [topic: string, tag: string]> {
    for (const [topic, tag] of this.#free(nowMs)) {
      for (const user of this.users) user.closeRoom(topic);
      this.#forget(topic);
      yield [topic, tag];
    }
  }

  /** Yields the rooms that can go now. It passes over any other room only once for each offer. */
  *#free(nowMs: number): Generator<readonly [topic: string, tag: string]> {
    for (const [topic, untilMs] of this.#withReplies) {
      if (untilMs > nowMs) break;

      this.#withReplies.delete(topic);
      this.offer(topic);
    }

    for (const topic of this.#offered) {
      const room = this.#rooms.get(topic);
      const isNeeded = this.#withReplies.has(topic) || [...this.users].some((user) => user.isUsing(topic));

      if (room === undefined || room.hasWork || isNeeded) this.#offered.delete(topic);
      else yield [topic, room.tag];
    }
  }

  #forget(topic: string): void {
    this.#rooms.delete(topic);
    this.#offered.delete(topic);
    this.#withReplies.delete(topic);
  }
}
