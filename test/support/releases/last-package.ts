import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { buildRelease } from "../../../bench/src/last-release.js";

/** Turns a copy of the built package into the last release, with its command line. That is built from the history of this repository. */
export function downgradePackage(folder: string): void {
  const release = buildRelease();

  for (const part of ["dist", "package.json"]) {
    rmSync(join(folder, part), { recursive: true });
    cpSync(join(release, part), join(folder, part), { recursive: true });
  }
}
