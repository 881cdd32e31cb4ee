/** Where the files of Windows differ from those of POSIX. On other systems, these functions only run their operation. */

import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { isWindows } from "../../system/windows.js";

/** The pauses double, so together they take about 2 s. */
const PAUSE_MS_MAX = 1_024;

/** Flags of libuv for which Node has no names: no other process can open the file, and it is deleted when it is closed. */
const UV_FS_O_EXLOCK = 0x1000_0000;
const UV_FS_O_TEMPORARY = 0x40;

/**
 * Windows refuses a file while a virus scanner or an indexer has it open, and while a file that was deleted is still being read.
 * Both are temporary, so the operation is retried.
 */
export function retryWhileBusy<Result>(operation: () => Promise<Result>): Promise<Result> {
  return isWindows ? retry(operation) : operation();
}

async function retry<Result>(operation: () => Promise<Result>): Promise<Result> {
  for (let pauseMs = 1; ; pauseMs *= 2) {
    try {
      return await operation();
    } catch (cause) {
      const isBusy = ["EBUSY", "EPERM"].includes(Object(cause).code);
      if (!isBusy || pauseMs > PAUSE_MS_MAX) throw cause;
    }
    await pause(pauseMs);
  }
}

/**
 * For a rename or a removal that only one process may win. Windows first opens the file by its name, and then changes the open file, so
 * two processes could both succeed. They take turns with a lock in `folder`, which the system releases if a process dies. Rejects with
 * `EBUSY` while another process has the lock.
 */
export function asOneStep(folder: string, operation: () => Promise<void>): Promise<void> {
  return isWindows ? withLock(join(folder, "lock"), operation) : operation();
}

async function withLock(path: string, operation: () => Promise<void>): Promise<void> {
  const lock = await open(path, constants.O_CREAT | constants.O_WRONLY | UV_FS_O_EXLOCK | UV_FS_O_TEMPORARY);

  try {
    await operation();
  } finally {
    await lock.close();
  }
}
