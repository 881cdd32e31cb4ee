/**
 * Removes deleted data from large rooms. A snapshot and the changes since can both hold it, so a snapshot expires: if the record still
 * names it, the room is rewritten whole. A busy room has replaced its snapshots by then.
 *
 * The store's list of due rooms says when, so a node's death loses nothing. A rewrite runs none of the application's code, so any node
 * does it, even one without the channel or in a secondary cluster.
 */

import { SingleFlight } from "../../shared/single-flight.js";
import { textHash } from "../../shared/text-hash.js";
import { publishBareNotice } from "../cluster/wire.js";
import { decodeRecord, type Encoded } from "../codec.js";
import { CHANGES_FORMAT, type ChangesRecord, headOf, type RoomRecord, silentCommit } from "../record.js";
import type { RoomHost } from "../room-host.js";
import type { DueRoom } from "../store.js";
import { DamagedRoom, parseStored } from "./damaged-room.js";
import { allDueRooms } from "./due-rooms.js";
import { isNeeded, RoomStorage } from "./room-storage.js";
import { hasChangedSince, SNAPSHOT_LIFE_MS } from "./snapshots.js";
import { expiryKey, parseSnapshotKey, SNAPSHOTS_DUE_AT_MS, type SnapshotKey } from "./system-keys.js";
import { removeSystemRecords } from "./system-records.js";

/** Rooms that a node clears at once. Each has its state in memory. */
const ROOMS_AT_ONCE = 8;

/** Each node leaves a room to the nodes before it for this long, up to a number of them. */
const STAGGER_MS = 1_000;
const STAGGER_RANK_MAX = 5;

/** How long a rewrite competes with a room's commits. A busy writer takes a break twice a second: see `WriteBreaks`. */
const CONFLICTS_MS_MAX = 2_000;

/** The pause after a failure, and after finding a room that only an operator can repair. */
const RETRY_MS = 2_000;
const DAMAGED_RETRY_MS = SNAPSHOT_LIFE_MS;

interface Work extends SnapshotKey {
  readonly key: string;
  /** False for a snapshot without a due time. It stays if its room hasn't changed. */
  readonly isDue: boolean;
}

export class SnapshotExpiry {
  readonly #host: RoomHost;
  /** By key, the oldest first. */
  readonly #waiting = new Map<string, Work>();
  readonly #busyTopics = new Set<string>();
  /** Keys that are left alone after a failure. */
  readonly #paused = new Map<string, { readonly work: Work; readonly untilMs: number }>();
  readonly #searching = new SingleFlight();
  /** When the last search for snapshots without a due time began. Monotonic, like the pauses. */
  #searchedAtMs: number | undefined = undefined;

  constructor(host: RoomHost) {
    this.#host = host;
  }

  /** Starts clearing the rooms whose snapshots are in a list of due rooms. */
  actOn(due: readonly DueRoom[]): void {
    const { clock } = this.#host.context;

    for (const { room: key, dueAtMs } of due) {
      const parsed = parseSnapshotKey(key);
      if (parsed !== undefined && dueAtMs + this.#staggerMsOf(parsed.topic) <= clock.now())
        this.#add({ ...parsed, key, isDue: true });
    }

    for (const [key, { work, untilMs }] of this.#paused) {
      if (untilMs > clock.monotonic()) continue;

      this.#paused.delete(key);
      // A due key is listed again, unless another node has dealt with it.
      if (!work.isDue) this.#add(work);
    }

    this.#startWork();

    // In a large store it takes seconds, for which no timer may wait.
    if (this.#needsSearch && this.#searching.current === undefined)
      this.#searching
        .run(() => this.#searchUndated())
        .catch((cause: unknown) => this.#host.storeHealth.failed(cause));
  }

  /** 0.7 gives no snapshot a due time. So a node searches once, and again while and after such a node runs. */
  get #needsSearch(): boolean {
    const { context, peers } = this.#host;
    const searchedAtMs = this.#searchedAtMs;
    if (searchedAtMs === undefined) return true;

    const isTime = context.clock.monotonic() >= searchedAtMs + SNAPSHOT_LIFE_MS;
    return isTime && searchedAtMs < peers.earlierReleaseUntilMs;
  }

  async #searchUndated(): Promise<void> {
    const { context, store } = this.#host;
    const beganAtMs = context.clock.monotonic();
    const found = await allDueRooms(store, SNAPSHOTS_DUE_AT_MS, SNAPSHOTS_DUE_AT_MS);
    this.#searchedAtMs = beganAtMs;

    // Nodes that start together begin at different places.
    const first = Math.floor(context.random.fraction() * found.length);
    for (const { room: key } of [...found.slice(first), ...found.slice(0, first)]) {
      const parsed = parseSnapshotKey(key);
      if (parsed !== undefined) this.#add({ ...parsed, key, isDue: false });
    }
    this.#startWork();
  }

  #staggerMsOf(topic: string): number {
    const { pubsub } = this.#host;
    const own = textHash(`${pubsub.nodeName} ${topic}`);
    const rank = pubsub.nodes().filter((node) => textHash(`${node} ${topic}`) < own).length;

    return Math.min(rank, STAGGER_RANK_MAX) * STAGGER_MS;
  }

  /** A due key isn't queued behind its busy room: by then, its slot may have a new snapshot. */
  #add(work: Work): void {
    const isSkipped = this.#paused.has(work.key) || (work.isDue && this.#busyTopics.has(work.topic));
    if (!isSkipped) this.#waiting.set(work.key, work);
  }

