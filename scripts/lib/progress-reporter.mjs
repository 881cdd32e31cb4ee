import { writeFileSync } from "node:fs";

/** A reporter for Vitest. It keeps the number of finished files in the file that `SIMURGH_PROGRESS` names. */
export default class ProgressReporter {
  #files = 0;
  #finished = 0;

  /** @param {readonly unknown[]} files */
  onTestRunStart(files) {
    this.#files = files.length;
    this.#write();
  }

  onTestModuleEnd() {
    this.#finished++;
    this.#write();
  }

  #write() {
    writeFileSync(String(process.env.SIMURGH_PROGRESS), `${this.#finished} of ${this.#files} files`);
  }
}
