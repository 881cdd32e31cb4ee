import { Buffer } from "node:buffer";
import { Fifo } from "../../shared/fifo.js";
import type { Pacer } from "../../shared/pacer.js";
import { parseCommit } from "../codec.js";
import { type Commit, LOG_MS, lineageOf, type StoredReply } from "../record.js";
import type { RoomContext } from "../room-context.js";

/** The memory for a reply beside its text: its id, and its places in a map and a list. */
export const REPLY_BYTES = 200;

/** The memory for a commit beside its replies. */
const COMMIT_BYTES = 300;

/** The replies of one commit. They are kept as text, which takes a fraction of the memory of objects. */
export interface LoggedReplies extends Pick<Commit, "tag" | "parent"> {
  readonly ids: readonly string[];
  readonly text: string;
}

/** `entry` is the JSON of the commit. If that has little more than the replies, it saves encoding them again. */
function loggedRepliesOf(
  { tag, parent, broadcasts, replies, repeated }: Commit,
  entry?: string,
): LoggedReplies {
  const first = repeated === undefined ? replies : replies.filter(([id]) => !repeated.includes(id));
  const isLean = entry !== undefined && broadcasts.length === 0 && repeated === undefined;

  return {
    tag,
    parent,
    ids: first.map(([id]) => id),
    text: isLean ? entry : JSON.stringify({ replies: first }),
  };
}

function bytesOf({ ids, text }: LoggedReplies): number {
  return COMMIT_BYTES + ids.length * REPLY_BYTES + Buffer.byteLength(text);
}

/** The log of a busy room has tens of megabytes, so this takes pauses. Rejects if an entry cannot be read. */
export async function readReplies(entries: readonly string[], pacer: Pacer): Promise<LoggedReplies[]> {
  const log: LoggedReplies[] = [];
  await pacer.forEach(entries, (entry) => log.push(loggedRepliesOf(parseCommit(entry))));
  return log;
}

/** The replies that a room has given lately. The node that writes the room needs them to deduplicate retries. */
export class RecentReplies {
  readonly #context: RoomContext;
  /** `unknown` until this node writes the room, or prepares to. */
  #status: "unknown" | "loading" | "complete" = "unknown";
  #byId = new Map<string, LoggedReplies>();
  /** In the order in which they were added. Times are monotonic. */
  #commits = new Fifo<{ readonly replies: LoggedReplies; readonly addedAtMs: number }>();
  #bytes = 0;

  constructor(context: RoomContext) {
    this.#context = context;
  }

  get status(): "unknown" | "loading" | "complete" {
    return this.#status;
  }

  get size(): number {
    return this.#byId.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Milliseconds until the oldest reply expires. `Infinity` without any. */
  get expireInMs(): number {
    const addedAtMs = this.#commits.peek()?.addedAtMs ?? Number.POSITIVE_INFINITY;
    return addedAtMs + LOG_MS - this.#context.clock.monotonic();
  }

  get(id: string): StoredReply | undefined {
    const text = this.#byId.get(id)?.text;
    if (text === undefined) return undefined;

    const { replies }: Pick<Commit, "replies"> = JSON.parse(text);
    return replies.find(([repliedId]) => repliedId === id);
  }

  /** Adds the replies of the newest commit, unless this node does not keep any. */
  add(commit: Commit, entry?: string): void {
    if (this.#status !== "unknown" && commit.replies.length > 0) this.#add(loggedRepliesOf(commit, entry));
  }

  /** For a room without a record. */
  beginEmpty(): void {
    this.#status = "complete";
  }

  /** Adds the replies of the commits that lead to `tag`. Later commits are added meanwhile. Without a log, the status is `unknown` again. */
  async load(readLog: () => Promise<readonly LoggedReplies[] | undefined>, tag: string): Promise<void> {
    const byId = this.#byId;
    const isForgotten = (): boolean => this.#byId !== byId;
    this.#status = "loading";

    const log = await readLog();
    // The newest first: if an id was used again, its latest reply wins.
    const commits = lineageOf(log ?? [], tag, undefined).commits.toReversed();
    await this.#context.pacer.forEach(commits, (commit) => {
      if (!isForgotten()) this.#add({ ...commit, ids: commit.ids.filter((id) => !byId.has(id)) });
    });

    if (isForgotten()) return;
    if (log === undefined) this.forget();
    else this.#status = "complete";
  }

  forget(): void {
    this.#status = "unknown";
    this.#byId = new Map();
    this.#commits = new Fifo();
    this.#hold(-this.#bytes);
  }

  forgetExpired(): void {
    const beforeMs = this.#context.clock.monotonic() - LOG_MS;

    for (
      let oldest = this.#commits.peek();
      oldest && oldest.addedAtMs < beforeMs;
      oldest = this.#commits.peek()
    ) {
      const { replies } = oldest;
      this.#commits.shift();
      this.#hold(-bytesOf(replies));

      // An id that was used again since belongs to a later commit, and stays.
      for (const id of replies.ids) if (this.#byId.get(id) === replies) this.#byId.delete(id);
    }
  }

  #add(replies: LoggedReplies): void {
    if (replies.ids.length === 0) return;

    for (const id of replies.ids) this.#byId.set(id, replies);
    this.#commits.push({ replies, addedAtMs: this.#context.clock.monotonic() });
    this.#hold(bytesOf(replies));
  }

  #hold(bytes: number): void {
    this.#bytes += bytes;
    this.#context.memory.hold(bytes);
  }
}
