import { mkdir, stat, writeFile } from "node:fs/promises";
import { uptime } from "node:os";
import { join } from "node:path";
import { createTombstone, isTombstone } from "../../../history/log/gaps.js";
import type { Position } from "../../../history/position.js";
import { withoutRoom } from "../../../history/room-label.js";
import type { Appended, HistoryDatabase } from "../../../history/stored/history-database.js";
import type { StreamPage } from "../../../history/stored/stream-link.js";
import type { StoreHistoryHost } from "../../../rooms/store.js";
import { isStoreRefusal, SimurghError } from "../../../shared/errors.js";
import { pause } from "../../../shared/pause.js";
import { isWindows } from "../../../system/windows.js";
import { BatchersByKey } from "../../shared/batcher.js";
import { syncFolder, unlessMissing } from "../disk.js";
import { explainPermission } from "../permissions.js";
import { entriesAfter } from "./retained.js";
import { Tidying } from "./tidying.js";
import { type OpenFile, TopicFiles } from "./topic-files.js";
import { TopicFolder } from "./topic-folder.js";

/** After these errors, the folder is still reachable. On Windows, `EPERM` can mean that a virus scanner has the file open. */
const REFUSALS = ["ENOSPC", "EDQUOT", "EROFS", "EFBIG", "EACCES", ...(isWindows ? [] : ["EPERM"])];

const LEASE_RETRY_MS = 20;

/** The system ends a lease by force after a while: 45 s on Linux. */
const isLeased = (cause: unknown): boolean => Object(cause).code === "EAGAIN";

interface NewMessage {
  readonly id: string;
  readonly data: Buffer;
}

export type FileLogHost = Pick<StoreHistoryHost, "clock" | "random" | "logger" | "limits">;

/**
 * The history in the folder `history` of a file store. A message is stored once the operating system has it, so it survives its process.
 * After a restart of the machine or a restore, each topic gets a gap.
 */
export class FileLog implements HistoryDatabase {
  readonly positionsMax = 250;

  readonly #files: TopicFiles;
  readonly #host: FileLogHost;
  readonly #tidying: Tidying;
  readonly #appends = new BatchersByKey((key, messages: readonly NewMessage[]) =>
    this.#appendAll(key, messages),
  );
  #isClosed = false;

  static async open(storeFolder: string, host: FileLogHost): Promise<FileLog> {
    const root = join(storeFolder, "history");
    await mkdir(root, { recursive: true });

    // The times of files come from the file system, so the current time does too.
    const probe = join(root, ".time");
    await writeFile(probe, "", { mode: 0o600 });
    const bootedAtMs = (await stat(probe)).mtimeMs - uptime() * 1_000;
    const restoredAtMs = (await unlessMissing(() => stat(join(storeFolder, "restored"))))?.mtimeMs ?? 0;

    return new FileLog(new TopicFiles(root, Math.max(bootedAtMs, restoredAtMs), host), host);
  }

  private constructor(files: TopicFiles, host: FileLogHost) {
    this.#files = files;
    this.#host = host;
    this.#tidying = new Tidying(files, host);
  }

  append(key: string, id: string, data: Buffer): Promise<Appended> {
    return this.#appends.add(key, { id, data });
  }

  /** Does nothing if the topic has no file. */
  async erase(key: string): Promise<void> {
    const { id, data } = createTombstone(this.#host.random);
    if (new TopicFolder(this.#files.root, key).findCurrent()) await this.append(key, id, Buffer.from(data));
  }

  async read(key: string, after?: number): Promise<StreamPage> {
    const { clock, limits } = this.#host;

    return this.#useWhenFree(key, ({ file, descriptor, base }) => {
      const { last } = file;
      const offset = after ?? last.offset - limits.messages;
      if (offset >= last.offset) return { last, entries: [] };

      // An entry has the epoch of the one before it, so that one is read too.
      const batches = file.batches(descriptor, Math.max(0, offset - base.offset - 1));
      return { last, entries: entriesAfter(offset, base, batches, clock.now() - limits.ttlMs) };
    });
  }

  async lastPositions(keys: readonly string[]): Promise<(Position | undefined)[]> {
    if (keys.length === 0) await stat(this.#files.root);

    return keys.map((key) => {
      try {
        return this.#use(key, ({ file }) => file.last);
      } catch (cause) {
        // The read that follows reports it, or waits.
        if (isStoreRefusal(cause) || isLeased(cause)) return undefined;
        throw cause;
      }
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#tidying.close();
  }

  async #appendAll(key: string, messages: readonly NewMessage[]): Promise<Appended[]> {
    const appended = await this.#useWhenFree(key, (open) => this.#appendNew(open, messages));
    if (!messages.some(isTombstone)) return appended;

    // The next use replaces the file. A crash must not bring the old one back.
    await syncFolder(await this.#useWhenFree(key, ({ folder }) => folder.path));
    return appended;
  }

  /** Undefined if another process has written first. */
  #appendNew(open: OpenFile, messages: readonly NewMessage[]): Appended[] | undefined {
    const { file, descriptor } = open;
    const before = file.last;

    const news = new Map<string, NewMessage>();
    for (const message of messages) {
      const id = withoutRoom(message.id);
      if (!news.has(id) && !file.has(descriptor, id)) news.set(id, message);
    }

    const stored = [...news.values()].map(({ id, data }) => [id, data.toString("base64")] as const);
    if (stored.length > 0 && !this.#files.append(open, stored)) return undefined;

    let position = before;
    return messages.map((message) => {
      if (news.get(withoutRoom(message.id)) !== message) return { position, entry: undefined };

      const { epoch } = position;
      position = { epoch: file.last.epoch, offset: position.offset + 1 };
      return { position, entry: { ...message, before: epoch, at: position } };
    });
  }

  async #useWhenFree<Result>(key: string, work: (open: OpenFile) => Result | undefined): Promise<Result> {
    for (;;) {
      try {
        return this.#use(key, work);
      } catch (cause) {
        if (!isLeased(cause) || this.#isClosed) throw cause;
      }
      await pause(this.#host.clock, LEASE_RETRY_MS);
    }
  }

  #use<Result>(key: string, work: (open: OpenFile) => Result | undefined): Result {
    try {
      return this.#files.use(key, work);
    } catch (cause) {
      const { code, message } = Object(cause);
      if (!REFUSALS.includes(code)) throw cause;

      // Without the file's name, which is new each time, and would make the log repeat the line.
      const reason = `${message.split(",")[0]}, in ${this.#files.root}`;
      throw new SimurghError("store_refused", explainPermission({ code, message: reason }) ?? reason, {
        cause,
      });
    } finally {
      this.#tidying.onWritten();
    }
  }
}
