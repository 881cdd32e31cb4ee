import { closeSync, constants, openSync } from "node:fs";
import { createEpoch } from "../../../history/create-epoch.js";
import { gapIdPrefix } from "../../../history/log/gaps.js";
import type { Position } from "../../../history/position.js";
import { positionMs } from "../../../history/stored/stream-link.js";
import type { StoreHistoryHost } from "../../../rooms/store.js";
import { unlessSync } from "../disk.js";
import { EMPTY_BYTES_MAX, encodeFile, type StoredMessage } from "./lines.js";
import { retain } from "./retained.js";
import { TopicFile } from "./topic-file.js";
import { type FileName, TopicFolder } from "./topic-folder.js";

/** An attempt fails only if another process has succeeded. */
const ATTEMPTS_MAX = 100;

/** Without `O_NONBLOCK`, a lease that a file server holds on the file would stop the whole process. */
const OPEN_FLAGS = constants.O_RDWR | constants.O_APPEND | constants.O_NONBLOCK;

const DISK_FULL = ["ENOSPC", "EDQUOT"];

/** The part of `nodeBytes` for the indexes of files. */
const INDEX_SHARE = 0.25;

/** What a topic takes on the disk beside its lines: a block for its folder, and one for its file. */
export const TOPIC_DISK_BYTES = 8_192;

type FileHost = Pick<StoreHistoryHost, "clock" | "random" | "limits">;

/** A topic's current file, while it's open. */
export interface OpenFile {
  readonly folder: TopicFolder;
  readonly file: TopicFile;
  readonly descriptor: number;
  readonly base: Position;
}

/**
 * The files of all topics. Each operation opens its file and blocks until it's done, which takes microseconds, because nothing waits for
 * the disk. The shorter the time between a read and its write, the less often two processes collide.
 */
export class TopicFiles {
  readonly root: string;
  /** What this process has added to the disk, roughly. */
  writtenBytes = 0;
  readonly #host: FileHost;
  /** A file that was last written before this time may have lost its end. */
  readonly #intactSinceMs: number;
  /** Begins the epoch of all messages that this process appends, so a position is never used again after its message was lost. */
  readonly #epoch: string;
  /** By key, the one that was used longest ago first. */
  readonly #known = new Map<string, TopicFile>();
  #knownBytes = 0;

  constructor(root: string, intactSinceMs: number, host: FileHost) {
    this.root = root;
    this.#host = host;
    this.#intactSinceMs = intactSinceMs;
    this.#epoch = createEpoch(host.random).slice(0, -4);
  }

