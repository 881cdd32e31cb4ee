import { type FileHandle, open, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { RoomStoreHost } from "../../rooms/store.js";
import { appendSynced, isWrittenBefore, list, removeFile, removeIfEmpty, unlessMissing } from "./disk.js";
import { Expiry } from "./expiry.js";

/** The entries of this many versions share a file. */
const VERSIONS_PER_FILE = 128;

/**
 * How long a file gets new entries. So the time of its last write tells the age of all of them, and no node appends to a file
 * while another one removes it for being old. Readers do not depend on this number.
 */
const PERIOD_MS = 5_000;

/**
 * The logs of all rooms that were written lately: `<room>/<block of versions>_<period>`. Each entry is a line with its version, its
 * length and its text. A line whose writer has died in the middle is too short, and the line feed before each entry ends it.
 */
export class Logs {
  readonly #folder: string;
  readonly #expiry: Expiry;

  constructor(folder: string, host: RoomStoreHost) {
    this.#folder = folder;
    this.#expiry = new Expiry(folder, host);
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
    const files = (await list(folder)).filter((file) => Number.parseInt(file, 10) >= firstBlock);
    if (files.length === 0) return [];

    const limitMs = await this.#expiry.limitMs();
    const entries: string[] = [];

    for (const file of files) {
      if (await isWrittenBefore(join(folder, file), limitMs)) continue;

      const content = (await unlessMissing(() => readFile(join(folder, file), "utf8"))) ?? "";
      for (const line of content.split("\n")) {
        const [start = "", version, length] = /^(\d+) (\d+) /.exec(line) ?? [];
        const isWhole = line.length - start.length === Number(length);
        if (isWhole && Number(version) > afterVersion) entries.push(line.slice(start.length));
      }
    }
    return entries;
  }

  /** Overwrites the entries before a version. Replacing or removing a file would lose what another node appends to it meanwhile. */
  async erase(key: string, beforeVersion: number): Promise<void> {
    const folder = join(this.#folder, key);
    const names = (await list(folder)).filter(
      (name) => Number.parseInt(name, 10) * VERSIONS_PER_FILE < beforeVersion,
    );

    for (const name of names) {
      const file = await unlessMissing(() => open(join(folder, name), "r+"));
      if (file !== undefined) await blankEntries(file, beforeVersion).finally(() => file.close());
    }
  }

  /** Removes the files that have expired. Before it removes a room's files, it calls `tidy` with the time before which files have expired. */
  async removeExpired(tidy: (key: string, limitMs: number) => Promise<void>): Promise<void> {
    const keys = (await list(this.#folder)).filter((key) => !key.startsWith("."));
    if (keys.length === 0) return;

    const limitMs = await this.#expiry.limitMs();

    for (const key of keys) {
      const folder = join(this.#folder, key);
      const paths = (await list(folder)).map((file) => join(folder, file));
      const expired: string[] = [];
      for (const path of paths) if (await isWrittenBefore(path, limitMs)) expired.push(path);

      if (expired.length > 0 || paths.length === 0) await tidy(key, limitMs);
      for (const path of expired) await removeFile(path);
      if (expired.length === paths.length) await removeIfEmpty(folder);
    }
  }
}

async function blankEntries(file: FileHandle, beforeVersion: number): Promise<void> {
  // In Latin-1, the index of a character is that of its byte.
  const content = await file.readFile("latin1");

  for (const { 0: line, index } of content.matchAll(/[^\n]+/g)) {
    // A line without text is blank already, or is just being appended.
    const hasText = /[^\d ]|^\d+ \d+ ./.test(line);
    // If erasing was interrupted, it has left a line without a version.
    const version = Number(/^\d+(?= )/.exec(line) ?? 0);
    if (!hasText || version >= beforeVersion) continue;

    // The line becomes too short first, so that no reader takes a half-blank entry for whole.
    await file.write("\n", index + line.length - 1);
    await file.write(" ".repeat(line.length - 1), index);
  }
  await file.datasync();
}
