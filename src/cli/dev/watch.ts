/** Which files `simurgh dev` watches. */

import { setMaxListeners } from "node:events";
import { lstatSync, readdirSync, watch, watchFile } from "node:fs";
import { basename, join, relative, sep } from "node:path";

/** Other JSON files can be data that the application writes. */
const sourceFile = /\.[cm]?[jt]sx?$|(package|config)\.json$/;
/** Installed packages, and hidden files such as the output of a bundler. */
const ignoredName = /^(\.(?!\.$)|node_modules$)/;

export const POLL_MS = 200;

/** Reports each source file below a folder that changes, even in a new folder. Watches folders, because editors replace files. */
export function watchFolder(root: string, signal: AbortSignal, onChange: (path: string) => void): void {
  // Each folder adds a listener.
  setMaxListeners(0, signal);

  const add = (folder: string, isNew: boolean) => {
    try {
      watch(folder, { signal }, (_event, name) => look(join(folder, name ?? ""), true));
      for (const entry of readdirSync(folder)) look(join(folder, entry), isNew);
    } catch (error) {
      const { code } = Object(error);
      if (code === "ENOENT") onChange(folder);
      // A folder can belong to another user, such as the volume of a database.
      else if (code !== "EACCES") throw error;
    }
  };
  const look = (path: string, isNew: boolean) => {
    const isSource = sourceFile.test(path);
    if (isSource && isNew) onChange(path);
    if (isSource || ignoredName.test(basename(path))) return;
    // Symbolic links are not followed, because they can lead to a parent folder.
    if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) add(path, isNew);
  };
  add(root, false);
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
    if (!isOwnSource || names[0] !== ".." || watched.has(path)) return;

    watched.add(path);
    watchFile(path, { interval: POLL_MS }, (stats) => {
      // Vite imports a temporary file at each start, and deletes it.
      if (stats.isFile()) onChange(path);
    });
  };
}
