import { oncePerList } from "../once-per-list.js";
import type { FailedJob, Job, RoomHead } from "../record.js";

/** The memory of a timer or task beside its texts: the object, and its places in its list's index and JSON. */
const JOB_BYTES = 400;

/** A character can take two bytes, in the job, its id and its list's JSON. */
const BYTES_PER_CHARACTER = 6;

const heapBytesOfList = oncePerList((jobs: readonly (Job | FailedJob)[]) =>
  jobs.reduce(
    (bytes, { name, key, lastError = "" }) =>
      bytes + JOB_BYTES + BYTES_PER_CHARACTER * (name.length + key.length + lastError.length),
    0,
  ),
);

/** The memory of a record's timers and tasks, including the given-up ones. */
export function heapBytesOfJobs(record: RoomHead | undefined): number {
  return record === undefined ? 0 : heapBytesOfList(record.jobs) + heapBytesOfList(record.failedJobs);
}