  /** Calls `work` with the topic's current file, until it returns something else than undefined. Creates the file if there is none. */
  use<Result>(key: string, work: (open: OpenFile) => Result | undefined): Result {
    const folder = new TopicFolder(this.root, key);
    let file = this.#take(key);

    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      file ??= this.#findOrCreate(folder);
      const outcome = file && this.#attempt(folder, file, work);

      if (file === undefined || outcome === "gone") file = undefined;
      else if (outcome?.result !== undefined) {
        this.#remember(key, file);
        return outcome.result;
      }
    }
    throw new Error(`other processes keep changing ${folder.path}`);
  }

  /** Returns false if another process has written first. */
  append({ folder, file, descriptor }: OpenFile, messages: readonly StoredMessage[]): boolean {
    // Otherwise a position of one topic would also be valid in another.
    const first = { epoch: this.#epoch + folder.key.slice(-7), offset: file.last.offset + 1 };
    const bytesBefore = file.bytes;
    const isAppended = file.append(descriptor, { timeMs: this.#host.clock.now(), first, messages });

    this.writtenBytes += file.bytes - bytesBefore;
    return isAppended;
  }

  /** Removes a topic, unless it has been written since it had this file and this size. */
  remove(key: string, name: FileName, bytes: number): void {
    const folder = new TopicFolder(this.root, key);

    this.#take(key);
    this.#withFile(folder, new TopicFile(name), ({ file, descriptor }) => {
      if (file.bytes === bytes && file.append(descriptor, { next: null })) folder.retire(name, null);
    });
    folder.findCurrent();
  }

  /** Whether a file may hold expired messages, or has grown enough to be worth replacing. */
  isRewriteDue({ createdAtMs, createdBytes }: FileName, bytes: number): boolean {
    const { clock, limits } = this.#host;
    const mayHaveExpired = bytes > EMPTY_BYTES_MAX && Math.abs(clock.now() - createdAtMs) > limits.ttlMs;
    return mayHaveExpired || bytes > 2 * createdBytes + limits.topicBytes;
  }

  /** A topic in use gets a new file long before this is true. */
  isAbandoned({ createdAtMs }: FileName, bytes: number): boolean {
    return bytes <= EMPTY_BYTES_MAX && this.#host.clock.now() - createdAtMs > this.#positionMs;
  }

  get #positionMs(): number {
    return Math.max(positionMs, 2 * this.#host.limits.ttlMs);
  }

  #attempt<Result>(folder: TopicFolder, file: TopicFile, work: (open: OpenFile) => Result | undefined) {
    return this.#withFile(folder, file, (open) => ({ result: this.#prepare(open) ? work(open) : undefined }));
  }

  #withFile<Result>(folder: TopicFolder, file: TopicFile, work: (open: OpenFile) => Result): Result | "gone" {
    const path = folder.pathOf(file.name);
    const descriptor = unlessSync(["ENOENT"], () => openSync(path, OPEN_FLAGS));
    if (descriptor === undefined) return "gone";

    try {
      file.catchUp(descriptor);
      const { base, seal } = file;
      if (base !== undefined && seal === undefined) return work({ folder, file, descriptor, base });
    } finally {
      closeSync(descriptor);
    }

    // Only a crash of the machine leaves a file without a head. The topic then begins anew, and its clients are told.
    folder.retire(file.name, file.seal?.next ?? null);
    return "gone";
  }

  /** Does what all processes must do before they use the file, so that none of them starves. Returns false if it has written. */
  #prepare(open: OpenFile): boolean {
    const { file, descriptor } = open;
    const { name, bytes, writtenAtMs, hasErased } = file;

    const gapId = gapIdPrefix + this.#epoch;
    if (writtenAtMs <= this.#intactSinceMs && !file.has(descriptor, gapId)) {
      this.append(open, [[gapId, ""]]);
      return false;
    }

    const needsRenewal = this.#host.clock.now() - name.createdAtMs > this.#positionMs / 2;
    if (!hasErased && !needsRenewal && !this.isRewriteDue(name, bytes)) return true;

    return !this.#rewrite(open);
  }

  /** Returns false if the disk is full, and the file can stay as it is. */
  #rewrite({ folder, file, descriptor, base }: OpenFile): boolean {
    const { clock, limits } = this.#host;
    const nowMs = clock.now();
    const retained = retain(base, file.batches(descriptor), limits, nowMs);
    const content = encodeFile(retained.base, retained.batches);

    const seal = (next: string | null) => file.append(descriptor, { next });

    try {
      folder.offer(file.name, content, nowMs, seal);
    } catch (cause) {
      if (!DISK_FULL.includes(Object(cause).code)) throw cause;

      const hasExpired = retained.batches.length === 0 && file.count > 0;
      if (!hasExpired && file.hasErased) throw cause;
      if (!hasExpired) return false;

      // This is the only way to make room. If the seal doesn't fit, neither does a message of another process.
      if (unlessSync(DISK_FULL, () => seal(null)) !== false) folder.retire(file.name, null);
    }
    return true;
  }

  /** Undefined if it has tried to create the file. */
  #findOrCreate(folder: TopicFolder): TopicFile | undefined {
    const name = folder.findCurrent();
    if (name !== undefined) return new TopicFile(name);

    const { clock, random } = this.#host;
    folder.create(encodeFile({ epoch: createEpoch(random), offset: 0 }), clock.now());
    this.writtenBytes += TOPIC_DISK_BYTES;
    return undefined;
  }

  #take(key: string): TopicFile | undefined {
    const file = this.#known.get(key);

    this.#known.delete(key);
    this.#knownBytes -= file?.memoryBytes ?? 0;
    return file;
  }

  #remember(key: string, file: TopicFile): void {
    for (const oldest of this.#known.keys()) {
      if (this.#knownBytes <= this.#host.limits.nodeBytes * INDEX_SHARE) break;
      this.#take(oldest);
    }

    this.#known.set(key, file);
    this.#knownBytes += file.memoryBytes;
  }
}
