import { mkdir, readdir, readFile, rename, rm, unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  inFolder,
  isWrittenBefore,
  list,
  readFirstLine,
  removeIfEmpty,
  syncFolder,
  unlessMissing,
  writeSynced,
} from "./disk.js";
import { asOneStep, retryWhileBusy } from "./windows-files.js";

/** A head that is renamed while it is read can point to a record that is already gone. Then it is read again. */
const READS_MAX = 100;

/** A folder without a head is listed this often before the room counts as removed. */
const LISTINGS_MAX = 5;

/** Identifies one record of a room. */
export interface RecordName {
  readonly version: number;
  readonly dueAtMs: number | undefined;
  readonly tag: string;
}

export function formatName({ version, dueAtMs, tag }: RecordName): string {
  return `${version}_${dueAtMs ?? ""}_${tag}`;
}

/** Undefined for other files, such as those of a file manager. */
export function parseName(text: string): RecordName | undefined {
  const [, version, dueAtMs, tag] = /^(\d+)_(\d*)_([a-z0-9-]+)$/.exec(text) ?? [];
  if (tag === undefined) return undefined;

  return { version: Number(version), dueAtMs: dueAtMs ? Number(dueAtMs) : undefined, tag };
}

/**
 * Whether a record can never become the current one, so that its files may be removed. A writer that is frozen between two steps may
 * wake up at any time, so age proves nothing.
 */
export function isObsolete(name: RecordName, head: RecordName | undefined): boolean {
  if (name.tag === head?.tag) return false;
  // A first record needs no earlier one, so it can win while there is no head.
  if (name.version === 1) return head !== undefined && head.version > 1;

  return head === undefined || name.version <= head.version;
}

/**
 * The records of one room, in a folder:
 *
 * - `<name>` is a record: the room's topic as JSON, a line feed, and the text of the record.
 * - `head/<name>` is one empty file, which names the current record.
 *
 * A commit writes a new record, and renames the head. Only one process can rename a file from a given name, and no name returns. So this
 * is a compare-and-swap without a lock, which a frozen process would hold. Only Windows needs a lock.
 */
export class RoomFolder {
  readonly #folder: string;
  readonly #headFolder: string;

  constructor(folder: string) {
    this.#folder = folder;
    this.#headFolder = join(folder, "head");
  }

