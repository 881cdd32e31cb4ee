import fc from "fast-check";
import type { Entry } from "../../../src/presence/state/entry.js";
import type { Changes } from "../../../src/presence/state/message.js";
import { OwnPresences } from "../../../src/presence/state/own-presences.js";
import { PresenceReplica } from "../../../src/presence/state/replica.js";
import { type ReplicaId, replicaId } from "../../../src/presence/state/replica-id.js";
import { type PresenceDiff, TopicIndex } from "../../../src/presence/state/topic-index.js";
import { rounds } from "../../support/rounds.js";

/** A replica id with a default start time. */
export function rid(name: string, startedAtMs = 1_000): ReplicaId {
  return replicaId(name, startedAtMs, "0");
}

/** The presences of a node. The default owner of a presence is its key. */
export class TestState {
  readonly id: ReplicaId;
  readonly all = new TopicIndex();
  readonly own: OwnPresences;
  readonly #replicas = new Map<ReplicaId, PresenceReplica>();
  readonly #entries = new Map<string, Entry>();

  constructor(name: string, removalsMax = 10_000) {
    this.id = rid(name);
    this.own = new OwnPresences(this.all, name, removalsMax);
  }

  find(key: string, owner = key): Entry | undefined {
    return this.#entries.get(`${owner} ${key}`);
  }

  add(key: string, owner = key, before?: Entry): Entry {
    const entry = this.own.add("t", key, {}, before);
    this.#entries.set(`${owner} ${key}`, entry);
    return entry;
  }

  remove(key: string, owner = key): void {
    const entry = this.find(key, owner);
    if (entry !== undefined) this.own.remove(entry);
    this.#entries.delete(`${owner} ${key}`);
  }

  replace(key: string, owner = key): Entry {
    return this.add(key, owner, this.find(key, owner));
  }

  /** Returns the changes since the last call. */
  diff(): PresenceDiff {
    return this.all.takeChanges();
  }

  /** The copy of the presences of another node. */
  copyOf(other: TestState): PresenceReplica {
    const copy = this.#replicas.get(other.id) ?? new PresenceReplica(other.id, this.all);
    this.#replicas.set(other.id, copy);
    return copy;
  }

  /** Requests the changes of `other` until there are none. */
  pull(other: TestState, bytesMax = 1_000_000): void {
    const copy = this.copyOf(other);
    while (copy.merge(other.own.changesSince(copy.known, bytesMax)));
  }

  merge(other: TestState, changes: Changes): boolean {
    return this.copyOf(other).merge(changes);
  }

  refs(): string[] {
    return refsOf([...this.all.list("t").values()].flat());
  }
}

/** The refs of entries, sorted: the name of the node, and the clock. */
export function refsOf(entries: readonly Entry[]): string[] {
  return entries.map(({ ref }) => ref.replace(/0+/, "")).sort();
}

/** Checks a property. PROPERTY_RUNS sets the number of runs. */
export function check<T>(property: fc.IProperty<T>, runs = 200): void {
  fc.assert(property, parameters(runs));
}

/** Like `check`, for an asynchronous property. */
export function checkAsync<T>(property: fc.IAsyncProperty<T>, runs = 200): Promise<void> {
  return fc.assert(property, parameters(runs));
}

function parameters(runs: number): { numRuns: number } {
  return { numRuns: Number(process.env.PROPERTY_RUNS ?? rounds(runs)) };
}
