/** What is known of one presence of a key, such as a device of a user. */
export type PresenceMeta = { readonly phx_ref: string; readonly [name: string]: unknown };

/** One key of a presence, such as a user. */
export interface PresentEntry<Meta = PresenceMeta> {
  readonly key: string;
  readonly metas: readonly Meta[];
}

/** Who is present in the topic of a channel. `Fields` are those that the server's `fetch` adds to each key. */
export interface PresenceList<Meta = PresenceMeta, Fields = unknown> {
  /** The same list until something changes. Of a large topic the server may send only some of the keys. */
  readonly entries: readonly (PresentEntry<Meta> & Fields)[];
  /** How many keys are present, with those that the server did not send. */
  readonly count: number;
  /** Calls `listener` after each change until the returned function is called. */
  onChange(listener: () => void): () => void;
}

/** Metas by key, as the server sends them. */
type Metas = Readonly<Record<string, { readonly metas: readonly PresenceMeta[] }>>;

interface Diff {
  readonly joins: Metas;
  readonly leaves: Metas;
}

/** The event of a channel after its presences have changed. Servers do not send it. */
export const presenceChanged = "phx_presence";

/** The presences of one topic. */
export class Presences {
  readonly #keys = new Map<string, PresentEntry>();
  /** Changes that came before the list of the latest join; undefined after it. */
  #earlyDiffs: Diff[] | undefined = [];
  #unlisted = 0;
  #entries: readonly PresentEntry[] | undefined;

  get entries(): readonly PresentEntry[] {
    this.#entries ??= [...this.#keys.values()];
    return this.#entries;
  }

  get count(): number {
    return this.#keys.size + this.#unlisted;
  }

  /** Call it for each accepted join: the server sends the whole list again, which replaces the diffs of the previous join. */
  joined(): void {
    this.#earlyDiffs = [];
  }

  /** Handles an event of the server. Returns whether the presences have changed. */
  receive(event: string, payload: unknown): boolean {
    // Anybody who may broadcast can use these names for other payloads.
    const fields = Object(payload);

    switch (event) {
      case "presence_state":
        if (!isMetas(payload)) return false;
        this.#replace(payload);
        break;
      case "presence_diff":
        if (!isMetas(fields.joins) || !isMetas(fields.leaves)) return false;
        if (this.#earlyDiffs) {
          this.#earlyDiffs.push(fields);
          return false;
        }
        this.#apply(fields);
        break;
      case "presence_count":
        // It comes with the list of a large topic.
        this.#unlisted = fields.keys - this.#keys.size || 0;
        break;
      default:
        return false;
    }

    this.#entries = undefined;
    return true;
  }

  #replace(state: Metas): void {
    this.#keys.clear();
    this.#unlisted = 0;
    this.#apply({ joins: state, leaves: {} });

    for (const diff of this.#earlyDiffs ?? []) this.#apply(diff);
    this.#earlyDiffs = undefined;
  }

  #apply({ joins, leaves }: Diff): void {
    for (const [key, joined] of Object.entries(joins)) {
      // The latest join has the latest fields.
      this.#set({ ...joined, key, metas: [...this.#metasWithout(key, joined.metas), ...joined.metas] });
    }
    for (const [key, left] of Object.entries(leaves)) {
      this.#set({ ...this.#keys.get(key), key, metas: this.#metasWithout(key, left.metas) });
    }
  }

  #metasWithout(key: string, removed: readonly PresenceMeta[]): PresenceMeta[] {
    const refs = removed.map(({ phx_ref }) => phx_ref);
    return this.#keys.get(key)?.metas.filter(({ phx_ref }) => !refs.includes(phx_ref)) ?? [];
  }

  #set(entry: PresentEntry): void {
    if (entry.metas.length > 0) this.#keys.set(entry.key, entry);
    else this.#keys.delete(entry.key);
  }
}

function isMetas(value: unknown): value is Metas {
  return !!value && Object.values(value).every((entry) => entry?.metas?.every?.(Boolean));
}

/** A channel, whatever events the server declares. */
interface AnyChannel {
  handle(): { readonly presences: Presences };
  on(event: string, listener: () => void): () => void;
}

/** The presences of a channel's topic. */
export function presenceList<Meta = PresenceMeta, Fields = unknown>(
  channel: object,
): PresenceList<Meta, Fields> {
  // The channels of `connect` have this. The caller says what the server tracks.
  const topic = channel as AnyChannel;
  return {
    get entries() {
      return topic.handle().presences.entries as readonly (PresentEntry<Meta> & Fields)[];
    },
    get count() {
      return topic.handle().presences.count;
    },
    onChange: (listener) => topic.on(presenceChanged, () => listener()),
  };
}