  pathOf(name: RecordName): string {
    return join(this.#folder, formatName(name));
  }

  /** Undefined if the room has no record. */
  async head(): Promise<RecordName | undefined> {
    // A listing during a rename can have both names, and on some file systems neither.
    for (let listings = 0; listings < LISTINGS_MAX; listings++) {
      const files = await unlessMissing(() => readdir(this.#headFolder));
      if (files === undefined) return undefined;

      const [newest] = files.flatMap((file) => parseName(file) ?? []).sort((a, b) => b.version - a.version);
      if (newest !== undefined) return newest;
    }
    return undefined;
  }

  async read(): Promise<string | undefined> {
    const content = await this.#readCurrent((path) => readFile(path, "utf8"));
    return content?.slice(content.indexOf("\n") + 1);
  }

  /** Undefined if the room has no record. */
  async topic(): Promise<string | undefined> {
    const line = await this.#readCurrent(readFirstLine);
    return line === undefined ? undefined : JSON.parse(line);
  }

  async #readCurrent(read: (path: string) => Promise<string>): Promise<string | undefined> {
    for (let reads = 0; reads < READS_MAX; reads++) {
      const head = await this.head();
      if (head === undefined) return undefined;

      const content = await unlessMissing(() => read(this.pathOf(head)));
      if (content !== undefined) return content;
    }
    throw new Error(`the record that ${this.#headFolder} points to is missing`);
  }

  /** Writes a record that is not committed yet. A first record's draft comes before it, so that `#abandon` can rely on the draft. */
  async prepare(name: RecordName, room: string, record: string): Promise<void> {
    const draft = this.#draftOf(name);
    if (name.version === 1) await inFolder(draft, () => mkdir(draft));

    await writeSynced(this.pathOf(name), `${JSON.stringify(room)}\n${record}`);
  }

  /** Removes what `moveHead` has left when it failed. */
  async removeDraft(name: RecordName): Promise<void> {
    await unlessMissing(() => rm(this.#draftOf(name), { recursive: true }));
  }

  /** The folder that becomes the head of a first record. */
  #draftOf(name: RecordName): string {
    return `${this.pathOf(name)}.head`;
  }

  /** Makes a prepared record the current one. Resolves with false if the head is not `from` any more. */
  async moveHead(from: RecordName | undefined, to: RecordName): Promise<boolean> {
    if (from === undefined) return this.#createHead(to);

    const isMoved = await this.#changeHead(from, (path) =>
      rename(path, join(this.#headFolder, formatName(to))),
    );
    if (isMoved) await syncFolder(this.#headFolder);
    return isMoved;
  }

  /** Renames or removes the head's file. Resolves with false if the head is not `name` any more. */
  async #changeHead(name: RecordName, change: (path: string) => Promise<void>): Promise<boolean> {
    const path = join(this.#headFolder, formatName(name));
    const isChanged = await unlessMissing(() => asOneStep(this.#folder, () => change(path)).then(() => true));
    return isChanged === true;
  }

  /** A folder can be renamed onto another one only if that one is missing or empty. */
  async #createHead(name: RecordName): Promise<boolean> {
    const draft = this.#draftOf(name);
    await retryWhileBusy(() => writeFile(join(draft, formatName(name)), ""));
    await syncFolder(draft);

    const isCreated = await retryWhileBusy(() => this.#renameToHead(draft));
    if (isCreated) await Promise.all([syncFolder(this.#folder), syncFolder(join(this.#folder, ".."))]);
    else await this.removeDraft(name);
    return isCreated;
  }

  /** Resolves with false if there is a head already. */
  async #renameToHead(draft: string): Promise<boolean> {
    // Windows does not replace an empty folder.
    await removeIfEmpty(this.#headFolder);

    try {
      await rename(draft, this.#headFolder);
      return true;
    } catch (cause) {
      const { code } = Object(cause);
      if (code === "ENOTEMPTY" || code === "EEXIST") return false;

      // Windows has the same error for a name that is taken, and for a folder in which a file is open.
      if (code === "EPERM" && (await this.head()) !== undefined) return false;
      throw cause;
    }
  }

  /** Resolves with false if the head is not `name` any more. */
  removeHead(name: RecordName): Promise<boolean> {
    return this.#changeHead(name, unlink);
  }

  /**
   * The records that writers have left when they died in the middle of a commit. A first record can win at any time, so its commit is
   * made to fail first, but only if it was written before `abandonedBeforeMs`.
   */
  async findLeftovers(abandonedBeforeMs = Number.NEGATIVE_INFINITY): Promise<RecordName[]> {
    // The files first: the head that is read afterwards is then at least as new as the base of each of them.
    const names = (await list(this.#folder)).flatMap((name) => parseName(name) ?? []);
    const abandoned = new Set<RecordName>();

    for (const name of names) {
      if (name.version !== 1 || !(await isWrittenBefore(this.pathOf(name), abandonedBeforeMs))) continue;

      await this.#abandon(name);
      abandoned.add(name);
    }

    const head = await this.head();
    return names.filter((name) => isObsolete(name, head) || (abandoned.has(name) && name.tag !== head?.tag));
  }

  /** Takes a first record's draft away in one step. Afterwards, the record either has been the head, or never will be. */
  async #abandon(name: RecordName): Promise<void> {
    const draft = this.#draftOf(name);
    const trash = `${draft}.abandoned`;

    await unlessMissing(() => retryWhileBusy(() => rename(draft, trash)));
    await unlessMissing(() => rm(trash, { recursive: true }));
  }

  /** Removes the folder of a room without a record. */
  async removeIfUnused(): Promise<void> {
    if ((await this.head()) !== undefined) return;

    await removeIfEmpty(this.#headFolder);
    await removeIfEmpty(this.#folder);
  }
}
