import type { RoomDefinition, UntypedRoom } from "../../channels/room-definition.js";
import type { Reply } from "../../shared/result.js";
import { encodeFailedJob } from "../codec.js";
import { failures } from "../failures.js";
import {
  HEALTHY_AFTER_MS,
  idOf,
  LOST_ATTEMPTS_MAX,
  lostPauseMs,
  RESERVATION_MS,
  ROOM_LEASE_MS,
  renewalAtMs,
  retriedMs,
  retryDelayMs,
  waitingJob,
} from "../jobs/attempts.js";
import { failedJob } from "../jobs/failed-jobs.js";
import { oncePerList } from "../once-per-list.js";
import type { TaskEnd, TaskUpdate } from "../operations.js";
import type { FailedJob, Job, TaskJob } from "../record.js";
import type { RoomContext } from "../room-context.js";
import { isCheck } from "../saves/save-mark.js";
import { endedTopicOf } from "../storage/system-keys.js";
import type { KeyedList } from "./keyed-list.js";
import type { WorkingCopy } from "./working-copy.js";

/** Maximum tasks that one commit starts. The others follow with the next commits. */
const NEW_TASKS_MAX = 100;

const LOST_NODE = "its node has died or frozen";

export interface JobWriter {
  readonly topic: string;
  readonly definition: RoomDefinition;
  /** After a failure of the store, other nodes may have been unable to renew a lease, or to say that they have clients in the room. */
  readonly hasStoreFailedLately: boolean;
  /** How many more tasks the node can start. */
  readonly freeTasks: number;
  /** When a job is due. That is earlier than the job says if the process that runs it is lost. */
  dueAtMsOf(job: Job): number;
  isSuccessorFor(job: TaskJob): boolean;
  /** The node that should continue a task which this one releases. Undefined: any. */
  chooseSuccessor(): string | undefined;
  hasOlderCode(process: string): boolean;
  holdsLease(id: string): boolean;
  /** How long the attempt with this lease has been running on this node. */
  runningMsOf(leaseId: string): number;
}

/** What one commit does to the attempts of its room's tasks and timers: it leases them, retries them, and marks them as failed. */
export class JobChanges {
  /** Jobs that `leaseTasks` has changed. */
  steps = 0;
  /** See `Proposal`. */
  newTasks = 0;
  failedJobs = 0;
  hasLeases = false;

  readonly #room: WorkingCopy;
  readonly #writer: JobWriter;
  readonly #context: RoomContext;
  readonly #nowMs: number;

  constructor(room: WorkingCopy, writer: JobWriter, context: RoomContext, nowMs: number) {
    this.#room = room;
    this.#writer = writer;
    this.#context = context;
    this.#nowMs = nowMs;
  }

