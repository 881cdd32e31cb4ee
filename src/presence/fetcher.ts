import { shared } from "../channels/delivery/payload.js";
import { presenceDiff, presenceState } from "../channels/protocol/presence.js";
import type { Cancel } from "../shared/clock.js";
import { callAndReport } from "../shared/error-hook.js";
import { isRecord } from "../shared/json.js";
import { andThen, isPromise, type MaybePromise } from "../shared/result.js";
import { stateToEncode } from "./list-snapshot.js";
import type { PresenceContext } from "./node-presence.js";
import type { PresenceSettings } from "./settings.js";
import type { KeyedEntries } from "./state/entry.js";
import type { TopicDiff } from "./state/topic-index.js";

/** Maximum concurrent calls of `fetch`. Beyond it, presences are sent without added fields. */
const FETCHES_MAX = 1_000;

/** How long the clients that join a large topic share one result of `fetch`. */
const SHARED_MS = 1_000;

export type Fetched = Readonly<Record<string, object>>;

export interface FetchedDiff {
  readonly joins: Fetched;
  readonly leaves: Fetched;
}

/** Calls the application's `fetch`. If that fails, the result has the metas without added fields. */
export class Fetcher {
  readonly #settings: Pick<PresenceSettings, "fetch" | "fetchTimeoutMs">;
  readonly #context: Pick<PresenceContext, "clock" | "logger" | "reportError">;
  readonly #timeouts = new Set<Cancel>();
  readonly #states = new WeakMap<KeyedEntries, object>();
  /** `atMs` is monotonic, and infinite until `fetch` has finished. */
  readonly #fetchedStates = new WeakMap<
    KeyedEntries,
    { readonly state: MaybePromise<object>; atMs: number }
  >();
  #stopped = false;

  constructor(settings: PresenceSettings, context: PresenceContext) {
    this.#settings = settings;
    this.#context = context;
  }

  get pending(): number {
    return this.#timeouts.size;
  }

  /** Cancels all timeouts. `fetch` is not called after this. */
  stop(): void {
    this.#stopped = true;
    for (const cancel of this.#timeouts) cancel();
    this.#timeouts.clear();
  }

  entries(topic: string, entries: KeyedEntries): MaybePromise<Fetched> {
    return this.#call(topic, presenceState(entries));
  }

  /** The payload of `presence_state`. Without `fetch` it is encoded once for all clients with the same entries. */
  state(topic: string, entries: KeyedEntries): MaybePromise<object> {
    if (this.#settings.fetch !== undefined) return this.entries(topic, entries);

    const known = this.#states.get(entries);
    if (known !== undefined) return known;

    const state = shared(stateToEncode(entries));
    this.#states.set(entries, state);
    return state;
  }

  /** Like `state`, for a large topic. A call of `fetch` and a copy of the list for each client of a crowd would overload the node. */
  sharedState(topic: string, entries: KeyedEntries): MaybePromise<object> {
    const { clock } = this.#context;
    const known = this.#fetchedStates.get(entries);
    if (known !== undefined && clock.monotonic() - known.atMs < SHARED_MS) return known.state;

    const fetched = { state: this.state(topic, entries), atMs: Number.POSITIVE_INFINITY };
    this.#fetchedStates.set(entries, fetched);
    return andThen(fetched.state, (state) => {
      fetched.atMs = clock.monotonic();
      return state;
    });
  }

  /** Calls `fetch` for the joins, then for the leaves, also when there are none. */
  diff(topic: string, diff: TopicDiff): MaybePromise<FetchedDiff> {
    const plain = presenceDiff(diff);

    // Both calls start before the first one is awaited.
    const fetchingJoins = this.#call(topic, plain.joins);
    const fetchingLeaves = this.#call(topic, plain.leaves);
    return andThen(fetchingJoins, (joins) => andThen(fetchingLeaves, (leaves) => ({ joins, leaves })));
  }

  #call(topic: string, plain: Fetched): MaybePromise<Fetched> {
    const { fetch } = this.#settings;
    if (fetch === undefined || this.#stopped) return plain;
    if (this.pending >= FETCHES_MAX) return this.#failed(topic, plain, "too many pending calls");

    try {
      const { reportError } = this.#context;
      const result = callAndReport(reportError, { kind: "presence", topic }, () => fetch(topic, plain));
      return isPromise(result) ? this.#inTime(topic, plain, result) : this.#checked(topic, plain, result);
    } catch (cause) {
      return this.#failed(topic, plain, String(cause));
    }
  }

  async #inTime(topic: string, plain: Fetched, result: Promise<unknown>): Promise<Fetched> {
    let cancel: Cancel = () => {};
    const timeout = new Promise<never>((_, reject) => {
      cancel = this.#context.clock.after(this.#settings.fetchTimeoutMs, () => reject("timeout"));
    });
    this.#timeouts.add(cancel);

    try {
      return this.#checked(topic, plain, await Promise.race([result, timeout]));
    } catch (cause) {
      return this.#failed(topic, plain, String(cause));
    } finally {
      cancel();
      this.#timeouts.delete(cancel);
    }
  }

  /** Replaces keys that are missing in the result, or have no metas, by their presences without added fields. */
  #checked(topic: string, plain: Fetched, result: unknown): Fetched {
    const given = isRecord(result) ? result : {};
    const checked: Record<string, object> = Object.create(null);

    let missing = 0;
    for (const [key, own] of Object.entries(plain)) {
      const found: unknown = Object.getOwnPropertyDescriptor(given, key)?.value;
      const isValid = isRecord(found) && Array.isArray(found.metas);
      if (!isValid) missing += 1;
      checked[key] = isValid ? found : own;
    }

    return missing === 0 ? checked : this.#failed(topic, checked, `${missing} keys without metas`);
  }

  #failed(topic: string, fallback: Fetched, error: string): Fetched {
    this.#context.logger.warn("presence fetch failed", {
      topic,
      error,
      fix: "check the presence's fetch function",
    });
    return fallback;
  }
}
