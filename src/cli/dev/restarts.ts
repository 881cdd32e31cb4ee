/**
 * Decides which changes restart the node of `simurgh dev`. An application that writes a source file while it starts, such as the bundle of
 * its page, would restart itself forever, and no system says who has written a file.
 *
 * Most such files have the same content each time, so their writes can safely be ignored. The others are recognised by their timing. That
 * is a guess, so it is printed, and never applies to a file that the node has already imported.
 */

import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";

/** Editors and bundlers write a file in several steps, or several files. They are looked at together, after this time. */
const SETTLE_MS = 100;

/** A start lasts this long after the node listens, because a bundler may still be running. */
const AFTER_LISTEN_MS = 3_000;

/** A file that has cut this many starts in a row short is written by the application. An editor can keep saving the file that it began with. */
const CUT_STARTS_MAX = { other: 4, saved: 20 };

/** One process of the node. */
interface Run {
  /** When its start is over, by `Date.now()`. */
  startEndsAtMs: number;
  /** When it has reported each import. */
  readonly importedAtMs: Map<string, number>;
  /** The files that wait for `SETTLE_MS`, and whether the node was starting when each was written. */
  readonly written: Map<string, boolean>;
  readonly ignored: Set<string>;
  restart(file: string): void;
}

export class Restarts {
  readonly #onIgnored: (file: string) => void;
  #run: Run | undefined = undefined;
  /** The files that have restarted a node, with the hash of the content that the present node has started with. */
  readonly #hashes = new Map<string, string | undefined>();
  /** How many starts each file has cut short, since it last changed outside of a start. */
  readonly #cutStarts = new Map<string, number>();
  /** The latest file that has changed outside of a start. */
  #savedFile: string | undefined = undefined;

  /** `onIgnored` is called once in each start for a file that is ignored although its content has changed. */
  constructor(onIgnored: (file: string) => void) {
    this.#onIgnored = onIgnored;
  }

  /** Resolves with the first file for which this node must restart. */
  nodeStarts(): Promise<string> {
    for (const file of this.#hashes.keys()) this.#hashes.set(file, hashOf(file));

    return new Promise((restart) => {
      this.#run = {
        startEndsAtMs: Number.POSITIVE_INFINITY,
        importedAtMs: new Map(),
        written: new Map(),
        ignored: new Set(),
        restart,
      };
    });
  }

  nodeImports(file: string): void {
    if (!this.#run?.importedAtMs.has(file)) this.#run?.importedAtMs.set(file, Date.now());
  }

  nodeListens(): void {
    if (this.#run !== undefined) this.#run.startEndsAtMs = Date.now() + AFTER_LISTEN_MS;
  }

  nodeExited(): void {
    if (this.#run !== undefined) this.#run.startEndsAtMs = Date.now();
  }

  fileWritten(file: string): void {
    const run = this.#run;
    if (run === undefined || run.written.has(file)) return;

    if (run.written.size === 0) setTimeout(() => this.#decide(run), SETTLE_MS);
    run.written.set(file, Date.now() < run.startEndsAtMs);
  }

  #decide(run: Run): void {
    const changed = [...run.written].filter(([file, isStarting]) => !this.#isIgnored(run, file, isStarting));
    run.written.clear();

    for (const [file, isStarting] of changed) {
      this.#hashes.set(file, undefined);
      if (isStarting) this.#cutStarts.set(file, (this.#cutStarts.get(file) ?? 0) + 1);
      else this.#noteSave(file);

      run.restart(file);
    }
  }

  #isIgnored(run: Run, file: string, isStarting: boolean): boolean {
    const importedAtMs = run.importedAtMs.get(file);
    // People also save a module without a change, just to restart the node.
    if (importedAtMs !== undefined && !isStarting) return false;

    const hash = this.#hashes.get(file);
    if (hash !== undefined && hash === hashOf(file)) return true;

    const isLooping = isStarting && (this.#cutStarts.get(file) ?? 0) >= this.#cutStartsMaxOf(file);
    if (!isLooping || hasChangedSince(file, importedAtMs)) return false;

    if (!run.ignored.has(file)) this.#onIgnored(file);
    run.ignored.add(file);
    return true;
  }

  #cutStartsMaxOf(file: string): number {
    return file === this.#savedFile ? CUT_STARTS_MAX.saved : CUT_STARTS_MAX.other;
  }

  /** A start was complete, so the counts begin anew, except for the application's own files. */
  #noteSave(file: string): void {
    for (const [other, count] of this.#cutStarts) {
      if (other === file || count < this.#cutStartsMaxOf(other)) this.#cutStarts.delete(other);
    }
    this.#savedFile = file;
  }
}

/** Undefined for what cannot be read, such as a deleted file. That counts as a change. */
function hashOf(file: string): string | undefined {
  try {
    return createHash("sha256").update(readFileSync(file)).digest("base64");
  } catch {
    return undefined;
  }
}

/** By the time of the file, because the news of a write can arrive after that of the import which follows it. */
function hasChangedSince(file: string, atMs: number | undefined): boolean {
  if (atMs === undefined) return false;

  const stats = statSync(file, { throwIfNoEntry: false });
  return stats === undefined || Math.floor(stats.mtimeMs) > atMs;
}