  /** The topic as the application and its operators know it, also in a room of final tasks. */
  get #topic(): string {
    const { topic } = this.#writer;
    return endedTopicOf(topic) ?? topic;
  }

  #taskWithLease(lease: string): TaskJob | undefined {
    for (const job of this.#room.jobs.values()) if (job.lease?.id === lease) return job;
    return undefined;
  }

  updateByTask({ lease, signal, needsCopy }: TaskUpdate, change: (room: UntypedRoom) => unknown): Reply {
    const job = this.#taskWithLease(lease);
    if (job === undefined || signal.aborted) return failures.taskAborted;

    const reply = this.#room.change(
      { kind: "task", name: job.name, input: [job.key], needsCopy, lease },
      change,
    );
    // `UpdateBatcher` waits for a full outbox, and sends no later update meanwhile.
    if (reply.status === "ok" || reply === failures.historyUnavailable) return reply;

    // A task need not await its updates. Those that follow must not continue as if this one had committed.
    const { reason } = Object(reply.response);
    this.#context.logger.warn("update of a task failed", {
      topic: this.#writer.topic,
      name: job.name,
      reason,
      fix: "look up the reason in docs/room-limits.md#error-replies",
    });
    this.endTask({ lease, outcome: "failed", error: this.#room.explain(reply) });
    return reply;
  }

  endTask({ lease, outcome, error }: Pick<TaskEnd, "lease" | "outcome" | "error">): void {
    const job = this.#taskWithLease(lease);
    if (job === undefined) return;

    this.#room.jobs.delete(idOf(job));

    if (outcome === "failed") this.retryLater({ ...job, lastError: error });
    if (outcome === "released") this.#releaseTask(job, this.#writer.chooseSuccessor());
  }

  #releaseTask(job: TaskJob, successor: string | undefined): void {
    const dueAtMs = this.#nowMs + (successor === undefined ? 0 : RESERVATION_MS);
    this.#room.jobs.set(idOf(job), { ...waitingJob(job, dueAtMs), heir: successor });
  }

  /** Older code aborts its tasks when the state is migrated, and can no longer say so in the room. */
  releaseOutdatedTasks(storedVersion: number | undefined): void {
    const migrates = this.#room.state !== undefined && storedVersion !== this.#writer.definition.stateVersion;
    if (!migrates) return;

    for (const job of this.#room.jobs.values()) {
      if (job.lease !== undefined && this.#writer.hasOlderCode(job.lease.holder))
        this.#releaseTask(job, undefined);
    }
  }

  retryLater(job: Job): void {
    const { name, attempts } = job;
    const failedAttempts = (job.failedAttempts ?? 0) + 1;

    if (retriedMs(failedAttempts) >= (this.#writer.definition.retryMs.get(name) ?? 0)) {
      this.#context.logger.error("timer or task dropped", {
        topic: this.#topic,
        name,
        attempts,
        fix: "fix the cause, and run simurgh rooms retry within 7 days. If the room has ended, first check that the retry can't overwrite what a later room has saved",
      });
      this.#fail(job);
      return;
    }

    const dueAtMs = this.#nowMs + retryDelayMs(failedAttempts);
    this.#room.jobs.set(idOf(job), { ...waitingJob(job, dueAtMs), failedAttempts });
  }

  /** The same commit marks the job as failed and tells the room, so the room is told once. */
  #fail(job: Job): void {
    const { name, key } = job;
    const { givenUp } = this.#writer.definition;

    this.#room.jobs.delete(idOf(job));
    this.#room.failedJobs.set(idOf(job), failedJob(job, this.#nowMs));
    this.failedJobs++;

    if (givenUp !== undefined)
      this.#room.change({ kind: "givenUp", name, input: [key] }, (room) => givenUp(room, { name, key }));
  }

  /** Keeps what fits into the record: first the newest failed jobs, and then the errors. */
  limitFailures(): void {
    const { jobs, failedJobs } = this.#room;
    const neededBytes =
      bytesOfFailedJobs(failedJobs.values()) +
      bytesOfErrors(failedJobs.values()) +
      bytesOfErrors(jobs.values());
    if (neededBytes === 0) return;

    let { spareBytes } = this.#room;
    if (neededBytes <= spareBytes) return;

    const fits = (bytes: number): boolean => {
      spareBytes -= bytes;
      return spareBytes >= 0;
    };

    for (const job of failedJobs.values().toReversed()) {
      if (fits(bytesWithoutError(job))) continue;

      failedJobs.delete(idOf(job));
      const fields = { topic: this.#topic, name: job.name };
      this.#context.logger.error("room has no space to keep a given-up timer or task", fields);
    }

    const limitErrors = <Kept extends Job | FailedJob>(kept: KeyedList<Kept>): void => {
      for (const job of kept.values()) {
        if (job.lastError !== undefined && !fits(bytesOfError(job)))
          kept.set(idOf(job), { ...job, lastError: undefined });
      }
    };
    limitErrors(failedJobs);
    limitErrors(jobs);
  }

  /** Renews the leases of this node, and takes the tasks that are new or whose node has failed. A room on hold runs only its check. */
  leaseTasks(freeTasks: number, isOnHold: boolean): void {
    const nowMs = this.#nowMs;

    for (const job of this.#room.jobs.values()) {
      const isWaiting = job.lease === undefined && job.dueAtMs > nowMs && !this.#writer.isSuccessorFor(job);
      if (isWaiting) continue;

      // The `givenUp` of an earlier task may have cancelled this one.
      const isStillSet = this.#room.jobs.get(idOf(job)) === job;
      if (!isStillSet || !this.#writer.definition.tasks.has(job.name)) continue;

      if (isOnHold && !isCheck(job)) {
        if (job.lease !== undefined) this.#setTask(waitingJob(job, nowMs));
        continue;
      }

      if (job.lease !== undefined && this.#writer.holdsLease(job.lease.id)) {
        if (renewalAtMs(job) <= nowMs) this.#renewLease(job, this.#writer.runningMsOf(job.lease.id));
        continue;
      }

      const hasCapacity = this.newTasks < Math.min(freeTasks, NEW_TASKS_MAX);
      const isDue = this.#writer.isSuccessorFor(job) || this.#writer.dueAtMsOf(job) <= nowMs;
      if (!hasCapacity || !isDue) continue;

      // A lease also runs out while the store is unreachable, which says nothing about the task.
      const hasLostNode = job.lease !== undefined && !this.#writer.hasStoreFailedLately;
      if (hasLostNode) this.#recoverTask(job);
      else this.#takeTask(job);
    }
  }

  /** The node of an attempt has died or frozen. That may be the fault of the task, which must not bring down one node after another. */
  #recoverTask(job: TaskJob): void {
    const { logger, random } = this.#context;
    const lostAttempts = (job.lostAttempts ?? 0) + 1;
    const fields = { topic: this.#topic, name: job.name, lostAttempts };

    // Only an operator gives up a save. Its pauses keep growing instead.
    const isSave = job.name === this.#writer.definition.save?.task;
    if (lostAttempts >= LOST_ATTEMPTS_MAX && !isSave) {
      logger.error("task dropped, because its node has failed in each of its last attempts", {
        ...fields,
        fix: "check whether the task crashes the process, exhausts its memory or blocks it",
      });
      this.steps++;
      this.#fail({ ...job, lastError: LOST_NODE });
      return;
    }

    logger.warn("task has lost its node, and starts again", fields);

    const pauseMs = lostPauseMs(lostAttempts, random.fraction());
    const waiting = { ...waitingJob(job, this.#nowMs + pauseMs), lostAttempts, lastError: LOST_NODE };
    if (pauseMs === 0) this.#takeTask(waiting);
    else this.#setTask(waiting);
  }

  #takeTask(job: TaskJob): void {
    const { ids } = this.#context;
    const lease = { id: ids.next(), holder: ids.process };

    this.newTasks++;
    this.#lease({ ...job, attempts: job.attempts + 1, lease, heir: undefined });
  }

  #renewLease(job: TaskJob, runningMs: number): void {
    this.#lease(runningMs >= HEALTHY_AFTER_MS ? { ...job, lostAttempts: undefined } : job);
  }

  #lease(job: TaskJob): void {
    this.hasLeases = true;
    this.#setTask({ ...job, dueAtMs: this.#nowMs + ROOM_LEASE_MS });
  }

  #setTask(job: TaskJob): void {
    this.steps++;
    this.#room.jobs.set(idOf(job), job);
  }
}

/** With the comma after it. */
function storedBytesOf(value: object): number {
  return Buffer.byteLength(JSON.stringify(value)) + ",".length;
}

function bytesWithoutError(job: FailedJob): number {
  return storedBytesOf(encodeFailedJob({ ...job, lastError: undefined }));
}

function bytesOfError({ lastError }: Job | FailedJob): number {
  return lastError === undefined ? 0 : storedBytesOf({ lastError });
}

const bytesOfFailedJobs = oncePerList((jobs: readonly FailedJob[]) =>
  jobs.reduce((bytes, job) => bytes + bytesWithoutError(job), 0),
);

const bytesOfErrors = oncePerList((jobs: readonly (Job | FailedJob)[]) =>
  jobs.reduce((bytes, job) => bytes + bytesOfError(job), 0),
);
