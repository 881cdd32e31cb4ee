/** File operations for a folder that several processes change at the same time. */

import {
  closeSync,
  constants,
  fdatasync,
  fsync,
  type NoParamCallback,
  open,
  openSync,
  readFileSync,
  readSync,
  write,
} from "node:fs";
import { mkdir, readdir, rmdir, stat, unlink } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { isWindows } from "../../system/windows.js";
import { retryWhileBusy } from "./windows-files.js";

// Closing a file that is on the disk does not block. A `FileHandle` would still send that through the thread pool, four times a commit.
const openFile = promisify(open);
const writeText = promisify(write);
const syncData = promisify((file: number, done: NoParamCallback) => fdatasync(file, done));
const syncAll = promisify((file: number, done: NoParamCallback) => fsync(file, done));

/** Most first lines are shorter. */
const FIRST_READ_BYTES = 1_024;

/** Resolves with undefined if the operation fails with one of the codes. */
export function unless<Result>(
  codes: readonly string[],
  operation: () => Promise<Result>,
): Promise<Result | undefined> {
  return retryWhileBusy(async () => {
    try {
      return await operation();
    } catch (cause) {
      if (codes.includes(Object(cause).code)) return undefined;
      throw cause;
    }
  });
}

/** Like `unless`, for an operation that blocks. It isn't retried. */
export function unlessSync<Result>(codes: readonly string[], operation: () => Result): Result | undefined {
  try {
    return operation();
  } catch (cause) {
    if (codes.includes(Object(cause).code)) return undefined;
    throw cause;
  }
}

export function unlessMissing<Result>(operation: () => Promise<Result>): Promise<Result | undefined> {
  return unless(["ENOENT"], operation);
}

/** The names in a folder. Empty if it does not exist. */
export async function list(folder: string): Promise<string[]> {
  return (await unlessMissing(() => readdir(folder))) ?? [];
}

/** Blocks for one small read. A list does this for each room, and three trips through the thread pool cost far more than the read. */
export async function readFirstLine(path: string): Promise<string> {
  const file = openSync(path, "r");

  try {
    const buffer = Buffer.allocUnsafe(FIRST_READ_BYTES);
    const start = buffer.subarray(0, readSync(file, buffer, { position: 0 }));
    const bytes = start.includes("\n") ? start : readFileSync(file);
    return bytes.toString("utf8", 0, bytes.indexOf("\n"));
  } finally {
    closeSync(file);
  }
}

export async function removeFile(path: string): Promise<void> {
  await unlessMissing(() => unlink(path));
}

export async function removeIfEmpty(folder: string): Promise<void> {
  await unless(["ENOENT", "ENOTEMPTY", "EEXIST"], () => rmdir(folder));
}

/** Creates a folder and those above it. Resolves with the folders that have got a new name. */
async function createFolders(folder: string): Promise<string[]> {
  const topmost = await unlessMissing(() => mkdir(folder, { recursive: true }));
  if (topmost === undefined) return [];

  const parents: string[] = [];
  for (let created = folder; created.length >= topmost.length; created = dirname(created)) {
    parents.push(dirname(created));
  }
  return parents;
}

/**
 * Creates a file, and its folder if necessary, and waits until the names of new folders are on the disk. If only that fails, `release`
 * gets the result of `create`.
 */
export async function inFolder<Result>(
  path: string,
  create: () => Promise<Result>,
  release?: (result: Result) => void,
): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    const parents = attempt === 1 ? [] : await createFolders(dirname(path));

    // Another process may remove the folder again while it is empty, so the file must not wait for a slow disk.
    const [created, synced] = await Promise.allSettled([
      retryWhileBusy(create),
      // A process may be allowed to create a name in a folder that it cannot open.
      Promise.all(parents.map((parent) => unless(["EACCES"], () => syncFolder(parent)))),
    ]);

    if (synced.status === "rejected") {
      if (created.status === "fulfilled") release?.(created.value);
      throw synced.reason;
    }
    if (created.status === "fulfilled") return created.value;
    if (Object(created.reason).code !== "ENOENT" || attempt === 5) throw created.reason;
  }
}

/** Writes a new file, and waits until it is on the disk, with its name. */
export function writeSynced(path: string, text: string): Promise<void> {
  return createSynced(path, text, "w");
}

/** Appends to a file or creates it, and waits until the text is on the disk. */
export async function appendSynced(path: string, text: string): Promise<void> {
  const existing = await unlessMissing(() => openFile(path, constants.O_WRONLY | constants.O_APPEND));

  if (existing === undefined) await createSynced(path, text, "a");
  else await writeAndClose(existing, path, text);
}

async function createSynced(path: string, text: string, mode: "w" | "a"): Promise<void> {
  const file = await inFolder(path, () => openFile(path, mode, 0o600), closeSync);

  await writeAndClose(file, path, text);
  await syncFolder(dirname(path));
}

async function writeAndClose(file: number, path: string, text: string): Promise<void> {
  try {
    // One call, so that the appends of several processes do not mix.
    const { bytesWritten } = await writeText(file, text);
    if (bytesWritten < Buffer.byteLength(text))
      throw new Error(`${path} was only partly written: is the disk full?`);

    await syncData(file);
  } finally {
    closeSync(file);
  }
}

/** Waits until the names in a folder are on the disk. Windows has no way to do this. */
export async function syncFolder(folder: string): Promise<void> {
  if (isWindows) return;

  const file = await unlessMissing(() => openFile(folder, "r"));
  if (file === undefined) return;

  try {
    await syncAll(file);
  } finally {
    closeSync(file);
  }
}

export async function isWrittenBefore(path: string, timeMs: number): Promise<boolean> {
  const writtenAtMs = (await unlessMissing(() => stat(path)))?.mtimeMs;
  return writtenAtMs !== undefined && writtenAtMs < timeMs;
}
