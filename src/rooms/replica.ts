import { Fifo } from "../shared/fifo.js";
import type { Reply } from "../shared/result.js";
import type { Advance } from "./clients/commit-fanout.js";
import type { BareNotice, Notice } from "./cluster/wire.js";
import { decodeHead } from "./codec.js";
import { failures } from "./failures.js";
import { isLastRecord, isSameInstance } from "./instances.js";
import { heapBytesOfMembers } from "./members/members.js";
import type { RoomRecord } from "./record.js";
import type { RoomHost } from "./room-host.js";
import { stateAfter } from "./state/next-version.js";
import { sizeAfter } from "./state/state-size.js";
import type { EndedRoom } from "./storage/ended-rooms.js";
import { Readers } from "./storage/readers.js";
import type { RoomStorage } from "./storage/room-storage.js";
import { derive } from "./storage/snapshots.js";

/** Maximum notices that wait. A node that is further behind reads the store instead. */
const NOTICES_MAX = 1_000;

export interface ReplicaListener {
  /** The replica has a new record. `entry` is the JSON of the only commit, if this node has written it. */
  onAdvance(advance: Advance, entry: string | undefined): void;
  onFirstRead(): void;
}

/**
 * This node's copy of a room's record. It follows the commits that other nodes publish. After a gap, a conflict or a write with an unknown
 * outcome, it is stale, and the remedy is always the same: read the store.
 *
 * `read`, `followNotices` and `advance` MUST NOT overlap. The loop of `OpenRoom` sees to that.
 */
export class Replica {
  readonly readers: Readers;

  readonly #topic: string;
  readonly #host: RoomHost;
  readonly #storage: RoomStorage;
  readonly #listener: ReplicaListener;
  readonly #notices = new Fifo<Notice | BareNotice>();

  #record: RoomRecord | undefined = undefined;
  #storeEpoch = "";
  /** `stale`: the store may have a newer record. */
  #freshness: "unread" | "stale" | "current" = "unread";
  #isClosed = false;
  #bytes = 0;

  constructor(topic: string, storage: RoomStorage, host: RoomHost, listener: ReplicaListener) {
    this.#topic = topic;
    this.#storage = storage;
    this.#host = host;
    this.#listener = listener;
    this.readers = new Readers(host.context);
  }

  /** The newest record that this node knows. */
  get record(): RoomRecord | undefined {
    return this.#record;
  }

  get storeEpoch(): string {
    return this.#storeEpoch;
  }

  /** The memory of the state and the members. */
  get bytes(): number {
    return this.#bytes;
  }

  get hasBeenRead(): boolean {
    return this.#freshness !== "unread";
  }

  get isCurrent(): boolean {
    return this.#freshness === "current";
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  markStale(): void {
    if (this.#freshness === "current") this.#freshness = "stale";
  }

  /** Takes the next record, whether it was read, published by another node, or written by this one. */
  advance(advance: Advance, entry?: string): void {
    const { record } = advance;
    // The store has answered after the node has stopped.
    if (this.#isClosed) return;

    this.#holdMemory(this.#measure(record) + heapBytesOfMembers(record));
    this.#record = record;
    if (record !== undefined) this.#storeEpoch = record.storeEpoch;

    this.#listener.onAdvance(advance, entry);
  }

  // Following the commits of other nodes.

  hear(notice: Notice | BareNotice): void {
    if (this.#notices.length < NOTICES_MAX) this.#notices.push(notice);
    else this.markStale();
  }

  get hasNotices(): boolean {
    return this.#notices.length > 0;
  }

  async followNotices(): Promise<void> {
    const { pacer } = this.#host.context;

    for (let notice = this.#notices.shift(); notice !== undefined; notice = this.#notices.shift()) {
      const heard = notice;
      if (!("commit" in heard)) {
        this.markStale();
        continue;
      }

      const advance = await pacer.run(() => this.#advanceOf(heard));
      if (advance !== undefined) await pacer.run(() => this.advance(advance));
    }
  }

  /** Undefined unless the notice is about the next commit. */
  #advanceOf({ head, changes, snapshot, commit }: Notice): Advance | undefined {
    const base = this.#record;
    const isNext = this.hasBeenRead && commit.parent === (base?.tag ?? null);

    if (!isNext) {
      if (head.version > (base?.version ?? 0)) this.markStale();
      return undefined;
    }

    const state = stateAfter(base?.state ?? null, changes);
    const derivation = base && snapshot && derive(base, snapshot, JSON.stringify(changes));
    const record = Object.assign(
      decodeHead(head),
      derivation === undefined ? { state } : { state, derivation },
    );

    this.#measure(record);
    return { record, commits: [commit], hasGap: false, diff: { from: base?.state, changes } };
  }

  // Reading the store.

  get needsRead(): boolean {
    return !this.isCurrent || this.readers.size > 0;
  }

  /** Resolves with false if the node has no memory for one more state. Rejects if the store fails. */
  async read(): Promise<boolean> {
    const answerReaders = this.readers.beginRead();

    try {
      const isRead = this.hasBeenRead ? await this.#readAgain() : await this.#readFirst();
      answerReaders(isRead ? undefined : failures.busy);
      return isRead;
    } catch (cause) {
      this.markStale();
      throw cause;
    }
  }

  #readFirst(): Promise<boolean> {
    const { memory, pacer } = this.#host.context;

    return memory.loadState(async () => {
      const { record, storeEpoch } = await this.#storage.read();
      await pacer.run(() => {
        this.#freshness = "current";
        this.advance({ record, commits: [], hasGap: false });
        this.#storeEpoch = storeEpoch;
        this.#listener.onFirstRead();
      });
    });
  }

  async #readAgain(): Promise<true> {
    const { pacer } = this.#host.context;
    const known = this.#record;
    // Set first: if the replica is marked as stale during this read, it needs another one.
    this.#freshness = "current";

    const { record, storeEpoch } = await this.#storage.read(known);
    if (record?.tag !== known?.tag) {
      const steps = await this.#storage.stepsBetween(known, record);
      const missedEnd = await this.#findMissedEnd(known, record);
      await pacer.run(() => this.#measure(record));
      await pacer.run(() => this.advance({ record, ...steps, missedEnd }));
    }

    this.#storeEpoch = storeEpoch;
    return true;
  }

  async #findMissedEnd(
    known: RoomRecord | undefined,
    record: RoomRecord | undefined,
  ): Promise<EndedRoom | undefined> {
    if (known?.status !== "open" || (record !== undefined && isSameInstance(record, known.epoch)))
      return undefined;

    return this.#host.endedRooms.find(this.#topic, known.epoch);
  }

  /** The room of an epoch, if `room.end()` has ended it. Resolves with the reason if the store does not tell. */
  async findEnded(epoch: string): Promise<EndedRoom | Reply | undefined> {
    const last = this.#record;
    if (last !== undefined && isLastRecord(last) && isSameInstance(last, epoch)) return { last };

    try {
      return await this.#host.endedRooms.find(this.#topic, epoch);
    } catch (cause) {
      this.#host.storeHealth.failed(cause);
      return failures.unavailable;
    }
  }

  // Memory.

  /** The memory of the next state. Only the first call takes time, so a call before `advance` allows a pause between the two. */
  #measure(record: RoomRecord | undefined): number {
    return record === undefined ? 0 : sizeAfter(this.#record?.state ?? null, record.state).heapBytes;
  }

  #holdMemory(bytes: number): void {
    this.#host.context.memory.hold(bytes - this.#bytes);
    this.#bytes = bytes;
  }

  close(): void {
    this.#isClosed = true;
    this.readers.close();
    this.#holdMemory(0);
  }
}
