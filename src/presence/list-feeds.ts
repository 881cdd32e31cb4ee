import type { Cancel, Clock } from "../shared/clock.js";
import type { ListSnapshot } from "./list-snapshot.js";

/** The least time between two messages to a reader. */
const INTERVAL_MS = 50;

/**
 * A reader that is behind keeps its list in memory, where no limit counts the outdated metas. If some are large, it gets the current list
 * after this time anyway, and the limits for slow clients apply.
 */
const SKIP_MS_MAX = 10_000;

/** Computes something once for all readers of a round that have the same list and `format`. */
export type Share = <Result>(format: string, compute: () => Result) => Result;

/** A client that gets the presences of its topic. */
export interface ListReader {
  /** The list that the client has. */
  readonly seen: ListSnapshot | undefined;
  readonly isBehind: boolean;
  /** Brings the client from `seen` to `list`. */
  send(list: ListSnapshot, share: Share): void;
}

/** Keeps a topic's values current on this node between `open` and `close`. */
export interface TopicSource {
  /** Calls `onCurrent` once, which may be at once. */
  open(topic: string, onCurrent: () => void): void;
  close(topic: string): void;
}

interface Feed {
  readonly readers: Set<ListReader>;
  /** False while the node fetches the moves that it has missed. */
  isCurrent: boolean;
  /** Undefined after a change. */
  list: ListSnapshot | undefined;
  /** Monotonic. */
  sentAtMs: number;
  cancelRound: Cancel | undefined;
}

/**
 * Sends presences that change many times a second. At most once an interval, each reader gets the difference between the list that it has
 * and the current one. Nothing is queued, so a reader that is behind skips values.
 */
export class ListFeeds {
  readonly #clock: Clock;
  readonly #takeSnapshot: (topic: string) => ListSnapshot;
  readonly #source: TopicSource | undefined;
  readonly #feeds = new Map<string, Feed>();
  /** Since when each reader has skipped rounds. Monotonic. */
  readonly #skippingSinceMs = new WeakMap<ListReader, number>();

  constructor(clock: Clock, takeSnapshot: (topic: string) => ListSnapshot, source?: TopicSource) {
    this.#clock = clock;
    this.#takeSnapshot = takeSnapshot;
    this.#source = source;
  }

  /** Number of topics with a round to come. */
  get waiting(): number {
    return [...this.#feeds.values()].filter(({ cancelRound }) => cancelRound !== undefined).length;
  }

  /** The reader gets the current list as soon as this node has it. */
  add(topic: string, reader: ListReader): void {
    const feed = this.#feeds.get(topic) ?? this.#open(topic);
    feed.readers.add(reader);
    if (!feed.isCurrent) return;

    feed.list ??= this.#takeSnapshot(topic);
    reader.send(feed.list, (_format, compute) => compute());
  }

  #open(topic: string): Feed {
    const feed: Feed = {
      readers: new Set(),
      isCurrent: this.#source === undefined,
      list: undefined,
      sentAtMs: Number.NEGATIVE_INFINITY,
      cancelRound: undefined,
    };
    this.#feeds.set(topic, feed);

    this.#source?.open(topic, () => {
      feed.isCurrent = true;
      if (feed.readers.size > 0) this.#scheduleRound(topic, feed);
    });
    return feed;
  }

  remove(topic: string, reader: ListReader): void {
    const feed = this.#feeds.get(topic);
    if (feed?.readers.delete(reader) !== true || feed.readers.size > 0) return;

    feed.cancelRound?.();
    this.#feeds.delete(topic);
    this.#source?.close(topic);
  }

  changed(topic: string): void {
    const feed = this.#feeds.get(topic);
    if (!feed?.isCurrent) return;

    feed.list = undefined;
    this.#scheduleRound(topic, feed);
  }

  /** Sends the rounds that are to come now. For tests, whose clock may stand still. */
  flush(): void {
    for (const [topic, feed] of this.#feeds) {
      if (feed.cancelRound === undefined) continue;
      feed.cancelRound();
      this.#sendRound(topic, feed);
    }
  }

  #scheduleRound(topic: string, feed: Feed): void {
    if (feed.cancelRound !== undefined) return;

    const delayMs = Math.max(0, feed.sentAtMs + INTERVAL_MS - this.#clock.monotonic());
    feed.cancelRound = this.#clock.after(delayMs, () => this.#sendRound(topic, feed));
  }

  #maySkip(reader: ListReader, nowMs: number): boolean {
    const sinceMs = this.#skippingSinceMs.get(reader) ?? nowMs;
    this.#skippingSinceMs.set(reader, sinceMs);
    return nowMs - sinceMs < SKIP_MS_MAX || reader.seen?.hasLargeMetas !== true;
  }

  #sendRound(topic: string, feed: Feed): void {
    feed.cancelRound = undefined;
    feed.sentAtMs = this.#clock.monotonic();
    feed.list ??= this.#takeSnapshot(topic);

    const { list } = feed;
    const results = new Map<ListSnapshot | undefined, Map<string, unknown>>();

    for (const reader of feed.readers) {
      if (reader.seen === list) continue;
      if (reader.isBehind && this.#maySkip(reader, feed.sentAtMs)) {
        this.#scheduleRound(topic, feed);
        continue;
      }
      this.#skippingSinceMs.delete(reader);

      const byFormat = results.get(reader.seen) ?? new Map<string, unknown>();
      results.set(reader.seen, byFormat);
      reader.send(list, <Result>(format: string, compute: () => Result) => {
        if (!byFormat.has(format)) byFormat.set(format, compute());
        return byFormat.get(format) as Result; // A format always has the same computation.
      });
    }
  }
}
