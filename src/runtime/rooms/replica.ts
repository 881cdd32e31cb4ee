import type { RoomStore } from "../../contracts/store.js";
import { deepFreeze } from "../../core/rooms/plain-json.js";
import {
  type Commit,
  dueAtOf,
  inStoreEpoch,
  lineageOf,
  parseCommit,
  parseRecord,
  type RoomRecord,
} from "../../core/rooms/record.js";
import { Fifo } from "../../core/shared/fifo.js";
import { isStoreRefusal } from "../errors.js";
import { NextCommit, type Proposal, type Writer } from "./next-commit.js";
import type { Operation } from "./operations.js";
import { RecentReplies } from "./recent-replies.js";
import type { RoomContext } from "./room-context.js";
import { isNewerThanCode } from "./state.js";
import { WriteTurns } from "./write-turns.js";

/** The pause after the store has failed. */
const RETRY_MS = 200;

/** What a writer tells the other nodes about its commit. */
export interface Notice {
  readonly record: RoomRecord;
  readonly commit: Commit;
}

/** A step from one known record to a later one. */
export interface Advance {
  /** Undefined: the store has no record. */
  readonly record: RoomRecord | undefined;
  /** The commits that lead to it, the oldest first. */
  readonly commits: readonly Commit[];
  /** True: they do not follow the record before. The log has dropped some, or the store has lost what it had answered. */
  readonly hasGap: boolean;
}

/** Neither function may throw. */
export interface ReplicaListener {
  advanced(advance: Advance): void;
  /** This node has made a commit. `advanced` was called for it before. */
  committed(notice: Notice): void;
  /** The store has failed. The replica tries again while an operation or a reader waits. */
  failed(cause: unknown): void;
}

/**
 * One node's copy of a room's record, and all its traffic with the store. It follows the commits of other nodes, and makes commits of
 * its own.
 *
 * One loop does one thing at a time, and only this loop changes `record`. So a notice never overtakes a read, and after any doubt
 * (a gap, a refused write, a write without an answer) the next step is the same: read the store.
 *
 * Only the recent replies are loaded beside the loop. That can take seconds, in which the clients must still get the commits of others.
 */
export class Replica {
  readonly #store: RoomStore;
  readonly #writer: Writer;
  readonly #context: RoomContext;
  readonly #listener: ReplicaListener;

  #record: RoomRecord | undefined = undefined;
  /** `unread`: nothing is known yet. `doubtful`: the store may have a newer record. */
  #knowledge: "unread" | "doubtful" | "current" = "unread";
  #storeEpoch = "";
  /** Undefined until this node writes the room, or prepares to. Incomplete while `#isLoadingReplies`. */
  #replies: RecentReplies | undefined = undefined;
  #isLoadingReplies = false;

  readonly #notices = new Fifo<Notice>();
  /** By id, the oldest first. An operation stays until a commit has its reply, whoever has made that commit. */
  readonly #operations = new Map<string, Operation>();
  /** Wait for a read that begins after their call. */
  readonly #readers = new Set<(isRead: boolean) => void>();
  #hasDueWork = false;

  #loop: "idle" | "running" | "closed" = "idle";
  readonly #turns = new WriteTurns();

  constructor(store: RoomStore, writer: Writer, context: RoomContext, listener: ReplicaListener) {
    this.#store = store;
    this.#writer = writer;
    this.#context = context;
    this.#listener = listener;
  }

  /** The newest record that this node knows. */
  get record(): RoomRecord | undefined {
    return this.#record;
  }

  get isCurrent(): boolean {
    return this.#knowledge === "current";
  }

  get isBusy(): boolean {
    return this.#loop === "running" || this.#isLoadingReplies;
  }

  /** How many recent replies this node holds. */
  get replyCount(): number {
    return this.#replies?.size ?? 0;
  }

  hear(notice: Notice): void {
    this.#notices.push(notice);
    this.#start();
  }

  /** Reads the store soon. */
  doubt(): void {
    this.#markDoubtful();
    this.#start();
  }

