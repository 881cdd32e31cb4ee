import type { Frame } from "../frame.js";
import { Broadcast } from "./broadcast.js";
import { Batch } from "./encoded-frame.js";
import type { Flusher } from "./flusher.js";
import type { FrameFormat } from "./frame-format.js";
import type { LatestKeys } from "./latest-keys.js";
import type { PubSub, Subscriber } from "./pubsub.js";
import { framesOf } from "./serializer.js";
import type { SessionWriter } from "./session-writer.js";

/** A channel, as the feed of its topic sees it. */
export interface FeedReader {
  readonly writer: SessionWriter;
  readonly topic: string;
  /** The broadcasts of the topic; undefined before the join and after the end. */
  feed: TopicFeed | undefined;
  /** The number of the first broadcast in the feed that the client has not received. */
  cursor: number;
  /** MUST NOT change after the join. */
  format: FrameFormat;
  /** Undefined if the channel has no `latest` events. */
  readonly latestKeys?: LatestKeys | undefined;
  /** Counts broadcasts without a frame for this client. */
  countUndeliverable(count: number): void;
  /** Whether the application handles this broadcast, or earlier ones that must arrive first. */
  intercepts(broadcast: Broadcast): boolean;
  intercept(broadcast: Broadcast): void;
}

/** The frames of the broadcasts between two cursors, in one format. */
interface Span {
  readonly from: number;
  readonly to: number;
  readonly undeliverable: number;
  readonly frames: Frame | Batch | undefined;
}

/** One broadcast for one reader. */
interface Delivery {
  readonly broadcast: Broadcast;
  readonly reader: FeedReader;
  readonly frames: Frame | Batch;
}

/** One round of writes to all readers. It may take several turns of the event loop. */
interface Round {
  readonly readers: Iterator<FeedReader>;
  /** Every reader has the broadcasts before this number when the round is over. */
  readonly end: number;
  /** About what each reader gets. */
  readonly bytes: number;
}

/**
 * The broadcasts of one topic to the clients of one socket. They are collected until the end of the turn. Then each client
 * receives all of them in one write. Broadcasts are numbered, and each reader has a cursor.
 */
export class TopicFeed implements Subscriber {
  readonly #topic: string;
  readonly #pubsub: PubSub;
  readonly #flusher: Flusher;
  readonly #readers = new Set<FeedReader>();
  /** The broadcasts that some readers may still lack. */
  #pending: Broadcast[] = [];
  /** The number of the first pending broadcast. */
  #start = 0;
  /** The span of the last reader, by the index of its format. The next reader usually needs the same. */
  readonly #lastSpans: (Span | undefined)[] = [];
  #round: Round | undefined = undefined;

  constructor(topic: string, pubsub: PubSub, flusher: Flusher) {
    this.#topic = topic;
    this.#pubsub = pubsub;
    this.#flusher = flusher;
  }

  get clients(): number {
    return this.#readers.size;
  }

  /** Broadcasts since the first client came. */
  get broadcasts(): number {
    return this.#end;
  }

