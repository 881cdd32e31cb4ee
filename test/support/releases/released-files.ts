/** The files in `test/released`. Each text is stored once, and `copies.json` of a release names the files that repeat another one. */

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, posix, relative, sep } from "node:path";
import { root } from "../package/installed-package.js";

export const releasedFolder = join(root, "test/released");

const copiesFile = "copies.json";

/** Paths in the folder of a release, and their texts. */
export type Files = Record<string, string>;

/** The paths of all stored files below a folder of `test/released`, sorted. */
export function storedPaths(folder = ""): string[] {
  const base = join(releasedFolder, folder);

  return readdirSync(base, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name !== copiesFile)
    .map((entry) => relative(base, join(entry.parentPath, entry.name)).replaceAll(sep, "/"))
    .sort();
}

/** For each path of a release that repeats another file, the path of that file in `test/released`. */
function copiesOf(version: string): Record<string, string> {
  const path = join(releasedFolder, version, copiesFile);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {};
}

export function readReleased(version: string, path: string): string {
  return readFileSync(join(releasedFolder, copiesOf(version)[path] ?? posix.join(version, path)), "utf8");
}

/** All files of a release, or those below one of its folders, by their paths from there. */
export function releasedFiles(version: string, folder = ""): Files {
  const prefix = folder === "" ? "" : `${folder}/`;
  const paths = [...storedPaths(version), ...Object.keys(copiesOf(version))];
  const chosen = paths.filter((path) => path.startsWith(prefix));

  return Object.fromEntries(chosen.map((path) => [path.slice(prefix.length), readReleased(version, path)]));
}

export function writeFiles(folder: string, files: Files): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

/** Adds the folder of a release. */
export function storeRelease(version: string, files: Files): void {
  const pathsByText = new Map(
    storedPaths().map((path) => [readFileSync(join(releasedFolder, path), "utf8"), path]),
  );
  const own: Files = {};
  const copies: Record<string, string> = {};

  for (const [path, text] of Object.entries(files).sort(([a], [b]) => (a < b ? -1 : 1))) {
    const original = pathsByText.get(text);
    if (original === undefined) {
      own[path] = text;
      pathsByText.set(text, posix.join(version, path));
    } else {
      copies[path] = original;
    }
  }

  writeFiles(join(releasedFolder, version), {
    ...own,
    [copiesFile]: `${JSON.stringify(copies, undefined, 2)}\n`,
  });
}
