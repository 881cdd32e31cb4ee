import { link } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  inFolder,
  list,
  readFirstLine,
  removeFile,
  removeIfEmpty,
  syncFolder,
  unlessMissing,
} from "./disk.js";
import { formatName, parseName, type RecordName } from "./records.js";

/** The times that the folders of each level span: about a day, five minutes and a second. So no folder is large. */
const SPANS_MS = [2 ** 26, 2 ** 18, 2 ** 10];

/** A record that is due at some time. It may not be the current record of its room. */
export interface DueRecord {
  readonly key: string;
  readonly name: RecordName;
  readonly dueAtMs: number;
}

/** Hard links to the records that have a due time, in folders by that time. */
export class DueIndex {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async add(key: string, name: RecordName, recordPath: string): Promise<void> {
    const path = this.#pathOf(key, name);
    if (path === undefined) return;

    await inFolder(path, () => link(recordPath, path));
    await syncFolder(dirname(path));
  }

  async remove(key: string, name: RecordName): Promise<void> {
    const path = this.#pathOf(key, name);
    if (path !== undefined) await removeFile(path);
  }

  /** Removes the folders that a failed `add` has created. Others stay empty until their time has come. */
  async removeEmptyFolders(key: string, name: RecordName): Promise<void> {
    const path = this.#pathOf(key, name);
    if (path === undefined) return;

    for (let folder = dirname(path); folder !== this.#folder; folder = dirname(folder))
      await removeIfEmpty(folder);
  }

  /** The topic of the room. Undefined if the link is gone. */
  async roomOf({ key, name }: DueRecord): Promise<string | undefined> {
    const line = await unlessMissing(() => readFirstLine(this.#pathOf(key, name) ?? ""));
    return line && JSON.parse(line);
  }

  /** The records between two times, the earliest first. Removes empty folders on its way. */
  async *between(
    fromMs: number,
    untilMs: number,
    folder = this.#folder,
    level = 0,
  ): AsyncGenerator<DueRecord> {
    const names = await list(folder);
    if (names.length === 0 && level > 0) await removeIfEmpty(folder);

    const spanMs = SPANS_MS[level];
    if (spanMs === undefined) {
      const records = names
        .flatMap(parseLink)
        .filter(({ dueAtMs }) => dueAtMs >= fromMs && dueAtMs <= untilMs);
      yield* records.sort((a, b) => a.dueAtMs - b.dueAtMs);
      return;
    }

    const spans = names
      .map(Number)
      .filter((span) => (span + 1) * spanMs > fromMs && span * spanMs <= untilMs);
    for (const span of spans.sort((a, b) => a - b)) {
      yield* this.between(fromMs, untilMs, join(folder, String(span)), level + 1);
    }
  }

  #pathOf(key: string, name: RecordName): string | undefined {
    const { dueAtMs } = name;
    if (dueAtMs === undefined) return undefined;

    const spans = SPANS_MS.map((spanMs) => String(Math.floor(dueAtMs / spanMs)));
    return join(this.#folder, ...spans, `${key}.${formatName(name)}`);
  }
}

function parseLink(file: string): DueRecord[] {
  const [key = "", text = ""] = file.split(".");
  const name = parseName(text);
  return name?.dueAtMs === undefined ? [] : [{ key, name, dueAtMs: name.dueAtMs }];
}