  #startWork(): void {
    for (const work of this.#waiting.values()) {
      if (this.#busyTopics.size >= ROOMS_AT_ONCE || this.#host.isStopping()) return;
      if (this.#busyTopics.has(work.topic)) continue;

      this.#waiting.delete(work.key);
      void this.#run(work);
    }
  }

  /** Never rejects. */
  async #run(work: Work): Promise<void> {
    const { context, storeHealth } = this.#host;
    const pauseFor = (pauseMs: number) =>
      this.#paused.set(work.key, { work, untilMs: context.clock.monotonic() + pauseMs });

    this.#busyTopics.add(work.topic);
    try {
      if (!(await this.#clear(work))) pauseFor(0);
    } catch (cause) {
      storeHealth.failed(cause);
      pauseFor(cause instanceof DamagedRoom ? DAMAGED_RETRY_MS : RETRY_MS);
    }

    this.#busyTopics.delete(work.topic);
    this.#startWork();
  }

  /** Resolves with false if the room's commits have kept it from the rewrite. */
  async #clear({ key, topic, slotTag: notedTag, isDue }: Work): Promise<boolean> {
    const { context, store } = this.#host;
    const [keyTag] = await store.tags([key]);
    if (keyTag === undefined) return true;

    const slotTag = notedTag ?? keyTag;
    if (!isDue && (await this.#mayStay(topic, slotTag))) return true;

    const storage = new RoomStorage(store, topic, context);
    const untilMs = context.clock.monotonic() + CONFLICTS_MS_MAX;
    let { record } = await storage.read();

    while (record !== undefined && isNeeded(slotTag, record)) {
      if (context.clock.monotonic() > untilMs) return false;
      record = (await this.#rewrite(topic, storage, record)) ?? (await storage.read(record)).record;
    }

    await storage.removeSnapshots(record);
    if (notedTag !== undefined) await removeSystemRecords(store, [key]);
    return true;
  }

  /** Whether the record names this snapshot, and either hasn't changed since or has an expiry for it. Doesn't read the snapshot. */
  async #mayStay(topic: string, slotTag: string): Promise<boolean> {
    const { context, store } = this.#host;
    const { record: text } = await store.read(topic);
    if (text === undefined) return false;

    const parsed = await parseStored<Encoded<RoomRecord | ChangesRecord>>(topic, text, context.pacer);
    const stored = decodeRecord(parsed);
    if (stored.format !== CHANGES_FORMAT || stored.snapshot.tag !== slotTag) return false;
    if (!hasChangedSince(stored, stored.snapshot)) return true;

    const [expiry] = await store.tags([expiryKey(topic, slotTag)]);
    return expiry !== undefined;
  }

  /** The new record has the same revision and times. Resolves with undefined after a conflict. */
  async #rewrite(topic: string, storage: RoomStorage, base: RoomRecord): Promise<RoomRecord | undefined> {
    const { context, pubsub } = this.#host;
    const record = { ...headOf(base), version: base.version + 1, tag: context.ids.next(), state: base.state };

    const entry = await storage.write(base, record, silentCommit(record, base.tag));
    if (entry === undefined) return undefined;

    publishBareNotice(pubsub, topic);
    return record;
  }
}
