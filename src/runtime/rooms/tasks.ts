import type { Job, RoomRecord } from "../../core/rooms/record.js";
import { SimurghError, stackOf } from "../errors.js";
import type { Reply } from "../result.js";
import type { RoomDefinition, UntypedRoom, UntypedTask } from "../session/room-definition.js";
import { failures } from "./failures.js";
import type { TaskEnd, TaskUpdate } from "./operations.js";
import type { RoomContext } from "./room-context.js";
import { copyOf, isNewerThanCode, migratedStateOf } from "./state.js";

/** The room of some tasks. */
export interface TaskHost {
  readonly topic: string;
  readonly definition: RoomDefinition;
  /** Commits an operation on this node, and resolves with its reply. */
  call(operation: TaskUpdate): Promise<Reply>;
  /** Commits an operation on this node, however long the store is away. */
  submit(operation: TaskEnd): void;
}

/** The tasks of a room that run on this node. The record decides which ones: those whose lease this process holds. */
export class Tasks {
  readonly #host: TaskHost;
  readonly #context: RoomContext;
  /** By the id of the lease. An attempt that has ended stays until the record says so, or it would start again. */
  readonly #attempts = new Map<string, Attempt>();
  #isStopping = false;

  constructor(host: TaskHost, context: RoomContext) {
    this.#host = host;
    this.#context = context;
  }

  get size(): number {
    return this.#attempts.size;
  }

  holds(lease: string): boolean {
    return this.#attempts.has(lease);
  }

  /** Starts and aborts attempts, so that they match the record. */
  follow(record: RoomRecord | undefined): void {
    const own = new Map<string, Job>();
    if (record !== undefined && !isNewerThanCode(record, this.#host.definition)) {
      for (const job of record.jobs) {
        if (job.lease?.holder === this.#context.ids.process) own.set(job.lease.id, job);
      }
    }

    for (const [lease, attempt] of this.#attempts) {
      if (own.has(lease)) continue;

      this.#attempts.delete(lease);
      attempt.abort("the task was cancelled, or runs on another node");
    }

    for (const [lease, job] of own) {
      if (record === undefined || this.#attempts.has(lease)) continue;

      const attempt = new Attempt(this.#host, this.#context, lease, job);
      this.#attempts.set(lease, attempt);
      // The commit that took the lease may have been under way when the node began to stop.
      if (this.#isStopping) attempt.release();
      else void attempt.run(record);
    }
  }

  /** Aborts all attempts, and offers their tasks to the other nodes. */
  stop(): void {
    this.#isStopping = true;
    for (const attempt of this.#attempts.values()) attempt.release();
  }
}

class Attempt {
  readonly #host: TaskHost;
  readonly #context: RoomContext;
  readonly #lease: string;
  readonly #job: Job;
  readonly #controller = new AbortController();
  /** Updates are committed in order, so this one settles last. */
  #lastUpdate: Promise<void> | undefined = undefined;
  #isOver = false;

  constructor(host: TaskHost, context: RoomContext, lease: string, job: Job) {
    this.#host = host;
    this.#context = context;
    this.#lease = lease;
    this.#job = job;
  }

  /** Never rejects. */
  async run(record: RoomRecord): Promise<void> {
    const { topic, definition } = this.#host;
    const { name, key, attempts } = this.#job;

    // The clients hear of the commit that has started the task before they hear of the task.
    await undefined;
    if (this.#isOver) return;

    try {
      const task: UntypedTask = {
        topic,
        key,
        attempt: attempts,
        state: copyOf(migratedStateOf(definition, record)),
        signal: this.#controller.signal,
        update: (change) => this.#update(change),
      };
      await definition.tasks.get(name)?.(task);
      await this.#lastUpdate;
      this.#end("done");
    } catch (cause) {
      this.#fail(cause);
    }
  }

  abort(why: string): void {
    if (this.#isOver) return;

    this.#isOver = true;
    this.#controller.abort(new DOMException(why, "AbortError"));
  }

  release(): void {
    if (this.#isOver) return;

    this.abort("the node stops");
    this.#submitEnd("released");
  }

  #update(change: (room: UntypedRoom) => unknown): Promise<void> {
    const update = this.#commit(change);

    // A task need not await its updates. If one fails, later ones must not continue as if it had counted.
    update.catch((cause: unknown) => this.#fail(cause));
    this.#lastUpdate = update;
    return update;
  }

  async #commit(change: (room: UntypedRoom) => unknown): Promise<void> {
    const { signal } = this.#controller;
    const { ids, clock, options } = this.#context;
    signal.throwIfAborted();

    const deadlineMs = clock.now() + options.timeoutMs;
    const reply = await this.#host.call({
      kind: "task-update",
      id: ids.next(),
      deadlineMs,
      lease: this.#lease,
      signal,
      change,
    });
    if (reply.status === "ok") return;

    // A failed update also aborts the attempt, but its reason says more.
    const { reason } = Object(reply.response);
    if (reason === failures.taskAborted.response.reason) signal.throwIfAborted();
    throw new SimurghError("room_unavailable", `task.update failed: ${reason}`);
  }

  #fail(cause: unknown): void {
    // An aborted task usually throws. That is how it ends, and no fault.
    if (this.#isOver) return;

    const { counters, logger } = this.#context;
    const { name, attempts } = this.#job;
    counters.crashes_total++;
    logger.error("task crashed", { topic: this.#host.topic, name, attempt: attempts, error: stackOf(cause) });

    this.abort("the attempt has failed");
    this.#submitEnd("failed");
  }

  #end(outcome: TaskEnd["outcome"]): void {
    if (this.#isOver) return;

    this.#isOver = true;
    this.#submitEnd(outcome);
  }

  #submitEnd(outcome: TaskEnd["outcome"]): void {
    const id = this.#context.ids.next();
    this.#host.submit({
      kind: "task-end",
      id,
      deadlineMs: Number.POSITIVE_INFINITY,
      lease: this.#lease,
      outcome,
    });
  }
}
