/**
 * Decides which changes restart the node of `simurgh dev`. An application that writes a source file while it starts, such as the bundle of
 * its page, would restart itself forever. No system says who has written a file, so such a file is recognised by its timing.
 * A file that the node has already imported always restarts it, so a wrong guess never leaves old code running on the server.
 */

import { statSync } from "node:fs";

/** A start lasts this long after the node listens, because a bundler may still be running. */
const AFTER_LISTEN_MS = 3_000;

/** A file that has cut this many starts in a row short, and changes during the next one too, is written by the application. */
const CUT_STARTS_MAX = 2;

/** One process of the node. */
interface Run {
  /** When its start is over, by `performance.now()`. */
  startEndsAtMs: number;
  /** When it has reported each import, by `Date.now()`. */
  readonly importedAtMs: Map<string, number>;
  /** The files that have changed since it was spawned, and whether the application may have written them. */
  readonly changed: Map<string, boolean>;
  /** Whether the first of them has changed during the start. */
  isCutShort: boolean;
  restart(file: string): void;
}

export class Restarts {
  readonly #onOwnFile: (file: string) => void;
  #run: Run | undefined = undefined;
  /** The files that the application writes while it starts. They still restart the node if they change later. */
  readonly #ownFiles = new Set<string>();
  /** How many starts each file has cut short, since the last complete start. */
  readonly #cutStarts = new Map<string, number>();
  /** The files that have restarted the node after that start. An editor that saves automatically keeps writing them. */
  #savedFiles: ReadonlySet<string> = new Set();

  /** `onOwnFile` is called once for each file that the application is found to write. */
  constructor(onOwnFile: (file: string) => void) {
    this.#onOwnFile = onOwnFile;
  }

  /** Resolves with the first file for which this node must restart. */
  nodeStarts(): Promise<string> {
    if (this.#run !== undefined) this.#learnFrom(this.#run);

    return new Promise((restart) => {
      this.#run = {
        startEndsAtMs: Number.POSITIVE_INFINITY,
        importedAtMs: new Map(),
        changed: new Map(),
        isCutShort: false,
        restart,
      };
    });
  }

  nodeImports(file: string): void {
    if (!this.#run?.importedAtMs.has(file)) this.#run?.importedAtMs.set(file, Date.now());
  }

  nodeListens(): void {
    if (this.#run !== undefined) this.#run.startEndsAtMs = performance.now() + AFTER_LISTEN_MS;
  }

  nodeExited(): void {
    if (this.#run !== undefined) this.#run.startEndsAtMs = performance.now();
  }

  fileChanged(file: string): void {
    const run = this.#run;
    if (run === undefined) return;

    const isStarting = performance.now() < run.startEndsAtMs;
    const mayBeOwn = isStarting && !hasChangedSince(file, run.importedAtMs.get(file));
    if (mayBeOwn && this.#isOwn(file)) return;

    if (run.changed.size === 0) run.isCutShort = isStarting;
    run.changed.set(file, mayBeOwn);
    run.restart(file);
  }

  #isOwn(file: string): boolean {
    if (this.#ownFiles.has(file)) return true;
    if ((this.#cutStarts.get(file) ?? 0) < CUT_STARTS_MAX) return false;

    this.#ownFiles.add(file);
    this.#onOwnFile(file);
    return true;
  }

  #learnFrom({ changed, isCutShort }: Run): void {
    if (!isCutShort) {
      this.#cutStarts.clear();
      this.#savedFiles = new Set(changed.keys());
      return;
    }

    for (const [file, mayBeOwn] of changed) {
      if (!mayBeOwn || this.#savedFiles.has(file)) continue;
      this.#cutStarts.set(file, (this.#cutStarts.get(file) ?? 0) + 1);
    }
  }
}

/** By the time of the file, because the news of a write can arrive after that of the import which follows it. */
function hasChangedSince(file: string, atMs: number | undefined): boolean {
  if (atMs === undefined) return false;

  const stats = statSync(file, { throwIfNoEntry: false });
  return stats === undefined || Math.floor(stats.mtimeMs) > atMs;
}
