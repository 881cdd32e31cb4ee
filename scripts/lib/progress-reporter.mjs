import { writeFileSync } from "node:fs";
import { relative } from "node:path";

/** How many of the slowest files are listed. */
const SLOWEST_COUNT = 20;

/** A faster file isn't worth a line. */
const LISTED_MS_MIN = 5_000;

/**
 * A reporter for Vitest. It keeps the number of finished files in the file that `SIMURGH_PROGRESS` names, and lists the slowest ones in
 * the file that `SIMURGH_SLOWEST` names.
 */
export default class ProgressReporter {
  #files = 0;
  /** @type {{ path: string, ms: number }[]} */
  #finished = [];

  /** @param {readonly unknown[]} files */
  onTestRunStart(files) {
    this.#files = files.length;
    this.#writeProgress();
  }

  /** @param {import("vitest/node").TestModule} file */
  onTestModuleEnd(file) {
    const { collectDuration, duration } = file.diagnostic();
    this.#finished.push({ path: relative(process.cwd(), file.moduleId), ms: collectDuration + duration });
    this.#writeProgress();
  }

  onTestRunEnd() {
    const slowest = this.#finished
      .filter(({ ms }) => ms >= LISTED_MS_MIN)
      .sort((a, b) => b.ms - a.ms)
      .slice(0, SLOWEST_COUNT);
    const lines = slowest.map(({ path, ms }) => `${(ms / 1000).toFixed(1).padStart(24)} s  ${path}\n`);

    writeFileSync(String(process.env.SIMURGH_SLOWEST), lines.join(""));
  }

  #writeProgress() {
    writeFileSync(String(process.env.SIMURGH_PROGRESS), `${this.#finished.length} of ${this.#files} files`);
  }
}
