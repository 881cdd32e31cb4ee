import { byKey } from "../channels/protocol/presence.js";
import type { Cancel, Clock } from "../shared/clock.js";
import type { PresenceTopicOptions } from "./presence-types.js";
import type { Entry, KeyedEntries } from "./state/entry.js";
import { TextEntry } from "./state/text-entry.js";
import type { Count, TopicDiff, TopicIndex } from "./state/topic-index.js";

export interface TopicPolicy extends Required<PresenceTopicOptions> {
  /** Up to this many metas, clients receive every change at once. As many keys are listed whatever their size. At most `keysMax`. */
  readonly smallMax: number;
}

/**
 * Small topics behave as in Phoenix. A diff for each change costs the square of the clients, so larger ones get their changes once per
 * window, long before their list is cut.
 */
export const defaultPolicy: TopicPolicy = { smallMax: 100, keysMax: 1_000, windowMs: 1_000 };

/** The policy for a topic's options. A chosen `keysMax` is the only limit. */
export function policyFrom({
  keysMax,
  windowMs = defaultPolicy.windowMs,
}: PresenceTopicOptions): TopicPolicy {
  return keysMax === undefined ? { ...defaultPolicy, windowMs } : { smallMax: keysMax, keysMax, windowMs };
}

/** A list grows beyond `smallMax` keys only up to this size. */
export const listBytesMax = {
  /** Some clients refuse frames above 1 MiB. */
  tracked: 1_000_000,
  /** Readers get these without their own key, so they can't share a frame. */
  setByClients: 250_000,
};

/** The JSON around a key and its meta, with two refs. */
const ENTRY_BYTES = 80;

/** Maximum metas of a key in a list that is cut. */
export const metasShownMax = 10;

/** What clients receive: a diff, a count, or both. */
export interface ClientUpdate {
  readonly topic: string;
  readonly diff: TopicDiff | undefined;
  readonly count: Count | undefined;
  /** Whether the default limits have cut the list, for the first time since the topic became large. */
  readonly isFirstCut?: boolean;
}

/** A topic whose clients receive its changes once per window, with the count. They may receive only a part of the keys. */
interface LargeTopic {
  readonly policy: TopicPolicy;
  /** What clients have received. The same object until the end of the window. */
  entries: KeyedEntries;
  count: Count;
  wasCut: boolean;
  cancelWindow: Cancel | undefined;
}

/** Decides what the clients of this node receive of each change, by the policy of the topic. */
export class Delivery {
  readonly #index: TopicIndex;
  readonly #policyOf: (topic: string) => TopicPolicy;
  readonly #clock: Clock;
  readonly #update: (update: ClientUpdate) => void;
  readonly #bytesMax: number;
  readonly #large = new Map<string, LargeTopic>();

  /** `index`: the presences of all nodes. `update` is called at the end of each window in which something has changed. */
  constructor(
    index: TopicIndex,
    policyOf: (topic: string) => TopicPolicy,
    clock: Clock,
    update: (update: ClientUpdate) => void,
    bytesMax = listBytesMax.tracked,
  ) {
    this.#index = index;
    this.#policyOf = policyOf;
    this.#clock = clock;
    this.#update = update;
    this.#bytesMax = bytesMax;
  }

