import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { appendSynced, list, removeFile, removeIfEmpty, unlessMissing } from "./disk.js";

/** The entries of this many versions share a file. */
const VERSIONS_PER_FILE = 128;

/** A file gets entries only for this time. So no node appends to a file while another one removes it for being old. */
const PERIOD_MS = 30_000;

/**
 * The logs of all rooms that were written lately: `<room>/<block of versions>_<period>`. Each entry is a line with its version, its
 * length and its text. A line whose writer has died in the middle is too short, and the line feed before each entry ends it.
 */
export class Logs {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  append(key: string, version: number, entry: string, nowMs: number): Promise<void> {
    const block = Math.floor(version / VERSIONS_PER_FILE);
    const period = Math.floor(nowMs / PERIOD_MS);
    const path = join(this.#folder, key, `${block}_${period}`);

    return appendSynced(path, `\n${version} ${entry.length} ${entry}`);
  }

  async read(key: string, afterVersion: number): Promise<string[]> {
    const folder = join(this.#folder, key);
    const firstBlock = Math.floor((afterVersion + 1) / VERSIONS_PER_FILE);
    const entries: string[] = [];

    for (const file of await list(folder)) {
      const block = Number.parseInt(file, 10);
      if (Number.isNaN(block) || block < firstBlock) continue;

      const content = (await unlessMissing(readFile(join(folder, file), "utf8"))) ?? "";
      for (const line of content.split("\n")) {
        const [start = "", version, length] = /^(\d+) (\d+) /.exec(line) ?? [];
        const isWhole = line.length - start.length === Number(length);
        if (isWhole && Number(version) > afterVersion) entries.push(line.slice(start.length));
      }
    }
    return entries;
  }

  /** Removes the files that were last written before a time. Resolves with the rooms that have no log any more. */
  async removeBefore(timeMs: number): Promise<string[]> {
    const emptied: string[] = [];

    for (const key of await list(this.#folder)) {
      if (key.startsWith(".")) continue;

      const folder = join(this.#folder, key);
      for (const file of await list(folder)) {
        const writtenAtMs = (await unlessMissing(stat(join(folder, file))))?.mtimeMs;
        if (writtenAtMs !== undefined && writtenAtMs < timeMs) await removeFile(join(folder, file));
      }

      if ((await list(folder)).length > 0) continue;
      await removeIfEmpty(folder);
      emptied.push(key);
    }
    return emptied;
  }
}
