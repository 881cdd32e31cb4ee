/** The files in `test/released`. */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import { root } from "../package/installed-package.js";

export const releasedFolder = join(root, "test/released");

/** Paths in the folder of a release, and their texts. */
export type Files = Record<string, string>;

export function readReleased(version: string, path: string): string {
  return readFileSync(join(releasedFolder, version, path), "utf8");
}

/** The programs and names of a release. Only the last release has any. */
export function releasedPrograms(version: string): Files {
  const base = join(releasedFolder, version);
  const paths = readdirSync(base, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(base, join(entry.parentPath, entry.name)).replaceAll(sep, "/"))
    .filter((path) => !path.startsWith("stored/"));

  return Object.fromEntries(paths.sort().map((path) => [path, readReleased(version, path)]));
}

export function writeFiles(folder: string, files: Files): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}
