import { shared } from "../channels/delivery/payload.js";
import { presenceMeta } from "../channels/protocol/presence.js";
import type { JsonObject } from "../shared/json.js";
import type { Entry, KeyedEntries } from "./state/entry.js";
import { isLarge, TextEntry } from "./state/text-entry.js";
import type { Count } from "./state/topic-index.js";

export type ClockOf = (meta: JsonObject) => number;

/** What the clients of a topic may know of its presences at one moment. It holds no parsed meta. */
export class ListSnapshot {
  static readonly empty = new ListSnapshot(new Map(), { keys: 0, metas: 0 }, false);

  readonly entries: KeyedEntries;
  readonly count: Count;
  /** Whether `entries` may be only a part of the topic. */
  readonly isLarge: boolean;
  #state: object | undefined;
  #newestEntries: ReadonlyMap<string, Entry> | undefined;

  constructor(entries: KeyedEntries, count: Count, isLarge: boolean) {
    this.entries = entries;
    this.count = count;
    this.isLarge = isLarge;
  }

  /** The payload of `presence_state`, encoded once. */
  get state(): object {
    this.#state ??= shared(stateToEncode(this.entries));
    return this.#state;
  }

  get hasLargeMetas(): boolean {
    return [...this.entries.values()].some((entries) => entries.some(isLarge));
  }

  /** One entry for each key. `clockOf` MUST be the same in all calls. */
  newestEntries(clockOf: ClockOf = () => 0): ReadonlyMap<string, Entry> {
    if (this.#newestEntries !== undefined) return this.#newestEntries;

    const newer = (one: Entry, other: Entry): Entry =>
      clockOf(other.meta) >= clockOf(one.meta) ? other : one;
    const newest = new Map<string, Entry>();
    for (const [key, entries] of this.entries) newest.set(key, entries.reduce(newer));

    this.#newestEntries = newest;
    return newest;
  }
}

/** Has the same JSON as `presenceState`, but each meta is parsed only while it is being encoded. */
export function stateToEncode(entries: KeyedEntries): object {
  const state: Record<string, object> = Object.create(null);
  for (const [key, list] of entries) state[key] = { metas: list.map(metaToEncode) };
  return state;
}

function metaToEncode(entry: Entry): object {
  return entry instanceof TextEntry ? { toJSON: () => presenceMeta(entry) } : presenceMeta(entry);
}
