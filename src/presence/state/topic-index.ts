import { lowerBound } from "../../shared/lower-bound.js";
import type { Entry, KeyedEntries } from "./entry.js";
import { asTextIfCostly, type EntryForm } from "./text-entry.js";

/** The changes of a topic. No ref is in both lists. An update is a join and a leave with the same key. */
export interface TopicDiff {
  readonly joins: readonly Entry[];
  readonly leaves: readonly Entry[];
}

/** The changes by topic. Topics without changes are not included. */
export type PresenceDiff = ReadonlyMap<string, TopicDiff>;

/** The number of presences: `keys` are usually users, `metas` their connections. */
export interface Count {
  readonly keys: number;
  readonly metas: number;
}

/** The entries of a key. Most keys have one. */
type Slot = Entry | Set<Entry>;

interface Topic {
  readonly name: string;
  readonly keys: Map<string, Slot>;
  metas: number;
  /** The keys in code unit order. Created by the first page request. */
  sorted: string[] | undefined;
}

const none: Count = { keys: 0, metas: 0 };

/** The presences of all nodes, by topic and key. */
export class TopicIndex {
  readonly #topics = new Map<string, Topic>();
  /** The changes since the last `takeChanges`, by ref. */
  readonly #joins = new Map<string, Entry>();
  readonly #leaves = new Map<string, Entry>();
  /** Removed entries that stay listed. Each is the only entry of its key. */
  readonly #lingering = new Set<Entry>();
  readonly #onLinger: ((entry: Entry) => void) | undefined;
  readonly #form: EntryForm;

  /**
   * With `onLinger`, the last entry of a key stays listed after its removal, until the key gets a new entry or `expire` is called.
   * `onLinger` is called with each such entry.
   */
  constructor(onLinger?: (entry: Entry) => void, form = asTextIfCostly) {
    this.#onLinger = onLinger;
    this.#form = form;
  }

  get topicCount(): number {
    return this.#topics.size;
  }

  /** An entry as it should be added. All entries of a topic share one string for its name. */
  compacted({ topic, key, clock, ref, prevRef, meta }: Entry): Entry {
    return this.#form({ topic: this.#topics.get(topic)?.name ?? topic, key, clock, ref, prevRef, meta });
  }

  /** Returns what has changed since the previous call. */
  takeChanges(): PresenceDiff {
    const diff = new Map<string, { joins: Entry[]; leaves: Entry[] }>();
    const changesOf = (topic: string) => {
      const changes = diff.get(topic) ?? { joins: [], leaves: [] };
      diff.set(topic, changes);
      return changes;
    };

    for (const entry of this.#joins.values()) changesOf(entry.topic).joins.push(entry);
    for (const entry of this.#leaves.values()) changesOf(entry.topic).leaves.push(entry);

    this.#joins.clear();
    this.#leaves.clear();
    return diff;
  }

  add(entry: Entry): void {
    let topic = this.#topics.get(entry.topic);
    if (topic === undefined) {
      topic = { name: entry.topic, keys: new Map(), metas: 0, sorted: undefined };
      this.#topics.set(entry.topic, topic);
    }

    const slot = topic.keys.get(entry.key);
    if (slot === undefined) {
      topic.keys.set(entry.key, entry);
      topic.sorted?.splice(lowerBound(topic.sorted, entry.key), 0, entry.key);
    } else if (slot instanceof Set) {
      slot.add(entry);
    } else if (this.#lingering.delete(slot)) {
      // The user is back. The key keeps its position, and both metas change in one diff, as in an update.
      topic.keys.set(entry.key, entry);
      this.#recordLeave(topic, slot);
    } else {
      topic.keys.set(entry.key, new Set([slot, entry]));
    }

    this.#recordJoin(topic, entry);
  }

  /** Both entries have the same key, which keeps its position in lists. */
  replace(before: Entry, after: Entry): void {
    this.add(after);
    this.remove(before);
  }

  remove(entry: Entry): void {
    const isLastOfKey = this.#topics.get(entry.topic)?.keys.get(entry.key) === entry;
    if (isLastOfKey && this.#onLinger !== undefined) {
      this.#lingering.add(entry);
      this.#onLinger(entry);
    } else {
      this.#delete(entry);
    }
  }

  /** Removes a lingering entry, unless a new entry has replaced it. */
  expire(entry: Entry): void {
    if (this.#lingering.delete(entry)) this.#delete(entry);
  }

  #delete(entry: Entry): void {
    const topic = this.#topics.get(entry.topic);
    const slot = topic?.keys.get(entry.key);
    if (topic === undefined || slot === undefined) return;

    if (slot instanceof Set) {
      if (!slot.delete(entry)) return;
      const [left] = slot;
      if (slot.size === 1 && left !== undefined) topic.keys.set(entry.key, left);
    } else {
      if (slot !== entry) return;
      topic.keys.delete(entry.key);
      topic.sorted?.splice(lowerBound(topic.sorted, entry.key), 1);
    }

    this.#recordLeave(topic, entry);
    if (topic.metas === 0) this.#topics.delete(entry.topic);
  }

  #recordJoin(topic: Topic, entry: Entry): void {
    topic.metas += 1;
    if (!this.#leaves.delete(entry.ref)) this.#joins.set(entry.ref, entry);
  }

  #recordLeave(topic: Topic, entry: Entry): void {
    topic.metas -= 1;
    if (!this.#joins.delete(entry.ref)) this.#leaves.set(entry.ref, entry);
  }

  count(topic: string): Count {
    const found = this.#topics.get(topic);
    return found === undefined ? none : { keys: found.keys.size, metas: found.metas };
  }

  list(topic: string): KeyedEntries {
    const listed = new Map<string, readonly Entry[]>();
    for (const [key, slot] of this.#topics.get(topic)?.keys ?? []) listed.set(key, entriesOf(slot));
    return listed;
  }

  getByKey(topic: string, key: string): readonly Entry[] {
    const slot = this.#topics.get(topic)?.keys.get(key);
    return slot === undefined ? [] : entriesOf(slot);
  }

  /** The keys of a topic, oldest first. Does not copy them. */
  keys(topic: string): Iterable<string> {
    return this.#topics.get(topic)?.keys.keys() ?? [];
  }

  /**
   * One page of a topic, ordered by key (UTF-16 code units). `next` is its last key, or undefined on the last page; `after` is the
   * `next` of the previous page, on any node and at any time.
   */
  page(topic: string, limit: number, after?: string) {
    const found = this.#topics.get(topic);
    const entries = new Map<string, readonly Entry[]>();
    if (found === undefined) return { entries, next: undefined, count: none };

    found.sorted ??= [...found.keys.keys()].sort();
    const at = after === undefined ? 0 : lowerBound(found.sorted, after);
    const start = at + (after !== undefined && found.sorted[at] === after ? 1 : 0);

    // One more key than requested shows whether there is a next page.
    const keys = found.sorted.slice(start, start + limit + 1);
    const more = keys.length > limit;
    if (more) keys.pop();

    for (const key of keys) {
      const slot = found.keys.get(key);
      if (slot !== undefined) entries.set(key, entriesOf(slot));
    }
    return { entries, next: more ? keys.at(-1) : undefined, count: this.count(topic) };
  }
}

function entriesOf(slot: Slot): readonly Entry[] {
  return slot instanceof Set ? [...slot] : [slot];
}
