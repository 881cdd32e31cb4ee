import type {
  RoomDefinition,
  SaveAttempt,
  UntypedRoom,
  UntypedTask,
} from "../../channels/room-definition.js";
import type { Reply } from "../../shared/result.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { reportCrash, summaryOf } from "../commit/crashes.js";
import { failures } from "../failures.js";
import type { TaskEnd, TaskUpdate } from "../operations.js";
import { DEDUPLICATION_WINDOW_MS, type RoomRecord, type TaskJob } from "../record.js";
import type { RoomContext } from "../room-context.js";
import { OutdatedRoom } from "../saves/save-attempt.js";
import { isFailedClone, isNewerThanCode } from "../state/state.js";
import { endedTopicOf } from "../storage/system-keys.js";
import { HeldStates } from "./held-states.js";
import { TaskState } from "./task-state.js";
import { UpdateBatcher } from "./update-batcher.js";

/** How long a slow node tries to commit an update. The log must still have the reply if an earlier try has committed. */
const UPDATE_MS_MAX = DEDUPLICATION_WINDOW_MS / 2;

/** How tasks reach their room. Both operations are committed on this node. */
interface Requests {
  update(operation: TaskUpdate): Promise<Reply>;
  /** The end of an attempt waits for the store, however long that is unreachable. */
  end(operation: TaskEnd): void;
  /** Undefined unless the job is the room's save. */
  saveAttempt(job: TaskJob, record: RoomRecord): SaveAttempt | undefined;
}

interface TaskHost extends Requests {
  readonly topic: string;
  readonly definition: RoomDefinition;
}

/** The tasks of a room that run on this node. The record decides which ones: those whose lease this process holds. */
export class Tasks {
  readonly #host: TaskHost;
  readonly #context: RoomContext;
  /** By the id of the lease. An attempt that has ended stays until the record says so, or it would start again. */
  readonly #attempts = new Map<string, Attempt>();
  readonly #heldStates: HeldStates;
  #isStopping = false;
  #lastFlush: Promise<boolean> | undefined = undefined;

  constructor(topic: string, definition: RoomDefinition, context: RoomContext, requests: Requests) {
    this.#host = { topic, definition, ...requests };
    this.#heldStates = new HeldStates(definition, context.memory);
    this.#context = context;
  }

  /** How many more tasks this node can start. */
  get free(): number {
    const { options, taskBudget, memory } = this.#context;
    return memory.takesTasks ? Math.max(options.tasksMax - taskBudget.count, 0) : 0;
  }

  get size(): number {
    return this.#attempts.size;
  }

  holds(lease: string): boolean {
    return this.#attempts.has(lease);
  }

  /** 0 for a lease that this node does not hold. */
  runningMsOf(lease: string): number {
    const attempt = this.#attempts.get(lease);
    return attempt === undefined ? 0 : this.#context.clock.monotonic() - attempt.startedAtMs;
  }

