import { reasonOf } from "../../shared/connect-error.js";
import { isGap } from "../log/gaps.js";
import type { MessageLog } from "../log/message-log.js";
import { parseSince } from "../log/replay.js";
import type { Retention } from "../log/retention.js";
import { formatPosition, isSamePosition, LATEST, type Position } from "../position.js";
import type { HistoryListener } from "../store.js";
import { positionMs, type StreamEntry, type StreamLink, type StreamPage } from "./stream-link.js";
import { StreamPushes } from "./stream-pushes.js";

/** What all streams of a node share. */
export interface StreamContext {
  /** The kind of server, for errors. */
  readonly server: string;
  readonly retention: Retention;
  readonly listener: HistoryListener;
  /** The link to the server. Undefined while there is none. */
  link(): StreamLink | undefined;
  nowMs(): number;
  /** The server refuses an operation. It is tried again. */
  onRefused(operation: string, reason: string): void;
}

function positionBefore({ before, at }: StreamEntry): Position {
  return { epoch: before, offset: at.offset - 1 };
}

function startOf({ entries: [first], last }: StreamPage): Position {
  return first === undefined ? last : positionBefore(first);
}

/**
 * The copy of one stream on one node, while the topic is open: the node reads the stream once, then receives each new message, and
 * reads again when one is missing.
 */
export class StreamCopy {
  readonly #topic: string;
  readonly #name: string;
  readonly #context: StreamContext;
  readonly #pushes: StreamPushes;
  /** Undefined while the topic is closed, and until the stream was read. */
  log: MessageLog | undefined;
  #isOpen = false;
  /** The link that was told to send new messages of this topic. */
  #subscribed: StreamLink | undefined;
  /** The server has refused to send them. */
  #isRefused = false;
  #isReading = false;
  #readAtMs = 0;
  /** The stream has more than the copy. A read that begins later has it. */
  #isBehind = false;
  /** Called after a read that has not begun yet. */
  #waitingForRead: (() => void)[] = [];
  /** Entries that arrived, but that do not follow the copy. A read that begins later has them. */
  #early: StreamEntry[] = [];

