import { byKey } from "../channels/protocol/presence.js";
import type { Cancel, Clock } from "../shared/clock.js";
import type { PresenceTopicOptions } from "./presence-types.js";
import type { Entry, KeyedEntries } from "./state/entry.js";
import type { Count, TopicDiff, TopicIndex } from "./state/topic-index.js";

export type TopicPolicy = Required<PresenceTopicOptions>;

/** Small topics behave as in Phoenix. The cost of large ones is bounded. */
export const defaultPolicy: TopicPolicy = { keysMax: 100, windowMs: 1_000 };

/** Maximum metas of a key that clients of a large topic receive. */
export const metasShownMax = 10;

/** What clients receive: a diff, a count, or both. */
export interface ClientUpdate {
  readonly topic: string;
  readonly diff: TopicDiff | undefined;
  readonly count: Count | undefined;
}

/** A topic whose clients receive a part of the keys, and the count. */
interface LargeTopic {
  readonly policy: TopicPolicy;
  /** What clients have received. The same object until the end of the window. */
  entries: KeyedEntries;
  count: Count;
  cancelWindow: Cancel | undefined;
}

/** Decides what the clients of this node receive of each change, by the policy of the topic. */
export class Delivery {
  readonly #index: TopicIndex;
  readonly #policyOf: (topic: string) => TopicPolicy;
  readonly #clock: Clock;
  readonly #update: (update: ClientUpdate) => void;
  readonly #large = new Map<string, LargeTopic>();

  /** `index`: the presences of all nodes. `update` is called at the end of each window in which something has changed. */
  constructor(
    index: TopicIndex,
    policyOf: (topic: string) => TopicPolicy,
    clock: Clock,
    update: (update: ClientUpdate) => void,
  ) {
    this.#index = index;
    this.#policyOf = policyOf;
    this.#clock = clock;
    this.#update = update;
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
    if (metas <= policy.keysMax) return undefined;

    // The index has the diff already, and the clients do not. Undoing it gives what they have.
    const joined = new Set(joins);
    const present = [...this.#index.list(topic).values()].flat();
    const entries = byKey([...present.filter((entry) => !joined.has(entry)), ...leaves]);
    const count = { keys: entries.size, metas: metas - joins.length + leaves.length };

    const large = { policy, entries, count, cancelWindow: undefined };
    this.#large.set(topic, large);
    return large;
  }

  #closeWindow(topic: string, large: LargeTopic): void {
    const { policy, entries: sentEntries, count: sentCount } = large;
    const count = this.#index.count(topic);

    // Half of the limit, so that a topic near the limit does not switch often.
    const isSmall = count.metas <= policy.keysMax / 2;
    const entries = isSmall ? this.#index.list(topic) : this.#select(topic, sentEntries, policy.keysMax);
    if (isSmall) this.#large.delete(topic);
    Object.assign(large, { entries, count, cancelWindow: undefined });

    const diff = diffBetween(sentEntries, entries);
    const hasCount = count.keys !== sentCount.keys || count.metas !== sentCount.metas;
    if (diff === undefined && !hasCount) return;

    this.#update({ topic, diff, count: hasCount ? count : undefined });
  }

  /** Selects the keys that clients know and that are still present, then the oldest others. */
  #select(topic: string, known: KeyedEntries, keysMax: number): KeyedEntries {
    const selected = new Map<string, readonly Entry[]>();
    const select = (keys: Iterable<string>): void => {
      for (const key of keys) {
        if (selected.size >= keysMax) return;
        const entries = this.#index.getByKey(topic, key);
        if (entries.length > 0) selected.set(key, entries.slice(0, metasShownMax));
      }
    };

    select(known.keys());
    // At most `keysMax` of the oldest keys are already selected, so this ends early.
    select(this.#index.keys(topic));
    return selected;
  }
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
