import { statSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { StoreHistoryHost } from "../../../rooms/store.js";
import type { Cancel } from "../../../shared/clock.js";
import { stackOf } from "../../../shared/errors.js";
import { isWrittenBefore, list, unlessSync } from "../disk.js";
import { EMPTY_BYTES_MAX } from "./lines.js";
import { TOPIC_DISK_BYTES, type TopicFiles } from "./topic-files.js";
import { type FileName, NEW_FOLDER_PREFIX, TopicFolder } from "./topic-folder.js";

const PERIOD_MS = { min: 1_000, max: 60_000 };

/** The limit of the whole folder, as a multiple of `nodeBytes`. */
const DISK_BYTES_FACTOR = 16;

/** A process that has written this part of the limit doesn't wait for the next period. */
const EARLY_SHARE = 1 / 8;

/** The longest that it works without letting the node read its connections. */
const SLICE_MS = 2;

/** Its time tells the other processes that they can skip a period. */
const STAMP = ".tidied";

interface Topic {
  readonly key: string;
  readonly name: FileName;
  readonly bytes: number;
  readonly writtenAtMs: number;
}

type Host = Pick<StoreHistoryHost, "clock" | "logger" | "limits">;

/** Removes expired messages and unused topics from the disk, and holds the folder within its limit. */
export class Tidying {
  readonly #files: TopicFiles;
  readonly #host: Host;
  readonly #periodMs: number;
  readonly #bytesMax: number;
  readonly #cancel: Cancel;
  #isRunning = false;
  #sliceEndsMs = 0;
  #isClosed = false;

  constructor(files: TopicFiles, host: Host) {
    this.#files = files;
    this.#host = host;
    this.#periodMs = Math.min(Math.max(host.limits.ttlMs / 2, PERIOD_MS.min), PERIOD_MS.max);
    this.#bytesMax = host.limits.nodeBytes * DISK_BYTES_FACTOR;
    this.#cancel = host.clock.every(this.#periodMs, () => this.#start());
  }

  /** Call it after each operation that can write. */
  onWritten(): void {
    if (this.#isOverdue && !this.#isClosed) this.#start();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  get #isOverdue(): boolean {
    return this.#files.writtenBytes > this.#bytesMax * EARLY_SHARE;
  }

  #start(): void {
    if (this.#isRunning) return;

    this.#isRunning = true;
    void this.#tidy()
      .catch((cause: unknown) => this.#warn(cause))
      .then(() => {
        this.#isRunning = false;
        this.onWritten();
      });
  }

  async #tidy(): Promise<void> {
    const { root } = this.#files;
    const stamp = join(root, STAMP);
    if (!this.#isOverdue && this.#wasStampedLately(stamp)) return;

    this.#files.writtenBytes = 0;
    // A full disk needs its old files removed all the more.
    unlessSync(["ENOENT", "ENOSPC", "EDQUOT"], () => writeFileSync(stamp, "", { mode: 0o600 }));

    const topics: Topic[] = [];
    for (const key of await list(root)) {
      if (key.startsWith(NEW_FOLDER_PREFIX)) await this.#removeIfLeft(join(root, key));
      else if (/^[0-9a-f]{32}$/.test(key)) await this.#step(() => topics.push(...this.#tidyTopic(key)));
    }
    await this.#enforceLimit(topics);
  }

  #wasStampedLately(stamp: string): boolean {
    const stampedAtMs = statSync(stamp, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    return Math.abs(this.#host.clock.now() - stampedAtMs) < this.#periodMs / 2;
  }

  /** Returns the topic, unless it's gone. */
  #tidyTopic(key: string): Topic[] {
    const topic = this.#describe(key);
    if (topic === undefined) return [];

    const { name, bytes } = topic;
    if (this.#files.isAbandoned(name, bytes)) this.#files.remove(key, name, bytes);
    else if (this.#files.isRewriteDue(name, bytes)) this.#files.use(key, () => true);
    else return [topic];

    return [this.#describe(key) ?? []].flat();
  }

  #describe(key: string): Topic | undefined {
    const folder = new TopicFolder(this.#files.root, key);
    const name = folder.findCurrent();
    const stats = name && statSync(folder.pathOf(name), { throwIfNoEntry: false });
    return stats && { key, name, bytes: stats.size, writtenAtMs: stats.mtimeMs };
  }

  /** Topics without messages go first, because any join can create one. */
  async #enforceLimit(topics: Topic[]): Promise<void> {
    let excessBytes = topics.reduce((sum, { bytes }) => sum + bytes + TOPIC_DISK_BYTES, -this.#bytesMax);
    if (excessBytes <= 0) return;

    this.#host.logger.warn("history is full, so its oldest topics are removed and their clients are told", {
      bytesMax: this.#bytesMax,
      fix: "raise history.nodeBytes, or lower history.ttlMs",
    });

    const rankOf = ({ bytes }: Topic): number => (bytes > EMPTY_BYTES_MAX ? 1 : 0);
    topics.sort((a, b) => rankOf(a) - rankOf(b) || a.writtenAtMs - b.writtenAtMs);

    for (const { key } of topics) {
      if (excessBytes <= 0) return;

      await this.#step(() => {
        const current = this.#describe(key);
        if (current !== undefined) this.#files.remove(key, current.name, current.bytes);
        excessBytes -= (current?.bytes ?? 0) + TOPIC_DISK_BYTES;
      });
    }
  }

  /** If its process is only frozen, that tries again. */
  async #removeIfLeft(folder: string): Promise<void> {
    if (await isWrittenBefore(folder, Date.now() - PERIOD_MS.max))
      await rm(folder, { recursive: true, force: true });
  }

  /** One damaged topic must not keep the others on the disk. */
  async #step(work: () => void): Promise<void> {
    const { clock } = this.#host;
    if (clock.monotonic() > this.#sliceEndsMs) {
      await nextTurn();
      this.#sliceEndsMs = clock.monotonic() + SLICE_MS;
    }

    try {
      if (!this.#isClosed) work();
    } catch (cause) {
      this.#warn(cause);
    }
  }

  #warn(cause: unknown): void {
    this.#host.logger.warn("old files of the store not removed", {
      folder: this.#files.root,
      error: stackOf(cause),
      fix: "check the folder's permissions and the disk",
    });
  }
}
