import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, renameSync, rmdirSync, rmSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isWindows } from "../../../system/windows.js";
import { unlessSync } from "../disk.js";

const DRAFT = ".draft";

/** Begins the name of a folder that is about to become a topic's. */
export const NEW_FOLDER_PREFIX = ".new-";

/** The name of a topic's file: `<generation>_<createdAtMs>_<createdBytes>_<random>`. No name is used twice. */
export interface FileName {
  readonly text: string;
  /** One more than that of the file that it replaces. */
  readonly generation: number;
  readonly createdAtMs: number;
  readonly createdBytes: number;
}

/** Undefined for other files, such as those of a file manager. */
function parseName(text: string): FileName | undefined {
  const [, generation, createdAtMs, createdBytes] =
    /^(\d+)_(\d+)_(\d+)_[0-9a-f]+(\.draft)?$/.exec(text) ?? [];
  if (generation === undefined) return undefined;

  return {
    text,
    generation: Number(generation),
    createdAtMs: Number(createdAtMs),
    createdBytes: Number(createdBytes),
  };
}

function createName(generation: number, nowMs: number, content: Buffer): string {
  return `${generation}_${Math.floor(nowMs)}_${content.length}_${randomBytes(8).toString("hex")}`;
}

/**
 * The files of one topic: usually one. To replace it, a process writes a draft, and names that in the old file's seal. Any process that
 * reads the seal finishes the job, so none waits for another.
 */
export class TopicFolder {
  readonly key: string;
  readonly path: string;
  readonly #root: string;

  constructor(root: string, key: string) {
    this.key = key;
    this.path = join(root, key);
    this.#root = root;
  }

  pathOf(name: FileName): string {
    return join(this.path, name.text);
  }

  /** The current file, or undefined if the topic has none. Removes the files that can never become the current one. */
  findCurrent(): FileName | undefined {
    const texts = unlessSync(["ENOENT"], () => readdirSync(this.path));
    if (texts === undefined) return undefined;

    const names = texts.flatMap((text) => parseName(text) ?? []).sort((a, b) => b.generation - a.generation);
    const current = names.find(({ text }) => !text.endsWith(DRAFT));

    for (const name of names) {
      const mayWin = current !== undefined && (name === current || name.generation > current.generation);
      if (!mayWin) this.#unlink(name.text);
    }
    if (current === undefined) this.#removeFolder(texts.filter((text) => parseName(text) === undefined));
    return current;
  }

  /** Creates the first file, unless another process is faster: a folder can't be renamed onto one that has files. */
  create(content: Buffer, nowMs: number): void {
    const name = createName(1, nowMs, content);
    const draft = join(this.#root, NEW_FOLDER_PREFIX + name);
    // Windows has the same error for a name that is taken, and for a missing permission.
    const taken = ["ENOTEMPTY", "EEXIST", ...(isWindows ? ["EPERM"] : [])];

    let isCreated = false;
    mkdirSync(draft);
    try {
      writeFileSync(join(draft, name), content, { mode: 0o600 });
      isCreated = unlessSync(taken, () => renameSync(draft, this.path) ?? true) === true;
    } finally {
      if (!isCreated) rmSync(draft, { recursive: true, force: true });
    }
  }

  /** Offers a successor for a file. `seal` returns whether its name has got into the file's seal. */
  offer(replaced: FileName, content: Buffer, nowMs: number, seal: (next: string) => boolean): void {
    const next = createName(replaced.generation + 1, nowMs, content);

    try {
      writeFileSync(join(this.path, next + DRAFT), content, { mode: 0o600 });
    } catch (cause) {
      this.#unlink(next + DRAFT);
      throw cause;
    }

    // If it throws, the seal may be in the file, so the draft stays.
    if (!seal(next)) this.#unlink(next + DRAFT);
  }

  /** Does what a seal says. `next` is null if the file has no successor. */
  retire(name: FileName, next: string | null): void {
    if (next !== null)
      unlessSync(["ENOENT"], () => renameSync(join(this.path, next + DRAFT), join(this.path, next)));
    this.#unlink(name.text);
  }

  #removeFolder(foreignFiles: readonly string[]): void {
    for (const text of foreignFiles) rmSync(join(this.path, text), { recursive: true, force: true });
    unlessSync(["ENOENT", "ENOTEMPTY", "EEXIST"], () => rmdirSync(this.path));
  }

  #unlink(text: string): void {
    unlessSync(["ENOENT"], () => unlinkSync(join(this.path, text)));
  }
}
