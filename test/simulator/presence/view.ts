import { presenceEvents } from "../../../src/channels/protocol/presence.js";
import type { PresenceModel, Tracked } from "./model.js";

/** The field that `fetch` adds. */
export const fetchedField = "tag";

interface Meta {
  readonly phx_ref: string;
  readonly phx_ref_prev?: string;
}
type Presences = Readonly<Record<string, { readonly metas: readonly Meta[]; readonly tag?: unknown }>>;

/** Options of a {@link PresenceView}. */
export interface ViewOptions {
  readonly topic: string;
  readonly model: PresenceModel;
  /** Whether every key must contain the field of `fetch`. */
  readonly fetched: boolean;
  readonly fail: (violation: string) => void;
}

/**
 * The presence list of a client, built from the events alone. Reports repeated joins, leaves without a join, and
 * unknown presences.
 */
export class PresenceView {
  readonly #parts: ViewOptions;
  readonly #refs = new Map<string, Tracked>();
  #ready = false;
  #unseen = 0;
  /** The last count that the client received. */
  count: { readonly keys: number; readonly metas: number } | undefined;

  constructor(parts: ViewOptions) {
    this.#parts = parts;
  }

  /** Whether the client has received the initial state. */
  get ready(): boolean {
    return this.#ready;
  }

  /** Keys that the client received by name. */
  get keys(): ReadonlySet<string> {
    return new Set([...this.#refs.values()].map(({ key }) => key));
  }

  /** Number of keys, including those that were only counted. */
  get total(): number {
    return this.keys.size + this.#unseen;
  }

  get refs(): ReadonlyMap<string, Tracked> {
    return this.#refs;
  }

  /** Handles an event. Diffs before the initial state are ignored. */
  take(event: string, payload: object): void {
    // Presence events have presence payloads.
    const { joins, leaves } = payload as { readonly joins: Presences; readonly leaves: Presences };
    if (event === presenceEvents.count) {
      this.count = payload as NonNullable<PresenceView["count"]>;
      this.#unseen = this.count.keys - this.keys.size;
    } else if (event === presenceEvents.state) this.#begin(payload as Presences);
    else if (event === presenceEvents.diff && this.#ready) this.#change(joins, leaves);
  }

  #begin(state: Presences): void {
    if (this.#ready) this.#fail("a second presence_state");
    this.#ready = true;
    for (const [key, meta] of this.#metasOf(state)) this.#join(key, meta);
  }

  /** Applies joins before leaves, as real clients do. */
  #change(joins: Presences, leaves: Presences): void {
    const { counts } = this.#parts.model;
    const leaving = new Set([...this.#metasOf(leaves)].map(([, { phx_ref }]) => phx_ref));
    for (const [key, meta] of this.#metasOf(joins)) {
      counts.joins += 1;
      const { phx_ref_prev: replaced } = meta;
      if (replaced !== undefined && this.#refs.has(replaced) && !leaving.has(replaced)) {
        this.#fail(`${meta.phx_ref} replaces ${replaced}, which did not leave`);
      }
      this.#join(key, meta);
    }
    for (const ref of leaving) {
      counts.leaves += 1;
      if (!this.#refs.delete(ref)) this.#fail(`a leave of ${ref}, which had not joined`);
    }
  }

  #join(key: string, meta: Meta): void {
    const { model, topic } = this.#parts;
    const tracked = model.find(meta);
    if (tracked === undefined || tracked.topic !== topic || tracked.key !== key) {
      this.#fail(`a join of ${meta.phx_ref} as ${key}, which was never tracked`);
      return;
    }
    tracked.ref ??= meta.phx_ref;
    if (tracked.ref !== meta.phx_ref) this.#fail(`${tracked.ref} was sent as ${meta.phx_ref}`);
    if (meta.phx_ref_prev !== undefined && !hasReplaced(tracked, meta.phx_ref_prev)) {
      this.#fail(`${meta.phx_ref} replaces ${meta.phx_ref_prev}, which it did not replace`);
    }
    if (this.#refs.has(meta.phx_ref)) this.#fail(`a second join of ${meta.phx_ref}`);
    this.#refs.set(meta.phx_ref, tracked);
  }

  *#metasOf(presences: Presences): IterableIterator<readonly [string, Meta]> {
    for (const [key, presence] of Object.entries(presences)) {
      if (this.#parts.fetched && presence[fetchedField] !== key)
        this.#fail(`${key} without the field of fetch`);
      for (const meta of presence.metas) yield [key, meta];
    }
  }

  #fail(what: string): void {
    this.#parts.fail(`received ${what}`);
  }
}

/** Whether a presence replaced the one with this ref, also after several updates. */
function hasReplaced(tracked: Tracked, ref: string): boolean {
  for (let one = tracked.replaced; one !== undefined; one = one.replaced) if (one.ref === ref) return true;
  return false;
}
