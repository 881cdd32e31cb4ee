import type { SaveDefinition } from "../../channels/room-definition.js";
import type { Reply } from "../../shared/result.js";
import { AWAITS_TASK } from "../commit/first-state.js";
import type { CommitHead, WorkingCopy } from "../commit/working-copy.js";
import { failures } from "../failures.js";
import { idOf } from "../jobs/attempts.js";
import type { RoomRecord, SaveMark, TaskJob } from "../record.js";
import { endedTopicOf } from "../storage/system-keys.js";
import { CHECK_KEY, isInDoubt, nextRevision, unplannedSaveAtMs } from "./save-mark.js";

/** What one commit does about its room's save. Create it before anything else changes the room, and call `finish` last. */
export class SaveChanges {
  /** What actions get instead of running, while the room checks itself after a restore. */
  readonly refusal: Reply | undefined = undefined;

  readonly #save: SaveDefinition;
  readonly #room: WorkingCopy;
  readonly #nowMs: number;
  readonly #wasOpen: boolean;
  readonly #restoredAtMs: number | undefined;
  #mark: SaveMark | undefined;
  /** The save or the check, as this commit has found or added it. */
  readonly #job: TaskJob | undefined = undefined;

  /** `restoredAtMs` is undefined if the save merges, so that a restore doesn't matter. */
  constructor(
    save: SaveDefinition,
    { topic, nowMs }: CommitHead,
    room: WorkingCopy,
    base: RoomRecord | undefined,
    restoredAtMs: number | undefined,
  ) {
    this.#save = save;
    this.#room = room;
    this.#nowMs = nowMs;
    this.#restoredAtMs = restoredAtMs;
    this.#wasOpen = base?.status === "open";
    this.#mark = base?.saves;
    if (base?.status !== "open") return;

    const found = this.#find();
    const hasEnded = endedTopicOf(topic) !== undefined;
    const isRestored = restoredAtMs !== undefined && isInDoubt(base, restoredAtMs);
    const dueAtMs = unplannedSaveAtMs(base, save);

    if (isRestored || dueAtMs !== undefined) {
      // The last state of an ended room must not get a higher revision than the changes of the next room.
      this.#raiseRevision(hasEnded ? base.committedAtMs : nowMs);

      // An operator's change also ends a check, because the operator has chosen this state.
      const isChosen = found?.key === CHECK_KEY && base.saves !== undefined;
      const needsJob = found === undefined ? !hasEnded : isRestored || isChosen;
      if (needsJob) this.#replaceJob(isRestored ? CHECK_KEY : "", isRestored ? nowMs : (dueAtMs ?? nowMs));
    }

    this.#job = this.#find();
    if (this.#job?.key === CHECK_KEY)
      this.refusal = this.#job.lastError === undefined ? AWAITS_TASK : failures.restored;
  }

  /** Plans the next save, and returns the mark for the new record. */
  finish(hasChanged: boolean): SaveMark | undefined {
    const room = this.#room;
    const job = this.#find();

    const hasPassedCheck = this.#job?.key === CHECK_KEY && job === undefined && room.status === "open";
    if (hasChanged || hasPassedCheck || !this.#wasOpen) this.#raiseRevision(this.#nowMs);
    const revision = this.#mark?.revision;

    // A save that has finished has left the jobs. It covers the state only if that hasn't changed since it began.
    const isUnsaved = hasChanged || (this.#job !== undefined && this.#job.revision !== revision);

    if (room.status !== "open") {
      if (hasChanged || this.#job !== undefined) this.#addFinalTask();
    } else if (job === undefined) {
      if (isUnsaved) this.#replaceJob("", this.#nowMs + this.#save.delayMs);
    } else if (job.lease !== undefined && job.lease.id !== this.#job?.lease?.id) {
      room.jobs.set(idOf(job), { ...job, revision });
    }
    return this.#mark;
  }

  /** A room has either its save or its check. */
  #find(): TaskJob | undefined {
    for (const job of this.#room.jobs.values()) if (job.name === this.#save.task) return job;
    return undefined;
  }

  #raiseRevision(atMs: number): void {
    const restoredAtMs = this.#restoredAtMs && Math.max(this.#restoredAtMs, this.#mark?.restoredAtMs ?? 0);
    this.#mark = { revision: nextRevision(this.#mark, atMs), restoredAtMs };
  }

  #replaceJob(key: string, dueAtMs: number): void {
    const { jobs, failedJobs } = this.#room;
    const job = { name: this.#save.task, key, dueAtMs, attempts: 0 };

    const replaced = this.#find();
    if (replaced !== undefined) jobs.delete(idOf(replaced));
    failedJobs.delete(idOf(job));
    jobs.set(idOf(job), job);
  }

  /** The end of the room has aborted a running save, which gets time to stop. */
  #addFinalTask(): void {
    const { task: name, delayMs } = this.#save;
    const dueAtMs = this.#nowMs + (this.#job?.lease === undefined ? 0 : delayMs);
    const job = { name, key: this.#job?.key ?? "", dueAtMs, attempts: 0 };

    this.#room.failedJobs.delete(idOf(job));
    this.#room.finalTasks = [...this.#room.finalTasks, job];
  }
}