  /** Resolves with true when `record` is at least as new as the store is now, or with false if the store does not answer in time. */
  read(): Promise<boolean> {
    const { clock, options } = this.#context;
    if (this.#loop === "closed") return Promise.resolve(false);

    return new Promise((resolve) => {
      const settle = (isRead: boolean): void => {
        cancelTimeout();
        this.#readers.delete(settle);
        resolve(isRead);
      };
      const cancelTimeout = clock.after(options.timeoutMs, () => settle(false));

      this.#readers.add(settle);
      this.#start();
    });
  }

  submit(operation: Operation): void {
    // A client may have repeated the operation on another node, with later ones. It must not be dropped before those.
    const knownDeadlineMs = this.#operations.get(operation.id)?.deadlineMs ?? 0;
    if (operation.deadlineMs >= knownDeadlineMs) this.#operations.set(operation.id, operation);

    this.#start();
  }

  /** Commits what is due, such as timers, although no operation waits. */
  runDueWork(): void {
    this.#hasDueWork = true;
    this.#start();
  }

  /** Loads the recent replies, unless this node has them, so that its first commit need not wait for them. */
  prepareToWrite(): void {
    if (this.#replies !== undefined || this.#isLoadingReplies || !this.isCurrent) return;

    this.#replies = new RecentReplies(this.#context.clock);
    if (this.#record !== undefined) void this.#loadReplies(this.#replies, this.#record.tag);
  }

  forgetExpiredReplies(): void {
    this.#replies?.forgetExpired();
  }

  close(): void {
    this.#loop = "closed";
    for (const settle of this.#readers) settle(false);
  }

  #markDoubtful(): void {
    if (this.#knowledge === "current") this.#knowledge = "doubtful";
  }

  #start(): void {
    if (this.#loop !== "idle") return;

    this.#loop = "running";
    // Not at once: the caller may be in the middle of a dispatch, and more operations may arrive with the same packet.
    queueMicrotask(() => void this.#run());
  }

  async #run(): Promise<void> {
    while (this.#loop === "running") {
      this.#followNotices();
      if (!this.#wantsToRead && !this.#wantsToWrite) {
        this.#loop = "idle";
        return;
      }

      // Reads and writes take turns, so that a stream of joins cannot hold up the actions.
      try {
        if (this.#wantsToRead) await this.#readOrDoubt();
        this.#followNotices();
        if (this.#wantsToWrite && this.isCurrent && this.#loop === "running") await this.#write();
      } catch (cause) {
        await this.#recoverFrom(cause);
      }
    }
  }

  get #wantsToRead(): boolean {
    return !this.isCurrent || this.#readers.size > 0;
  }

  get #wantsToWrite(): boolean {
    const hasWork = this.#operations.size > 0 || this.#hasDueWork;
    return hasWork && !this.#isLoadingReplies;
  }

  /**
   * A write that has failed may have succeeded in the store, so the next step is a read. A refused write needs none: if it has counted
   * after all, the next write conflicts with it.
   */
  async #recoverFrom(cause: unknown): Promise<void> {
    if (this.#loop === "closed") return;

    if (!isStoreRefusal(cause)) this.#markDoubtful();
    this.#dropExpiredOperations();
    this.#listener.failed(cause);

    // Thousands of rooms must not all ask a store that is away. The node checks those that nobody waits for in batches.
    const isAwaited = this.#operations.size > 0 || this.#readers.size > 0;
    if (isAwaited) await this.#pause(RETRY_MS);
    else this.#loop = "idle";
  }

  #followNotices(): void {
    for (let notice = this.#notices.shift(); notice !== undefined; notice = this.#notices.shift()) {
      const { record, commit } = notice;
      const isNext = this.#knowledge !== "unread" && commit.parent === (this.#record?.tag ?? null);

      if (isNext) this.#advance({ record: deepFreeze(record), commits: [commit], hasGap: false });
      else if (record.version > (this.#record?.version ?? 0)) this.#markDoubtful();
    }
  }

  async #readOrDoubt(): Promise<void> {
    try {
      await this.#read();
    } catch (cause) {
      this.#markDoubtful();
      throw cause;
    }
  }

  async #read(): Promise<void> {
    const { topic } = this.#writer;
    const readers = [...this.#readers];
    const isFirst = this.#knowledge === "unread";
    // Doubts that arise during this read need another one.
    if (!isFirst) this.#knowledge = "current";

    const stored = await this.#store.read(topic);
    const record =
      stored.record === undefined ? undefined : inStoreEpoch(parseRecord(stored.record), stored.epoch);

    if (isFirst) {
      this.#knowledge = "current";
      this.#advance({ record, commits: [], hasGap: false });
    } else if (record?.tag !== this.#record?.tag) {
      this.#advance(await this.#stepsTo(record));
    }
    this.#storeEpoch = stored.epoch;

    for (const settle of readers) settle(true);
  }

  async #stepsTo(record: RoomRecord | undefined): Promise<Advance> {
    const known = this.#record;
    if (record === undefined) return { record, commits: [], hasGap: known?.status === "open" };

    const log = await this.#store.log(this.#writer.topic, known?.version ?? 0);
    const { commits, isComplete } = lineageOf(log.map(parseCommit), record.tag, known?.tag);
    return { record, commits, hasGap: !isComplete };
  }

  #advance(advance: Advance): void {
    const { record, commits, hasGap } = advance;
    // The store has answered after the node has stopped.
    if (this.#loop === "closed") return;

    this.#record = record;
    if (record !== undefined) this.#storeEpoch = record.storeEpoch;
    if (hasGap) this.#replies = undefined;

    for (const commit of commits) {
      this.#replies?.add(commit);
      for (const [id] of commit.replies) this.#operations.delete(id);
    }

    this.#listener.advanced(advance);
  }

  async #write(): Promise<void> {
    const base = this.#record;

    if (isNewerThanCode(base, this.#writer.definition)) {
      // Their callers send them to a node with newer code.
      this.#operations.clear();
      this.#hasDueWork = false;
      return;
    }

    this.prepareToWrite();
    const replies = this.#replies;
    if (replies === undefined || this.#isLoadingReplies) return;

    this.#hasDueWork = false;
    const breakMs = this.#turns.breakBefore(this.#context.clock.monotonic());
    if (breakMs > 0) await this.#pause(breakMs);

    const proposal = this.#draft(base, replies);
    if (proposal !== undefined) await this.#commit(proposal, base);
    else if (base !== undefined && this.#isRemovable(base)) await this.#remove(base);
  }

  /** Adds the replies up to the commit `tag`, while the loop adds those of later commits. Never rejects. */
  async #loadReplies(replies: RecentReplies, tag: string): Promise<void> {
    this.#isLoadingReplies = true;

    try {
      await replies.addLog(await this.#store.log(this.#writer.topic, 0), tag);
    } catch (cause) {
      this.#replies = undefined;
      if (this.#loop === "closed") return;

      // The room's alarm asks again for due work.
      this.#hasDueWork = false;
      this.#dropExpiredOperations();
      this.#listener.failed(cause);
      await this.#pause(RETRY_MS);
    } finally {
      this.#isLoadingReplies = false;
      this.#start();
    }
  }

  #draft(base: RoomRecord | undefined, replies: RecentReplies): Proposal | undefined {
    this.#dropExpiredOperations();

    const draft = new NextCommit(this.#writer, this.#context, base);
    draft.fireDueTimers();

    for (const operation of this.#operations.values()) {
      if (draft.isFull) break;

      const earlier = replies.get(operation.id);
      if (earlier === undefined) draft.run(operation);
      else draft.addReply([...earlier]);
    }

    return draft.finish(this.#storeEpoch);
  }

  async #commit({ record, commit, lateTimers }: Proposal, base: RoomRecord | undefined): Promise<void> {
    const { clock, counters } = this.#context;
    const beganAtMs = clock.monotonic();

    const isWritten = await this.#store.write({
      room: this.#writer.topic,
      expectedTag: base?.tag,
      tag: record.tag,
      version: record.version,
      record: JSON.stringify(record),
      entry: JSON.stringify(commit),
      dueAtMs: dueAtOf(record),
    });

    if (!isWritten) {
      counters.conflicts_total++;
      this.#markDoubtful();
      return;
    }

    this.#turns.wrote(beganAtMs, clock.monotonic());
    counters.commits_total++;
    counters.late_timers_total += lateTimers;
    this.#advance({ record, commits: [commit], hasGap: false });
    if (this.#loop !== "closed") this.#listener.committed({ record, commit });
  }

  #isRemovable(record: RoomRecord): boolean {
    const hasExpired = record.expiresAtMs !== null && record.expiresAtMs <= this.#context.clock.now();
    return record.status === "ended" && record.outbox.length === 0 && hasExpired;
  }

  async #remove(record: RoomRecord): Promise<void> {
    await this.#store.remove(this.#writer.topic, record.tag);
    this.#markDoubtful();
  }

  #dropExpiredOperations(): void {
    const nowMs = this.#context.clock.now();
    for (const { id, deadlineMs } of this.#operations.values()) {
      if (deadlineMs < nowMs) this.#operations.delete(id);
    }
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#context.clock.after(delayMs, resolve));
  }
}