  /** Starts and aborts attempts, so that they match the record. */
  follow(record: RoomRecord | undefined): void {
    const { taskBudget } = this.#context;
    this.#heldStates.follow(record?.state ?? null);

    const own = new Map<string, TaskJob>();
    if (record !== undefined && !isNewerThanCode(record, this.#host.definition)) {
      for (const job of record.jobs) {
        if (job.lease?.holder === this.#context.ids.process) own.set(job.lease.id, job);
      }
    }

    for (const [lease, attempt] of this.#attempts) {
      if (own.has(lease)) continue;

      this.#attempts.delete(lease);
      taskBudget.count--;
      this.#heldStates.release(attempt.state.held);
      attempt.state.release();
      attempt.abort("the task was canceled, or runs on another node");
    }

    for (const [lease, job] of own) {
      if (record === undefined || this.#attempts.has(lease)) continue;

      const state = new TaskState(this.#heldStates.hold(record), this.#context);
      const attempt = new Attempt(
        this.#host,
        this.#context,
        lease,
        job,
        state,
        this.#host.saveAttempt(job, record),
      );
      this.#attempts.set(lease, attempt);
      taskBudget.count++;

      // The commit that took the lease may have been under way when the node began to stop.
      if (this.#isStopping) attempt.release();
      else void attempt.run();
    }
  }

  /** Whether a call waits for `flushUpdates`. */
  get isFlushing(): boolean {
    return this.#lastFlush !== undefined;
  }

  /**
   * Resolves with whether the updates that wait now have had their outcomes in time, and after earlier flushes. Undefined: nothing waits.
   */
  flushUpdates(): Promise<boolean> | undefined {
    const flushes = [...this.#attempts.values()].flatMap((attempt) => attempt.flush() ?? []);
    if (flushes.length === 0) return this.#lastFlush;

    const { clock, options } = this.#context;
    const flushed = settlesWithin(clock, options.timeoutMs / 2, Promise.all(flushes));
    const flush = Promise.resolve(this.#lastFlush).then(() => flushed);
    this.#lastFlush = flush;
    void flush.then(() => {
      if (this.#lastFlush === flush) this.#lastFlush = undefined;
    });
    return flush;
  }

  /** Aborts all attempts, and offers their tasks to the other nodes. */
  stop(): void {
    this.#isStopping = true;
    for (const attempt of this.#attempts.values()) attempt.release();
  }
}

class Attempt {
  readonly state: TaskState;
  /** By the monotonic clock. */
  readonly startedAtMs: number;
  readonly #host: TaskHost;
  readonly #context: RoomContext;
  readonly #lease: string;
  readonly #job: TaskJob;
  readonly #save: SaveAttempt | undefined;
  readonly #controller = new AbortController();
  /** Updates are committed in order, so this one settles last. */
  #lastUpdate: Promise<void> | undefined = undefined;
  #isOver = false;
  readonly #needsCopies: boolean;
  readonly #batcher: UpdateBatcher;

  constructor(
    host: TaskHost,
    context: RoomContext,
    lease: string,
    job: TaskJob,
    state: TaskState,
    save: SaveAttempt | undefined,
  ) {
    this.#host = host;
    this.#context = context;
    this.#lease = lease;
    this.#job = job;
    this.#save = save;
    this.state = state;
    this.startedAtMs = context.clock.monotonic();
    this.#batcher = new UpdateBatcher(context, {
      signal: this.#controller.signal,
      commit: (updates) => this.#commit(updates),
      onFailed: (cause) => this.#fail(cause),
    });

    const callback = host.definition.tasks.get(job.name);
    this.#needsCopies = callback !== undefined && context.taskBudget.needCopies.has(callback);
  }

  /** Never rejects. */
  async run(): Promise<void> {
    const { topic, definition } = this.#host;
    const { name, key, attempts } = this.#job;

    // The clients hear of the commit that has started the task before they hear of the task.
    await undefined;
    const { state } = this;
    const callback = definition.tasks.get(name);

    try {
      const task: UntypedTask = {
        topic,
        key,
        attempt: attempts,
        get state() {
          return state.read();
        },
        signal: this.#controller.signal,
        update: (change) => this.#update(change),
      };
      if (this.#needsCopies) await state.waitForCopy(task.signal);
      await this.#context.pacer.run(() => (this.#isOver ? undefined : callback?.(task, this.#save)));
      this.#batcher.stopHolding();
      await this.#lastUpdate;
      this.#end("done");
    } catch (cause) {
      if (cause instanceof OutdatedRoom) this.#end("outdated");
      else if (this.#detectNeedForCopies(cause)) this.release("the task starts again");
      else this.#fail(cause);
    }
  }

  /** Returns true if the task has thrown because its state is frozen, or because it has kept a draft. Its next attempts get copies. */
  #detectNeedForCopies(cause: unknown): boolean {
    const { logger, taskBudget } = this.#context;
    const callback = this.#host.definition.tasks.get(this.#job.name);
    if (callback === undefined || this.#needsCopies) return false;

    const hasClonedDraft = this.#lastUpdate !== undefined && isFailedClone(cause);
    if (!hasClonedDraft && !this.state.isRefusedChange(cause)) return false;

    taskBudget.needCopies.add(callback);
    logger.warn("task cannot use the state that it shares, and starts again with a copy", {
      topic: this.#host.topic,
      name: this.#job.name,
      fix: hasClonedDraft
        ? "to keep part of room.state, call structuredClone within task.update"
        : "copy a part of task.state before you change it, as toSorted does",
    });
    return true;
  }

  abort(why: string): void {
    if (this.#isOver) return;

    this.#isOver = true;
    this.#controller.abort(new DOMException(why, "AbortError"));
    this.#batcher.stopHolding();
  }

  flush(): Promise<unknown> | undefined {
    return this.#batcher.flush();
  }

  /** Ends the attempt without a failure. The task starts again on its successor, or else on any node. */
  release(why = "the node stops"): void {
    if (this.#isOver) return;

    this.abort(why);
    this.#submitEnd("released");
  }

  #update(change: (room: UntypedRoom) => unknown): Promise<void> {
    this.#lastUpdate = this.#batcher.add((room) => {
      try {
        return change(room);
      } catch (cause) {
        // `edit` deals with a clone that fails within the update.
        if (!isFailedClone(cause)) this.#detectNeedForCopies(cause);
        throw cause;
      }
    });
    return this.#lastUpdate;
  }

  /**
   * A call times out whether the store or this node is slow, so it is repeated unless a request to the store has failed. It keeps its id,
   * so it commits once.
   */
  async #commit(updates: TaskUpdate["updates"]): Promise<Reply> {
    const { ids, clock, counters, options } = this.#context;
    const { signal } = this.#controller;
    const operation: TaskUpdate = {
      kind: "task-update",
      id: ids.next(),
      deadlineMs: clock.now() + UPDATE_MS_MAX,
      lease: this.#lease,
      signal,
      needsCopy: this.#needsCopies,
      updates,
    };

    for (;;) {
      const storeErrors = counters.store_errors_total;
      const timesOutAtMs = clock.monotonic() + options.timeoutMs;
      const reply = await this.#host.update(operation);

      const hasTimedOut = reply === failures.unavailable && clock.monotonic() >= timesOutAtMs;
      const isNodeSlow = hasTimedOut && counters.store_errors_total === storeErrors;
      if (!isNodeSlow || this.#isOver || clock.now() >= operation.deadlineMs) return reply;
    }
  }

  #fail(cause: unknown): void {
    // An aborted task usually throws. That is how it ends, and no fault.
    if (this.#isOver) return;

    const { name, attempts } = this.#job;
    const { topic } = this.#host;
    if (this.#save !== undefined) this.#context.counters.save_failures_total++;
    reportCrash(this.#context, { kind: "task", cause }, { topic, name, attempt: attempts });
    this.#context.reportError(cause, { kind: "task", topic: endedTopicOf(topic) ?? topic, event: name });

    this.abort("the attempt has failed");
    this.#submitEnd("failed", summaryOf(cause));
  }

  #end(outcome: TaskEnd["outcome"]): void {
    if (this.#isOver) return;

    this.#isOver = true;
    this.#submitEnd(outcome);
  }

  #submitEnd(outcome: TaskEnd["outcome"], error?: string): void {
    const id = this.#context.ids.next();
    this.#host.end({
      kind: "task-end",
      id,
      deadlineMs: Number.POSITIVE_INFINITY,
      lease: this.#lease,
      outcome,
      error,
    });
  }
}