  constructor(topic: string, name: string, context: StreamContext) {
    this.#topic = topic;
    this.#name = name;
    this.#context = context;
    this.#pushes = new StreamPushes({
      topic,
      isDelivered: (position) => this.#isDelivered(position),
      server: context.server,
      append: (link, id, data) => link.append(name, id, data),
    });
  }

  /** Whether this node needs the topic. */
  get isUsed(): boolean {
    return this.#isOpen || !this.#pushes.isEmpty;
  }

  /** The offset of the entry that follows the copy. Undefined while there is no copy. */
  get nextOffset(): number | undefined {
    return this.log === undefined ? undefined : this.log.last.offset + 1;
  }

  /** From now on this node has the messages of the stream, and receives new ones. */
  open(): void {
    this.#isOpen = true;
    // The first read delivers nothing, so it must not contain messages that are pushed from now on.
    this.#pushes.hold();
    void this.connect();
  }

  close(): void {
    this.#isOpen = false;
    this.#subscribed?.unfollow(this.#name);
    this.#subscribed = undefined;
    this.#setLog(undefined);

    this.#pushes.answerDelivered();
    this.#pushes.sendAll(this.#context.link());
  }

  /** Uses a new link: reads what was missed, and retries the pushes that were not answered. */
  async connect(): Promise<void> {
    const link = this.#context.link();
    if (link === undefined) return;
    if (!this.#isOpen) {
      this.#pushes.sendAll(link);
      return;
    }

    this.#isRefused = false;
    try {
      await link.follow(this.#name);
    } catch (error) {
      // `tick` or the next link tries again.
      this.#isRefused = link.isRefusal(error);
      if (this.#isRefused) this.#context.onRefused(`follow ${this.#name}`, reasonOf(error));
      return;
    }
    if (!this.#isOpen) {
      link.unfollow(this.#name);
      return;
    }

    this.#subscribed = link;
    await this.#read();
  }

  /** Resolves when this node has what a client with this position missed. */
  async resume(since: string | undefined): Promise<void> {
    if (this.#canAnswer(since)) return;

    await new Promise<void>((resolve) => {
      this.#waitingForRead.push(resolve);
      void this.#read();
    });
  }

  /** Resolves when the server has the message, and it was delivered here if the topic is open. False: it had the id already. */
  append(id: string, data: Buffer, deadlineMs: number): Promise<boolean> {
    // The server can have lost the id.
    if (this.log?.has(id)) return Promise.resolve(false);

    const link = this.#context.link();
    // An open topic reads its stream first.
    if (!this.#isOpen) this.#pushes.sendAll(link);
    return this.#pushes.add(id, data, deadlineMs, link);
  }

  /** Handles a new entry of the stream. */
  receive(entry: StreamEntry): void {
    if (!this.#isReading && this.#accept(entry)) return;

    this.#early.push(entry);
    void this.#read();
  }

  /** Reads the stream unless this copy has the position. Undefined: the position is unknown. */
  compare(position: Position | undefined): void {
    const hasPosition = position !== undefined && this.log?.contains(position) === true;
    if (hasPosition || !this.#isOpen) return;

    this.#isBehind = true;
    void this.#read();
  }

  tick(nowMs: number): void {
    this.#pushes.expire(nowMs);
    if (this.#isOpen && this.#isRefused) void this.connect();

    // The server forgets the last position of unused topics.
    const isReadDue = nowMs - this.#readAtMs > positionMs / 4;
    if (this.#isOpen && (isReadDue || this.log === undefined || this.#needsRead)) void this.#read();
  }

  /** Rejects all pushes. The server may have them. */
  failPushes(): void {
    this.#pushes.failAll();
  }

  /** The link, if it sends new messages of this topic. */
  get #liveLink(): StreamLink | undefined {
    const link = this.#context.link();
    return link === this.#subscribed ? link : undefined;
  }

  get #lacksEntries(): boolean {
    return this.#isBehind || this.#early.length > 0;
  }

  get #needsRead(): boolean {
    return this.#lacksEntries || this.#waitingForRead.length > 0;
  }

  /** False if the answer may depend on entries that only other nodes have received. */
  #canAnswer(since: string | undefined): boolean {
    if (since === LATEST) return false;

    const from = parseSince(since);
    return this.log !== undefined && (typeof from !== "object" || this.#isDelivered(from));
  }

  #isDelivered(position: Position): boolean {
    const { log } = this;
    if (log === undefined) return !this.#isOpen;

    return log.contains(position) || position.offset < log.base.offset;
  }

  async #read(): Promise<void> {
    const link = this.#liveLink;
    if (this.#isReading || link === undefined) return;

    this.#isReading = true;
    this.#isBehind = false;
    this.#readAtMs = this.#context.nowMs();
    const waiting = this.#waitingForRead.splice(0);
    const early = this.#early.splice(0);

    try {
      await this.#catchUp(link);
    } catch (error) {
      // `tick` or the next link tries again.
      this.#waitingForRead.unshift(...waiting);
      this.#early.unshift(...early);
      if (link.isRefusal(error)) this.#context.onRefused(`read ${this.#name}`, reasonOf(error));
      else link.lose(reasonOf(error));
      return;
    } finally {
      this.#isReading = false;
    }

    for (const resolve of waiting) resolve();
    this.#early = this.#early.filter((entry) => !this.#accept(entry));

    // Pushes don't wait for the reads that joins ask for, because those may never end.
    if (this.log !== undefined && !this.#lacksEntries) {
      this.#pushes.sendAll(this.#liveLink);
      this.#pushes.answerDelivered();
    }
    if (this.#needsRead) void this.#read();
  }

  /** Reads and delivers what follows the copy. */
  async #catchUp(link: StreamLink): Promise<void> {
    const after = this.log?.last.offset;
    const page = await link.read(this.#name, after);

    if (this.log !== undefined && isSamePosition(this.log.last, startOf(page))) {
      for (const entry of page.entries) this.#accept(entry);
      return;
    }

    // There is no copy yet, or the server has dropped or lost what follows it.
    const whole = after === undefined ? page : await link.read(this.#name);
    if (this.#isOpen) this.#replaceLog(whole);
  }

  /** Replaces the copy. If there was one, the subscribers are told, and then get each message that they do not have. */
  #replaceLog(page: StreamPage): void {
    const { retention, listener } = this.#context;
    const previous = this.log;
    const start = startOf(page);
    const log = retention.createLog(start);

    if (previous === undefined) {
      this.#setLog(log);
      for (const entry of page.entries) this.#append(log, entry);
      return;
    }

    const sharedOffset = lastSharedOffset(previous, page);
    const isNews = (entry: StreamEntry) =>
      entry.at.offset > sharedOffset && !isGap(entry) && !previous.has(entry.id);
    const news = page.entries.filter(isNews);

    this.#setLog(log);
    for (const entry of page.entries) this.#append(log, entry);

    const [first] = news;
    listener.missed(this.#topic, formatPosition(first === undefined ? log.last : positionBefore(first)));
    for (const entry of news) this.#deliver(entry);
  }

  #setLog(log: MessageLog | undefined): void {
    this.log?.remove(this.log.last.offset);
    this.log = log;
  }

  /** Appends and delivers the next entry, and ignores a known one. Returns false if an entry before it is missing. */
  #accept(entry: StreamEntry): boolean {
    const { log } = this;
    if (log === undefined) return !this.#isOpen;
    if (!isSamePosition(log.last, positionBefore(entry))) return log.contains(entry.at);

    this.#append(log, entry);
    this.#deliver(entry);
    this.#pushes.answerDelivered();
    return true;
  }

  #append(log: MessageLog, { at: { epoch }, id, data }: StreamEntry): void {
    this.#context.retention.append(log, { epoch, id, data }, this.#context.nowMs());
  }

  #deliver(entry: StreamEntry): void {
    const { listener } = this.#context;
    const position = formatPosition(entry.at);

    if (isGap(entry)) listener.missed(this.#topic, position);
    else listener.deliver(this.#topic, { id: entry.id, data: entry.data }, position);
  }
}

/** The offset up to which a stream has nothing new for a copy that it does not continue. */
function lastSharedOffset(copy: MessageLog, { entries }: StreamPage): number {
  const shared = entries.findLast(({ at }) => copy.contains(at));
  if (shared !== undefined) return shared.at.offset;

  // The server may have gone back to a time before the oldest entry of the copy.
  const gap = entries.find(isGap);
  return gap !== undefined && gap.at.offset <= copy.last.offset ? gap.at.offset : 0;
}