  /** Number of open windows. */
  get waiting(): number {
    return [...this.#large.values()].filter(({ cancelWindow }) => cancelWindow !== undefined).length;
  }

  stop(): void {
    for (const { cancelWindow } of this.#large.values()) cancelWindow?.();
    this.#large.clear();
  }

  /** Takes the latest diff of a topic. Returns whether clients receive it now. Otherwise, they receive an update later. */
  push(topic: string, diff: TopicDiff): boolean {
    const large = this.#large.get(topic) ?? this.#grow(topic, diff);
    if (large === undefined) return true;

    large.cancelWindow ??= this.#clock.after(large.policy.windowMs, () => this.#closeWindow(topic, large));
    return false;
  }

  /**
   * The state for a client that joins `topic` now: the same as the other clients have received, so that the next diff
   * is correct for all. Changes that wait for the end of a window are not included. Without `count` the client receives all presences.
   */
  stateFor(topic: string): Pick<ClientUpdate, "count"> & { readonly entries: KeyedEntries } {
    return this.#large.get(topic) ?? { entries: this.#index.list(topic), count: undefined };
  }

  /** Ends a large topic's window now. */
  flush(topic: string): void {
    const large = this.#large.get(topic);
    if (large?.cancelWindow === undefined) return;

    large.cancelWindow();
    this.#closeWindow(topic, large);
  }

  /** Makes a topic large if it has too many metas after `diff`. Its clients keep all entries from before. */
  #grow(topic: string, { joins, leaves }: TopicDiff): LargeTopic | undefined {
    const policy = this.#policyOf(topic);
    const { metas } = this.#index.count(topic);
    if (metas <= policy.smallMax) return undefined;

    // The index has the diff already, and the clients do not. Undoing it gives what they have.
    const joined = new Set(joins);
    const present = [...this.#index.list(topic).values()].flat();
    const entries = byKey([...present.filter((entry) => !joined.has(entry)), ...leaves]);
    const count = { keys: entries.size, metas: metas - joins.length + leaves.length };

    const large = { policy, entries, count, wasCut: false, cancelWindow: undefined };
    this.#large.set(topic, large);
    return large;
  }

  #closeWindow(topic: string, large: LargeTopic): void {
    const { policy, entries: sentEntries, count: sentCount } = large;
    const count = this.#index.count(topic);

    // Half of the limit, so that a topic near the limit does not switch often.
    const isSmall = count.metas <= policy.smallMax / 2;
    const isWhole = isSmall || this.#fitsWhole(topic, policy);
    const entries = isWhole ? this.#index.list(topic) : this.#select(topic, sentEntries, policy);
    if (isSmall) this.#large.delete(topic);

    const isFirstCut = !large.wasCut && !isChosen(policy) && metasIn(entries) < count.metas;
    Object.assign(large, { entries, count, wasCut: large.wasCut || isFirstCut, cancelWindow: undefined });

    const diff = diffBetween(sentEntries, entries);
    // Clients derive the number of unlisted keys from the count, so they also need it when only the list's length changes.
    const hasCount =
      count.keys !== sentCount.keys || count.metas !== sentCount.metas || entries.size !== sentEntries.size;
    if (diff === undefined && !hasCount) return;

    this.#update({ topic, diff, count: hasCount ? count : undefined, isFirstCut });
  }

  #fitsWhole(topic: string, policy: TopicPolicy): boolean {
    if (isChosen(policy) || this.#index.count(topic).keys > policy.keysMax) return false;

    let bytes = 0;
    for (const key of this.#index.keys(topic)) {
      bytes += listedBytesOf(this.#index.getByKey(topic, key));
      if (bytes > this.#bytesMax) return false;
    }
    return true;
  }

  /** Selects the keys that clients know and that are still present, then the oldest others. */
  #select(topic: string, known: KeyedEntries, { smallMax, keysMax }: TopicPolicy): KeyedEntries {
    const selected = new Map<string, readonly Entry[]>();
    let bytes = 0;

    for (const keys of [known.keys(), this.#index.keys(topic)]) {
      for (const key of keys) {
        if (selected.size >= keysMax) return selected;
        if (selected.has(key)) continue;

        const entries = this.#index.getByKey(topic, key).slice(0, metasShownMax);
        bytes += listedBytesOf(entries);
        if (selected.size >= smallMax && bytes > this.#bytesMax) return selected;
        if (entries.length > 0) selected.set(key, entries);
      }
    }
    return selected;
  }
}

/** Whether the application has set `keysMax`. */
function isChosen({ smallMax, keysMax }: TopicPolicy): boolean {
  return smallMax === keysMax;
}

function metasIn(entries: KeyedEntries): number {
  let metas = 0;
  for (const { length } of entries.values()) metas += length;
  return metas;
}

/** Most entries stay for many windows. */
const listedBytes = new WeakMap<Entry, number>();

/** About what entries take in `presence_state`. */
function listedBytesOf(entries: readonly Entry[]): number {
  let total = 0;

  for (const entry of entries) {
    let bytes = listedBytes.get(entry);
    if (bytes === undefined) {
      const json = entry instanceof TextEntry ? entry.json : JSON.stringify(entry.meta);
      bytes = ENTRY_BYTES + Buffer.byteLength(entry.key) + Buffer.byteLength(json);
      listedBytes.set(entry, bytes);
    }
    total += bytes;
  }
  return total;
}

/** Undefined if both have the same entries. */
export function diffBetween(before: KeyedEntries, after: KeyedEntries): TopicDiff | undefined {
  const diff = { joins: without(after, before), leaves: without(before, after) };
  return diff.joins.length + diff.leaves.length > 0 ? diff : undefined;
}

/** The entries of `some` that `others` does not have. */
function without(some: KeyedEntries, others: KeyedEntries): readonly Entry[] {
  return [...some].flatMap(([key, entries]) => {
    const known = new Set(others.get(key)?.map(({ ref }) => ref));
    return entries.filter(({ ref }) => !known.has(ref));
  });
}