  get #end(): number {
    return this.#start + this.#pending.length;
  }

  receive(broadcast: Broadcast, from?: object): void {
    // All readers of a feed have the same channel definition, so any of them can tell whether it intercepts.
    const [anyReader] = this.#readers;
    if (anyReader === undefined) return;

    if (anyReader.intercepts(broadcast)) {
      for (const reader of this.#readers) {
        if (reader !== from) reader.intercept(broadcast);
      }
      return;
    }

    // An excluded sender takes the earlier broadcasts now, so that its cursor can skip this one.
    const sender = this.#isReader(from) ? from : undefined;
    sender?.writer.catchUp();

    // PubSub has counted this feed as one subscriber.
    this.#pubsub.fanOutBytes += broadcast.content.length * (this.#readers.size - 1);
    this.#pending.push(broadcast);
    if (this.#pending.length === 1) this.#flusher.addFeed(this);
    this.#flusher.addCollected(broadcast.content.length);
    if (sender !== undefined) sender.cursor = this.#end;
  }

  #isReader(value: object | undefined): value is FeedReader {
    const readers: ReadonlySet<object> = this.#readers;
    return value !== undefined && readers.has(value);
  }

  hasUnread(reader: FeedReader): boolean {
    return reader.cursor < this.#end;
  }

  /** Returns the frames that a reader lacks, and moves its cursor. Undefined: there are none in its format. */
  read(reader: FeedReader): Frame | Batch | undefined {
    const { cursor, format } = reader;
    let span = this.#lastSpans[format.index];
    if (span === undefined || span.from !== cursor || span.to !== this.#end) {
      span = this.#spanFrom(cursor, format);
      this.#lastSpans[format.index] = span;
    }

    reader.cursor = span.to;
    if (span.undeliverable > 0) reader.countUndeliverable(span.undeliverable);
    return span.frames;
  }

  #spanFrom(from: number, format: FrameFormat): Span {
    const framesByBroadcast = this.#pending.slice(from - this.#start).map((one) => framesOf(one, format));
    const undeliverable = framesByBroadcast.filter((frames) => frames.length === 0).length;
    return { from, to: this.#end, undeliverable, frames: joined(framesByBroadcast.flat()) };
  }

  /** Like `read`, but one by one, so that the caller can merge several feeds. */
  readEach(reader: FeedReader): Delivery[] {
    const broadcasts = this.#pending.slice(reader.cursor - this.#start);
    reader.cursor = this.#end;

    return broadcasts.flatMap((broadcast) => {
      const frames = joined(framesOf(broadcast, reader.format));
      if (frames !== undefined) return { broadcast, reader, frames };

      reader.countUndeliverable(1);
      return [];
    });
  }

  /** Writes to up to `readersMax` readers, and stops when they have `bytesMax` together. Returns false if nothing is left to write. */
  flush(readersMax: number, bytesMax: number): boolean {
    this.#round ??= this.#startRound();
    const { readers, end, bytes } = this.#round;

    for (let count = 0; count < readersMax && count * bytes < bytesMax; count++) {
      const next = readers.next();
      if (next.done === true) return this.#endRound(end);
      next.value.writer.flush(next.value);
    }
    return true;
  }

  #startRound(): Round {
    const bytes = this.#pending.reduce((sum, { content }) => sum + content.length, 0);
    return { readers: this.#readers.values(), end: this.#end, bytes };
  }

  /** Drops the broadcasts that all readers have. Returns whether others arrived during the round, which need another one. */
  #endRound(end: number): boolean {
    this.#round = undefined;
    this.#pending = this.#pending.slice(end - this.#start);
    this.#start = end;
    if (this.#pending.length > 0) return true;

    this.#lastSpans.fill(undefined);
    return false;
  }

  /** Tells the clients that they missed messages of the history. */
  missed(position: string): void {
    for (const { format, writer } of this.#readers) {
      if (!format.hasPositions) continue;

      const broadcast = Broadcast.of(this.#topic, format.historyEvents.history, {
        recovered: false,
        count: 0,
      });
      broadcast.position = position;
      writer.sendBroadcast(broadcast, format);
    }
  }

  add(reader: FeedReader): void {
    reader.cursor = this.#end;
    if (this.#readers.size === 0) this.#pubsub.subscribe(this.#topic, this);
    this.#readers.add(reader);
  }

  /** Removes a reader. It still gets the broadcasts until now. */
  remove(reader: FeedReader): void {
    reader.writer.catchUp();
    this.#readers.delete(reader);
    if (this.#readers.size === 0) this.#pubsub.unsubscribe(this.#topic, this);
  }
}

function joined(frames: readonly Frame[]): Frame | Batch | undefined {
  return frames.length > 1 ? new Batch(frames) : frames[0];
}

/** The frames that the channels of one client lack, in the order of their broadcasts. */
export function readAll(channels: Iterable<FeedReader>): readonly (Frame | Batch)[] {
  const behind = [...channels].filter((channel) => channel.feed?.hasUnread(channel));

  // With a single topic, the client shares a batch with the others.
  if (behind.length <= 1) {
    const [only] = behind;
    const frames = only?.feed?.read(only);
    return frames === undefined ? [] : [frames];
  }

  return readMerged(behind).map(({ frames }) => frames);
}

/** Like `readAll`, but one by one. */
export function readMerged(channels: Iterable<FeedReader>): readonly Delivery[] {
  const merged = [...channels].flatMap((channel) => channel.feed?.readEach(channel) ?? []);
  return merged.sort((a, b) => a.broadcast.order - b.broadcast.order);
}

/** The topics that clients of one socket have joined on this node. */
export class TopicFeeds {
  readonly #pubsub: PubSub;
  readonly #flusher: Flusher;
  readonly #feeds = new Map<string, TopicFeed>();

  constructor(pubsub: PubSub, flusher: Flusher) {
    this.#pubsub = pubsub;
    this.#flusher = flusher;
  }

  /** The clients of each topic, and its broadcasts since the first client joined. */
  *sizes(): Iterable<readonly [topic: string, clients: number, broadcasts: number]> {
    for (const [topic, { clients, broadcasts }] of this.#feeds) yield [topic, clients, broadcasts];
  }

  /** Starts sending the broadcasts of a topic to the client of a channel. */
  join(channel: FeedReader): void {
    const { topic } = channel;
    let feed = this.#feeds.get(topic);
    if (feed === undefined) {
      feed = new TopicFeed(topic, this.#pubsub, this.#flusher);
      this.#feeds.set(topic, feed);
    }

    channel.feed = feed;
    feed.add(channel);
  }

  missed(topic: string, position: string): void {
    this.#feeds.get(topic)?.missed(position);
  }

  /** Ends `join`. May be called twice. */
  leave(channel: FeedReader): void {
    const { feed } = channel;
    if (feed === undefined) return;

    feed.remove(channel);
    channel.feed = undefined;
    if (feed.clients === 0) this.#feeds.delete(channel.topic);
  }
}
