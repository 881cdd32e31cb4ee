/** Which files `simurgh dev` watches. */

import { setMaxListeners } from "node:events";
import {
  lstatSync,
  readdirSync,
  realpathSync,
  type Stats,
  type WatchEventType,
  type WatchListener,
  watch,
  watchFile,
} from "node:fs";
import { basename, isAbsolute, join, relative, sep } from "node:path";
import { isWindows } from "../../system/windows.js";

/** Other JSON files can be data that the application writes. */
const sourceFile = /\.[cm]?[jt]sx?$|(package|config)\.json$/;
/** Installed packages, and hidden files such as the output of a bundler. */
const ignoredName = /^(\.(?!\.$)|node_modules$)/;

export const POLL_MS = 200;

/** Reports each source file below a folder that changes, even in a new folder. Watches folders, because editors replace files. */
export function watchFolder(root: string, signal: AbortSignal, onChange: (path: string) => void): void {
  // Each folder adds a listener.
  setMaxListeners(0, signal);

  const stamps = new Map<string, string>();

  const add = (folder: string, isNew: boolean) => {
    try {
      watchEntries(folder, signal, (event, name) => {
        const path = join(folder, name ?? "");
        // Without a name, events were lost.
        if (name === null || !isNoise(event, path)) look(path, true);
      });
      for (const entry of readdirSync(folder)) look(join(folder, entry), isNew);
    } catch (error) {
      const { code } = Object(error);
      if (code === "ENOENT") onChange(folder);
      // A folder can belong to another user, such as the volume of a database.
      else if (code !== "EACCES" && code !== "EPERM") throw error;
    }
  };

  // Windows also reports "change" for a file that was only read, and for a folder in which any file was written.
  const isNoise = (event: WatchEventType, path: string): boolean =>
    isWindows && event === "change" && (!sourceFile.test(path) || stampOf(path) === stamps.get(path));

  const look = (path: string, isNew: boolean) => {
    if (sourceFile.test(path)) {
      stamps.set(path, stampOf(path));
      if (isNew) onChange(path);
    } else if (!ignoredName.test(basename(path)) && statsOf(path)?.isDirectory()) {
      add(path, isNew);
    }
  };

  add(root, false);
}

/** On Windows, the watcher of a deleted folder fails with EPERM, or keeps reporting the folder's absolute path. */
function watchEntries(folder: string, signal: AbortSignal, listener: WatchListener<string>): void {
  const watcher = watch(longPathOf(folder), { signal }, (event, name) => {
    if (name !== null && isAbsolute(name)) watcher.close();
    else listener(event, name);
  });

  watcher.on("error", (error) => {
    if (Object(error).code !== "EPERM") throw error;
  });
}

/**
 * On Windows, some releases of Node abort at the first event in a folder whose path has a short name, such as `RUNNER~1`. Only the native
 * `realpath` expands those.
 */
function longPathOf(folder: string): string {
  try {
    return realpathSync.native(folder);
  } catch {
    // Some drives, such as RAM disks, can be watched but not resolved. If the folder is missing or closed, `watch` throws that error.
    return folder;
  }
}

function stampOf(path: string): string {
  const stats = statsOf(path);
  return `${stats?.ctimeMs} ${stats?.mtimeMs} ${stats?.size}`;
}

/** Undefined for a file that is deleted, or being deleted. Symbolic links are not followed, because they can lead to a parent folder. */
function statsOf(path: string): Stats | undefined {
  try {
    return lstatSync(path);
  } catch {
    return undefined;
  }
}

/**
 * Returns a function that watches an imported source file from then on, if it is outside of `root`. Polls, because a build can
 * replace the whole folder of the file. The paths are real ones, so a linked package of the workspace is not in `node_modules`.
 */
export function importWatcher(root: string, onChange: (path: string) => void): (path: string) => void {
  const watched = new Set<string>();

  return (path) => {
    const names = relative(root, path).split(sep);
    const isOwnSource = sourceFile.test(path) && !names.some((name) => ignoredName.test(name));
    // No relative path leads to another drive.
    const isOutside = names[0] === ".." || isAbsolute(relative(root, path));
    if (!isOwnSource || !isOutside || watched.has(path)) return;

    watched.add(path);
    watchFile(path, { interval: POLL_MS }, (stats) => {
      // Vite imports a temporary file at each start, and deletes it.
      if (stats.isFile()) onChange(path);
    });
  };
}
