import type { SaveDefinition } from "../../channels/room-definition.js";
import type { Reply } from "../../shared/result.js";
import { AWAITS_TASK } from "../commit/first-state.js";
import type { CommitHead, WorkingCopy } from "../commit/working-copy.js";
import { failures } from "../failures.js";
import { idOf } from "../jobs/attempts.js";
import type { TaskEnd } from "../operations.js";
import type { RoomRecord, SaveMark, TaskJob } from "../record.js";
import type { Change } from "../state/changes.js";
import { diff } from "../state/diff.js";
import { endedTopicOf } from "../storage/system-keys.js";
import { checkKeys, isCheckKey, isInDoubt, nextRevision, unplannedSaveAtMs } from "./save-mark.js";

/** What one commit does about its room's save. Create it before anything else changes the room, and call `finish` last. */
export class SaveChanges {
  /** Set while a restored room checks itself. Nothing may change its state then, and this is what callers get instead. */
  readonly refusal: Reply | undefined = undefined;
  /** Whether the room must end without a save, so that it loads again. */
  dropsRoom = false;

  readonly #save: SaveDefinition;
  readonly #room: WorkingCopy;
  readonly #nowMs: number;
  /** Undefined unless the room was open. */
  readonly #base: RoomRecord | undefined;
  readonly #restoredAtMs: number | undefined;
  #mark: SaveMark | undefined;
  /** The save or the check, as this commit has found or added it. */
  readonly #job: TaskJob | undefined;

  /** `restoredAtMs` is undefined for a document, to which a restore does no harm. */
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
    this.#base = base?.status === "open" ? base : undefined;
    this.#restoredAtMs = restoredAtMs;
    this.#mark = base?.saves;

    if (this.#base !== undefined) this.#catchUp(this.#base, topic);

    this.#job = this.#find();
    if (this.#job !== undefined && isCheckKey(this.#job.key))
      this.refusal = this.#job.lastError === undefined ? AWAITS_TASK : failures.restored;
  }

  /** Plans what the last writer couldn't: the check after a restore, and the save after a change without this code. */
  #catchUp(base: RoomRecord, topic: string): void {
    const isRestored = this.#restoredAtMs !== undefined && isInDoubt(base, this.#restoredAtMs);
    const dueAtMs = isRestored ? this.#nowMs : unplannedSaveAtMs(base, this.#save);
    if (dueAtMs === undefined) return;

    // The last state of an ended room must not outrank the changes of the next room, unless an operator has chosen it.
    // After a save that was given up, the next room may have begun.
    const found = this.#find();
    const hasEnded = endedTopicOf(topic) !== undefined;
    const isChosen = !isRestored && base.saves !== undefined && found !== undefined;
    this.#raiseRevision(hasEnded && !isChosen ? base.committedAtMs : this.#nowMs);

    const key = this.#keyAfter(base.saves, isRestored, found?.key ?? "");
    if (found === undefined && hasEnded) this.#rekeyGivenUp(key);
    else if (found?.key !== key) this.#replaceJob(key, dueAtMs);
  }

  #keyAfter(mark: SaveMark | undefined, isRestored: boolean, key: string): string {
    const needsCheck = isRestored || isCheckKey(key);
    if (mark?.reloads) return needsCheck ? checkKeys.reload : key;
    if (isRestored) return checkKeys.hold;

    // An operator who has chosen the state has ended the check.
    return mark === undefined ? key : "";
  }

  /** Only an operator's retry runs this save again. After a restore, it needs the check too. */
  #rekeyGivenUp(key: string): void {
    const { failedJobs } = this.#room;
    const id = idOf({ name: this.#save.task, key: "" });
    const failed = failedJobs.get(id);
    if (failed === undefined || key === "") return;

    const { name, attempts, lastError, failedAtMs } = failed;
    failedJobs.delete(id);
    failedJobs.set(idOf({ name, key }), { name, key, attempts, lastError, failedAtMs });
  }

  noteEnd({ lease, outcome }: TaskEnd): void {
    this.dropsRoom ||= outcome === "outdated" && lease === this.#job?.lease?.id;
  }

  /** Plans the next save, and returns the mark for the new record. `changes` is undefined for a room that begins or expires. */
  finish(changes: readonly Change[] | undefined): SaveMark | undefined {
    if (this.dropsRoom) return this.#mark;

    const room = this.#room;
    const job = this.#find();
    const hasChanged = this.#hasChanged(changes);

    const hasPassedCheck = this.refusal !== undefined && job === undefined;
    const isNew = this.#base === undefined || this.#mark === undefined;
    if (hasChanged || hasPassedCheck || isNew) this.#raiseRevision(this.#nowMs);
    const revision = this.#mark?.revision;

    if (room.status !== "open") {
      if (hasChanged || this.#job !== undefined) this.#addFinalTask();
    } else if (job === undefined) {
      // A save that has finished has left the jobs. It covers the state only if that hasn't changed since it began.
      const isUnsaved = hasChanged || (this.#job !== undefined && this.#job.revision !== revision);
      if (isUnsaved) this.#replaceJob("", this.#nowMs + this.#save.delayMs);
    } else if (job.lease !== undefined && job.lease.id !== this.#job?.lease?.id) {
      room.jobs.set(idOf(job), { ...job, revision });
    }
    return this.#mark;
  }

  #hasChanged(changes: readonly Change[] | undefined): boolean {
    const { stateBefore = null, state } = this.#room;
    const { document } = this.#save;
    if (state === undefined) return false;

    if (document !== undefined) return document.editsIn(stateBefore) !== document.editsIn(state);
    return (changes ?? diff(stateBefore, state)).length > 0;
  }

  /** A room has either its save or its check. */
  #find(): TaskJob | undefined {
    for (const job of this.#room.jobs.values()) if (job.name === this.#save.task) return job;
    return undefined;
  }

  #raiseRevision(atMs: number): void {
    const known = this.#restoredAtMs;
    const restoredAtMs = known === undefined ? undefined : Math.max(known, this.#mark?.restoredAtMs ?? 0);
    this.#mark = { revision: nextRevision(this.#mark, atMs), restoredAtMs };
  }

  #replaceJob(key: string, dueAtMs: number): void {
    const { jobs, failedJobs } = this.#room;
    const job = { name: this.#save.task, key, dueAtMs, attempts: 0 };

    const replaced = this.#find();
    if (replaced !== undefined) jobs.delete(idOf(replaced));
    failedJobs.delete(idOf({ ...job, key: "" }));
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
