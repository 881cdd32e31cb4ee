/** Tells which final task makes a call, so that the call doesn't wait for that task. Only the async context links the two. */

import { AsyncLocalStorage } from "node:async_hooks";
import { callingTask } from "../../shared/calling-task.js";
import type { Job } from "../record.js";
import { idOf } from "./attempts.js";

const current = new AsyncLocalStorage<string | undefined>();
let runningCount = 0;

/** Identifies a final task in the whole store. `room` is its room of final tasks. */
export function finalTaskIdOf(room: string, job: Pick<Job, "name" | "key">): string {
  return `${idOf(job)} ${room}`;
}

export async function runAsFinalTask(id: string, run: () => unknown): Promise<void> {
  callingTask.get = callingFinalTask;
  runningCount++;
  try {
    await current.run(id, run);
  } finally {
    // Before Node 24, an enabled context slows down every promise of the process.
    if (--runningCount === 0) current.disable();
  }
}

/** The id of the final task that is calling, if any. */
export function callingFinalTask(): string | undefined {
  return current.getStore();
}

/** For work that a final task may set off, but that serves other callers too. */
export function outsideFinalTask(run: () => void): void {
  if (current.getStore() === undefined) run();
  else current.run(undefined, run);
}
