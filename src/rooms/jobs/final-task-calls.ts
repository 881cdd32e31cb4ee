/** Tells which final task makes a call, so that the call doesn't wait for that task. Only the async context links the two. */

import { AsyncLocalStorage } from "node:async_hooks";
import type { Job } from "../record.js";
import { idOf } from "./attempts.js";

interface FinalTask {
  /** The topic of the ended room. */
  readonly topic: string;
  readonly id: string;
}

const current = new AsyncLocalStorage<FinalTask | undefined>();
let runningCount = 0;

/** Identifies a final task in the whole store. `room` is its room of final tasks. */
export function finalTaskIdOf(room: string, job: Pick<Job, "name" | "key">): string {
  return `${idOf(job)} ${room}`;
}

export async function runAsFinalTask(task: FinalTask, run: () => unknown): Promise<void> {
  runningCount++;
  try {
    await current.run(task, run);
  } finally {
    // Before Node 24, an enabled context slows down every promise of the process.
    if (--runningCount === 0) current.disable();
  }
}

/** The id of the final task of this topic that is calling, if any. */
export function callingFinalTask(topic: string): string | undefined {
  const task = current.getStore();
  return task?.topic === topic ? task.id : undefined;
}

/** For work that a final task may set off, but that serves other callers too. */
export function outsideFinalTask(run: () => void): void {
  if (current.getStore() === undefined) run();
  else current.run(undefined, run);
}
